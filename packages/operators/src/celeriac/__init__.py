"""Celeriac's Python SDK and its operators: algorithms, artifact I/O and the process-pool runner."""

import sys
from importlib import import_module
from typing import TYPE_CHECKING

from .moved import install_finder
from .runtime import __version__ as __version__

if TYPE_CHECKING:
    from .connections import Connection
    from .sdk.algorithms import ops
    from .sdk.approvals import Approval
    from .sdk.client import Client
    from .sdk.dag_files import load_dag
    from .sdk.dags import Dag, Drift, dag
    from .sdk.errors import ApiError, CeleriacError, DagError
    from .sdk.expressions import Expression, current_run, item
    from .sdk.flow import run_dag, send_task, wait
    from .sdk.frames import Dataset
    from .sdk.graph import Step
    from .sdk.hints import Object, Report
    from .sdk.models import Model
    from .sdk.operators import operator
    from .sdk.outputs import Output
    from .sdk.projects import variable
    from .sdk.runs import Run, RunFailed
    from .sdk.scripts import script
    from .steps.step_context import StepContext

__all__ = [
    "ApiError",
    "Approval",
    "CeleriacError",
    "Client",
    "Connection",
    "Dag",
    "DagError",
    "Dataset",
    "Drift",
    "Expression",
    "Model",
    "Object",
    "Output",
    "Report",
    "Run",
    "RunFailed",
    "Step",
    "StepContext",
    "current_run",
    "dag",
    "item",
    "load_dag",
    "operator",
    "ops",
    "run_dag",
    "script",
    "send_task",
    "variable",
    "wait",
]

# Workers import this package too, so a module of the SDK is loaded only when one of its names is used.
_MODULES = {
    "algorithms": ["ops"],
    "approvals": ["Approval"],
    "client": ["Client"],
    "dag_files": ["load_dag"],
    "dags": ["Dag", "Drift", "dag"],
    "errors": ["ApiError", "CeleriacError", "DagError"],
    "expressions": ["Expression", "current_run", "item"],
    "flow": ["run_dag", "send_task", "wait"],
    "frames": ["Dataset"],
    "graph": ["Step"],
    "hints": ["Connection", "Object", "Report", "StepContext"],
    "models": ["Model"],
    "operators": ["operator"],
    "outputs": ["Output"],
    "projects": ["variable"],
    "runs": ["Run", "RunFailed"],
    "scripts": ["script"],
}

install_finder()

# Hidden from type checkers, which would otherwise accept every misspelt name.
if not TYPE_CHECKING:

    def __getattr__(name: str) -> object:
        if name in __all__ and sys.version_info < (3, 11):
            if name not in (stand_ins := import_module(".steps.sdk_names", __name__)).__all__:
                raise ImportError(f"celeriac.{name} needs Python 3.11; keep it out of the modules that a step imports")
            return getattr(stand_ins, name)
        for module, names in _MODULES.items():
            if name in names:
                return getattr(import_module(f".sdk.{module}", __name__), name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

    def __dir__() -> list[str]:
        return [*globals(), *__all__]
