"""Defaults of the libraries that operators use, such as the variables that they read when they are imported."""

from __future__ import annotations

import os

_DEFAULTS = {
    # One thread per numerical library: the pool has a process per slot already, and results must not depend on the
    # number of cores.
    "OMP_NUM_THREADS": "1",
    "OPENBLAS_NUM_THREADS": "1",
    "MKL_NUM_THREADS": "1",
    "LOKY_MAX_CPU_COUNT": "1",
    # Arrow's own allocators keep freed memory, which the memory limit would count as used.
    "ARROW_DEFAULT_MEMORY_POOL": "system",
    "JE_ARROW_MALLOC_CONF": "background_thread:false",  # a thread that importing pyarrow would start
    "MLFLOW_DISABLE_TELEMETRY": "true",  # MLflow reports its use from the moment it is imported.
}


def set_library_defaults() -> None:
    """Call it before the libraries are imported. A variable that is set already takes precedence."""
    for name, value in _DEFAULTS.items():
        os.environ.setdefault(name, value)
