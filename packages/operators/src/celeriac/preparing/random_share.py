"""Finds the rows that a seeded shuffle puts first, without shuffling them all.

NumPy shuffles from the end: it swaps each position with a random one that is not behind it. Once it has passed the last
positions, the set of rows before them is settled. For a share of 80 %, that takes a fifth of the swaps.
"""

from __future__ import annotations

import numpy as np
from numpy.typing import NDArray

SWAPS_AT_ONCE = 65_536


def draw_first_rows(rows: int, count: int, seed: int | None) -> NDArray[np.bool_]:
    """True for the rows in `default_rng(seed).permutation(rows)[:count]`. `count` is at least 1."""
    # Unlike Generator.integers, RandomState.randint turns random bits into a position as a shuffle does.
    random = np.random.RandomState(np.random.PCG64(seed))
    # For each position, the last one that was swapped into it, or 0.
    origins = np.zeros(rows, np.min_scalar_type(rows))
    for end in range(rows, count, -SWAPS_AT_ONCE):
        positions = np.arange(end - 1, max(count, end - SWAPS_AT_ONCE) - 1, -1)
        targets = random.randint(0, positions + 1)
        is_moved = targets != positions
        origins[targets[is_moved]] = positions[is_moved]  # Of repeated targets, the last takes precedence.
    first = np.zeros(rows, dtype=bool)
    np.equal(origins[:count], 0, out=first[:count])
    for start in range(0, count, 16 * SWAPS_AT_ONCE):
        moved = origins[start : min(count, start + 16 * SWAPS_AT_ONCE)]
        moved = moved.compress(moved != 0)
        while len(moved):  # A position may itself have received its row from a later one.
            earlier = origins[moved]
            first[moved.compress(earlier == 0)] = True
            moved = earlier.compress(earlier != 0)
    return first
