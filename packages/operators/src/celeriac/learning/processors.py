"""How much of the machine an operator may use."""

from __future__ import annotations

import os


def usable_jobs(wanted: int | None) -> int:
    """What n_jobs asks for, at most the processors that this process may use. None is one, and -1 is all of them."""
    available = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    if wanted is None:
        return 1
    return available if wanted == -1 else min(wanted, available)
