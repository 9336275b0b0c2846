"""Settings of glibc's allocator. With another C library they do nothing."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator

from . import system
from .limits import memory_left

M_TRIM_THRESHOLD, M_MMAP_THRESHOLD, M_MMAP_MAX, M_ARENA_MAX = -1, -3, -4, -8  # as in malloc.h
LARGE_ROWS = 1_000_000
_ROOM_PER_ROW = 32 * 8  # Bytes for 32 arrays of doubles, several times what a solver allocates in one step.
# Any setting stops glibc from adapting its thresholds. These are the values that large arrays would lead it to.
_USUAL = {M_MMAP_MAX: 65_536, M_MMAP_THRESHOLD: 32 << 20, M_TRIM_THRESHOLD: 64 << 20}
_REUSING = {M_MMAP_MAX: 0, M_TRIM_THRESHOLD: 2**31 - 1}


def share_one_heap() -> None:
    """Makes all threads use the main heap. A thread's own keeps up to 64 MB, which `malloc_trim` cannot give back."""
    if "MALLOC_ARENA_MAX" not in os.environ:
        _configure({M_ARENA_MAX: 1})


@contextlib.contextmanager
def reuse_freed_memory(rows: int) -> Iterator[None]:
    """Keeps freed memory within the block, for a solver that allocates the same arrays of `rows` values in each step.

    glibc would return them to the system each time, and the page faults take a sixth of a large fit. A memory limit
    would count what is kept, so nothing changes under one that leaves little room.
    """
    left = memory_left()
    if rows < LARGE_ROWS or (left is not None and left < rows * _ROOM_PER_ROW):
        yield
        return
    _configure(_REUSING)
    try:
        yield
    finally:
        _configure(_USUAL)


def release_free_memory() -> None:
    """Gives freed pages back to the system. glibc keeps them, and the next task's large arrays would come on top."""
    system.call_linux("malloc_trim", 0)


def _configure(settings: dict[int, int]) -> None:
    for setting, value in settings.items():
        system.call_linux("mallopt", setting, value)
