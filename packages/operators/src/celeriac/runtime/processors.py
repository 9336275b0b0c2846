"""How much of the machine an operator may use.

`usable_jobs` bounds what the user asked for. `spare_cores` is what an attempt may take unasked. It depends on how busy
the worker is, so only work whose result is the same for any number of threads may use it.
"""

from __future__ import annotations

import contextlib
import contextvars
import functools
import os
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, TypeVar

from .system import CGROUP, count_processors

# The worker sets it for an operator that has reserved processors.
GRANTED_VARIABLE = "CELERIAC_GRANTED_CPUS"
# Every thread holds a batch of rows, and counts towards a container's limit on processes.
MOST_THREADS = 8

Item = TypeVar("Item")

_share = 1


def usable_jobs(wanted: int | None) -> int:
    """What n_jobs asks for, at most the processors that this process may use. None is one, and -1 is all of them."""
    available = count_processors()
    available = min(available, int(os.environ.get(GRANTED_VARIABLE, available)))
    if wanted is None:
        return 1
    return available if wanted == -1 else min(wanted, available)


def spare_cores() -> int:
    """How many threads this attempt may keep busy, its own included. One outside a worker's pool."""
    return _share


@contextlib.contextmanager
def arrow_threads() -> Iterator[bool]:
    """Gives Arrow the spare cores within the block, and yields the value for `use_threads`.

    Reading and converting are safe here. Joins and group-bys are not: threads change their row order and their sums.
    """
    import pyarrow as pa

    before, cores = pa.cpu_count(), spare_cores()
    if cores <= before:
        yield cores > 1
        return
    pa.set_cpu_count(cores)
    try:
        yield True
    finally:
        pa.set_cpu_count(before)


def read_ahead(items: Iterable[Item]) -> Iterator[Item]:
    """The same items. With a spare core, another thread makes the next one while the caller works on this one."""
    if spare_cores() == 1:
        yield from items
        return
    # The context holds the local copies of tables and the session of the store.
    context, pending, end = contextvars.copy_context(), iter(items), object()

    def advance() -> Any:
        return context.run(next, pending, end)

    with ThreadPoolExecutor(1) as background:
        coming = background.submit(advance)
        while (item := coming.result()) is not end:
            coming = background.submit(advance)
            yield item


@contextlib.contextmanager
def share_cores(*, reserved: int, taken: int, declared: int | None = None) -> Iterator[None]:
    """Lends an attempt the cores that it `reserved`, or else those that other attempts have not `taken`."""
    global _share
    cores = min(filter(None, (count_processors(), read_quota(CGROUP), declared)))
    _share = max(1, min(reserved or cores - taken, cores, MOST_THREADS))
    try:
        yield
    finally:
        _forget_share()


def _forget_share() -> None:
    """The forks of a parameter search fill the cores by themselves."""
    global _share
    _share = 1


os.register_at_fork(after_in_child=_forget_share)


@functools.cache
def read_quota(cgroup: Path) -> int | None:
    """The whole cores that the container's CPU limit allows, at least one. None without a limit."""
    for names in (["cpu.max"], ["cpu/cpu.cfs_quota_us", "cpu/cpu.cfs_period_us"]):  # cgroup v2, then v1
        with contextlib.suppress(OSError, ValueError):
            quota, period = map(int, " ".join((cgroup / name).read_text() for name in names).split())
            if quota > 0:
                return max(1, quota // period)
    return None
