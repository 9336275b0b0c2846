"""How much memory DuckDB may take. Its own default, 80 % of the machine, would apply to every slot at once."""

from __future__ import annotations

import os

from ..runtime.limits import memory_left

MIB = 2**20
LEAST_BYTES = 64 * MIB


def query_memory_bytes(reserved_mib: int | None = None) -> int:
    """Half of the slot's memory. The other half is for the tables that go in and come out."""
    # A request may be understated, and the limit may be most of the worker's memory, so neither replaces the share.
    slot, left = max((reserved_mib or 0) * MIB, _slot_share_bytes()), memory_left()
    return max(LEAST_BYTES, (slot if left is None else min(slot, left)) // 2)


def _slot_share_bytes() -> int:
    if share := os.environ.get("CELERIAC_SLOT_MEMORY_MIB"):
        return int(share) * MIB
    # A stock Celery worker runs one process per processor by default.
    return os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // (os.cpu_count() or 1)
