"""How much of the machine an operator may use."""

from __future__ import annotations

import os

# The worker sets it for an operator that has reserved processors.
GRANTED_VARIABLE = "CELERIAC_GRANTED_CPUS"


def usable_jobs(wanted: int | None) -> int:
    """What n_jobs asks for, at most the processors that this process may use. None is one, and -1 is all of them."""
    available = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    available = min(available, int(os.environ.get(GRANTED_VARIABLE, available)))
    if wanted is None:
        return 1
    return available if wanted == -1 else min(wanted, available)
