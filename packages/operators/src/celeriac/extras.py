"""Libraries that are installed only on request, as extras of the package."""

from __future__ import annotations

import importlib
from types import ModuleType

from .errors import AlgorithmNotFound

BOOSTING = ("lightgbm", "xgboost")


def import_extra(library: str, extra: str) -> ModuleType:
    """Imports a library of an extra. Raises AlgorithmNotFound, which says how to install it."""
    try:
        return importlib.import_module(library)
    except ModuleNotFoundError as problem:
        raise not_installed(library, extra) from problem
    except OSError as problem:  # The wheel of LightGBM relies on the system's OpenMP library.
        raise AlgorithmNotFound(f"{library} needs a system library that this worker lacks: {problem}") from problem


def not_installed(library: str, extra: str) -> AlgorithmNotFound:
    return AlgorithmNotFound(
        f"{library} is not installed on this worker; run `celeriac setup --extra {extra}` there and restart it"
    )
