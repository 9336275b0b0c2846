"""Defaults of the libraries that operators use, such as the variables that they read when they are imported."""

from __future__ import annotations

import multiprocessing.context
import os

_DEFAULTS = {
    # One thread per numerical library: the pool has a process per slot already, and results must not depend on the
    # number of cores.
    "OMP_NUM_THREADS": "1",
    "OPENBLAS_NUM_THREADS": "1",
    "MKL_NUM_THREADS": "1",
    "LOKY_MAX_CPU_COUNT": "1",
    # Arrow's own allocators reserve address space in large pieces, which the memory limit would count as used.
    "ARROW_DEFAULT_MEMORY_POOL": "system",
    "JE_ARROW_MALLOC_CONF": "background_thread:false",  # a thread that importing pyarrow would start
    "MLFLOW_DISABLE_TELEMETRY": "true",  # MLflow reports its use from the moment it is imported.
}


def set_library_defaults() -> None:
    """Call it before the libraries are imported. A variable that is set already takes precedence."""
    for name, value in _DEFAULTS.items():
        os.environ.setdefault(name, value)
    # Python 3.14 defaults to a fork server, whose processes cannot import a step's code. After the public
    # `set_start_method`, a step's own call of it would fail.
    if multiprocessing.get_all_start_methods()[0] == "forkserver":
        vars(multiprocessing.context)["_default_context"]._default_context = multiprocessing.get_context("fork")
