"""Imports of the libraries that `celeriac setup --extra` installs."""

from __future__ import annotations

import importlib
import os
from types import ModuleType

from celeriac.errors import AlgorithmNotFound

_COMMANDS = {
    **dict.fromkeys(("lightgbm", "xgboost"), "celeriac setup --extra boosting"),
    "onnxruntime": "celeriac setup --extra onnx",
    # A worker that has found scikit-learn in the Python of the system may lack these.
    **dict.fromkeys(("duckdb", "skops", "uv", "yaml"), "celeriac setup"),
}


def missing_module(name: str) -> AlgorithmNotFound:
    """The error for a module that this worker lacks, with the command that installs it."""
    command = _COMMANDS.get(name.partition(".")[0])
    remedy = f"run `{command}` there and restart it" if command else "install it in the worker's Python environment"
    return AlgorithmNotFound(f"the Python module {name} is not installed on the worker; {remedy}")


def import_extra(name: str) -> ModuleType:
    """Imports an optional library, or says how to get it."""
    # ONNX Runtime reports its use to Microsoft unless this is set before it is loaded.
    os.environ.setdefault("ORT_DISABLE_TELEMETRY", "1")
    try:
        return importlib.import_module(name)
    except ModuleNotFoundError as problem:
        raise missing_module(problem.name or name) from None
    except OSError as problem:
        hint = "; install OpenMP there (Debian: apt install libgomp1)" if "libgomp" in str(problem) else ""
        raise AlgorithmNotFound(f"{name} is installed on the worker but does not load ({problem}){hint}") from None
