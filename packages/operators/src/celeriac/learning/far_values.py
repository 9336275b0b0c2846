"""Finds numbers that stand for "no value", such as -200 among readings from 0 to 12."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

import numpy as np
import pyarrow as pa
from numpy.typing import NDArray

from ..artifacts.tables import TableArtifact
from ..tabular.columns import is_numeric, numbers

HEAD_ROWS, MOST_COLUMNS = 65_536, 500
FEWEST_REPEATS, LEAST_SHARE = 5, 0.001
# A value is far if the gap to the others is this many times their range. The cap of a long tail is nearer.
FAR_RANGES = 3
# With fewer other values, as in a list of tariffs, a far one must also look like a code.
FEWEST_OTHERS = 10
MOST_CODES = 3

Floats = NDArray[np.float64]


class FarValue(NamedTuple):
    column: str
    value: float
    share: float
    least: float
    greatest: float


def find_far_values(table: TableArtifact, names: Sequence[str], handled: Collection[object]) -> Iterator[FarValue]:
    """Looks at the first rows. A later step treats the `handled` values as missing."""
    kinds = {name: table.schema.field(name).type for name in names}
    names = [name for name, kind in kinds.items() if is_numeric(kind) and not pa.types.is_boolean(kind)][:MOST_COLUMNS]
    if not names or (head := next(table.batches(names, HEAD_ROWS), None)) is None:
        return
    for name in names:
        cells = numbers(head.column(name))
        values, counts = np.unique(cells[np.isfinite(cells)], return_counts=True)
        least = max(FEWEST_REPEATS, LEAST_SHARE * len(cells))
        for far, others in _split_ends(values):
            place = far[np.argmax(counts[far])]
            value = float(values[place])
            if counts[place] >= least and value not in (0, 1, *handled) and _is_far(values[far], others, value):
                yield FarValue(name, value, counts[place] / len(cells), float(others[0]), float(others[-1]))
                break


def _split_ends(values: Floats) -> Iterator[tuple[NDArray[np.intp], Floats]]:
    """The places of the few lowest or highest values, with all other values. A column may have several codes."""
    places = np.arange(len(values))
    for count in range(1, min(MOST_CODES, len(values) - 2) + 1):
        yield places[:count], values[count:]
        yield places[-count:], values[:-count]


def _is_far(far: Floats, others: Floats, value: float) -> bool:
    if value != round(value, 2):
        return False  # A code is a round number, unlike the result of a computation.
    gap = max(others[0] - far[-1], far[0] - others[-1])
    if len(far) > 1 and far[-1] - far[0] > gap and value > 0:
        return False  # These are the last values of a tail.
    # A stray outlier, or a code at the other end, must not widen the range.
    trimmed = len(others) // 50
    spread = others[-1 - trimmed] - others[trimmed]
    if len(others) < FEWEST_OTHERS:
        looks_like_code = re.fullmatch(r"-9|-\d{2,}|9+[6-9]", f"{value:g}") is not None
        return bool(len(far) == 1 and looks_like_code and gap > FAR_RANGES * spread)
    is_lone_negative = len(far) == 1 and value <= -9 and others[0] >= 0
    return bool(gap > (spread / 10 if is_lone_negative else FAR_RANGES * spread))
