"""Imports of the libraries that `celeriac setup --extra` installs."""

from __future__ import annotations

import importlib
import os
from types import ModuleType

from celeriac.errors import AlgorithmNotFound

_COMMANDS = {
    **dict.fromkeys(("lightgbm", "xgboost"), "celeriac setup --extra boosting"),
    "onnxruntime": "celeriac setup --extra onnx",
    # An interpreter that CELERIAC_PYTHON names may lack these.
    **dict.fromkeys(("duckdb", "skops", "uv", "yaml"), "celeriac setup"),
}
_OPENMP_COMMANDS = "(Debian: apt install libgomp1; macOS: brew install libomp)"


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
    except (OSError, ValueError) as problem:  # XGBoost reports a missing system library as a ValueError.
        lacks_openmp = "libgomp" in str(problem) or "libomp" in str(problem)
        hint = f"; install OpenMP there {_OPENMP_COMMANDS}" if lacks_openmp else ""
        raise AlgorithmNotFound(f"{name} is installed on the worker but does not load ({problem}){hint}") from None
