"""Finds the decimals of a column that lose digits as floats."""

from __future__ import annotations

from decimal import Decimal

import pyarrow as pa
import pyarrow.compute as pc

# A double keeps every decimal with up to this many digits.
EXACT_DIGITS = 15
_SLICE_ROWS = 65_536


def is_long_decimal(kind: pa.DataType) -> bool:
    return bool(pa.types.is_decimal(kind) and kind.precision > EXACT_DIGITS)


def describe_rounding(name: str, column: pa.ChunkedArray | pa.Array) -> str | None:
    """A clause with the first cell that a float would change, or None if there is none."""
    if not is_long_decimal(column.type):
        return None
    if all(abs(end or 0) < 10 ** (EXACT_DIGITS - column.type.scale) for end in pc.min_max(column).as_py().values()):
        return None
    for start in range(0, len(column), _SLICE_ROWS):
        texts = pc.cast(column.slice(start, _SLICE_ROWS), pa.string())
        digits = pc.utf8_length(pc.ascii_trim(pc.replace_substring(texts, ".", ""), "-0"))
        for text in texts.filter(pc.greater(digits, EXACT_DIGITS)).to_pylist():
            if Decimal(repr(float(text))) != Decimal(text):
                return f'the decimals of "{name}" lose digits as floats: {text} becomes {float(text)}'
    return None
