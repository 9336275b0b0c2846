"""Columns of a query's result. PostgreSQL and MySQL send cells as text, which these turn into Arrow arrays."""

from __future__ import annotations

from collections.abc import Callable
from datetime import timezone
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ...errors import InvalidInput
from ...runtime.compat import parse_datetime

DECIMAL128_DIGITS = 38
DECIMAL256_DIGITS = 76
INSTANT = pa.timestamp("us", "UTC")
NAIVE = pa.timestamp("us")
SHOWN_VALUE_LIMIT = 80
# PostgreSQL rounds an average or a quotient to one of these. It is inexact already, so pandas gets it as a float.
QUOTIENT_SCALES = (12, 16, 20)


class ResultColumn:
    """`type` is None if it depends on the values. Such a column sees all cells in `observe` before it is settled."""

    def __init__(self, name: str, kind: pa.DataType | None, parser: str | None = None) -> None:
        """`parser` turns the cells into what pandas gets from the driver. See `steps.frame_columns`."""
        self.name, self.type = name, kind
        self.parser = "float" if kind == pa.float32() else parser
        # Changes to values, which the operator reports as warnings.
        self.notes: list[str] = []

    def observe(self, cells: Any) -> None:
        """Looks at one part."""

    def settle(self) -> None:
        """Sets `type`."""

    def convert(self, cells: Any) -> pa.Array:
        if cells.type == self.type or not (pa.types.is_temporal(self.type) or pa.types.is_decimal(self.type)):
            return self._drop_nan(pc.cast(cells, self.type))
        try:
            return parse_text(cells, self.type)
        except pa.ArrowInvalid:
            cells = self._replace_special_values(cells)
        try:
            return parse_text(cells, self.type)
        except pa.ArrowInvalid:
            value = cells[find_misfit(cells, lambda some: parse_text(some, self.type))].as_py()
            problem = f'column "{self.name}" holds {value[:SHOWN_VALUE_LIMIT]}, which is no valid {self.type}'
            raise InvalidInput(f"{problem}; leave that row out, or cast the column to text in the query") from None

    def note(self, change: str) -> None:
        if change not in self.notes:
            self.notes.append(change)

    def _drop_nan(self, values: pa.Array) -> pa.Array:
        """Tables have only one kind of missing value."""
        if not pa.types.is_floating(values.type):
            return values
        return self._replace(values, pc.is_nan(values), None, "NaN is read as null")

    def _replace_special_values(self, cells: pa.Array) -> pa.Array:
        if pa.types.is_decimal(self.type):
            return self._replace(cells, pc.equal(cells, "NaN"), None, "NaN is read as null")
        is_zero = pc.match_substring_regex(cells, r"^\d{4}-(00|\d\d-00)")
        cells = self._replace(cells, is_zero, None, "dates with a zero month or day are read as null")
        time = "" if pa.types.is_date(self.type) else " 00:00:00Z" if self.type == INSTANT else " 00:00:00"
        for word, day in (("infinity", "9999-12-31"), ("-infinity", "0001-01-01")):
            cells = self._replace(cells, pc.equal(cells, word), day + time, f"{word} is read as {day}")
        if self.type == INSTANT:
            return pa.array([_without_offset_seconds(cell) for cell in cells.to_pylist()], pa.string())
        return cells

    def _replace(self, cells: pa.Array, mask: pa.Array, value: str | None, change: str) -> pa.Array:
        if not pc.any(mask).as_py():
            return cells
        self.note(change)
        return pc.if_else(mask, pa.scalar(value, cells.type), cells)


class UnsizedDecimal(ResultColumn):
    """A decimal without a useful declared size, such as a sum. It gets the scale that its values need."""

    def __init__(self, name: str) -> None:
        super().__init__(name, None)
        self._digits = self._scale = 0
        self._has_infinity = False

    def observe(self, cells: pa.Array) -> None:
        length, point = pc.binary_length(cells), pc.find_substring(cells, ".")
        whole = pc.if_else(pc.less(point, 0), length, point)
        digits = pc.subtract(whole, pc.cast(pc.starts_with(cells, "-"), pa.int32()))
        self._digits = max(self._digits, pc.max(digits).as_py() or 0)
        self._scale = max(self._scale, (pc.max(pc.subtract(length, whole)).as_py() or 0) - 1)
        self._has_infinity |= bool(pc.any(pc.ends_with(cells, "Infinity")).as_py())

    def settle(self) -> None:
        needed = self._digits + self._scale
        if self._has_infinity or needed > DECIMAL256_DIGITS:
            self.type = pa.string()
            self.note(
                f"it is read as text, because a decimal holds neither infinity nor over {DECIMAL256_DIGITS} digits"
            )
        else:
            self.type = decimal_type(max(needed, DECIMAL128_DIGITS), self._scale)
            if self._scale in QUOTIENT_SCALES:
                self.parser = "float"


def decimal_type(precision: int, scale: int) -> pa.DataType:
    return (pa.decimal128 if precision <= DECIMAL128_DIGITS else pa.decimal256)(precision, scale)


def decimal_column(name: str, precision: int, scale: int) -> ResultColumn:
    is_usable = 0 <= scale <= precision and 0 < precision <= DECIMAL128_DIGITS
    return ResultColumn(name, pa.decimal128(precision, scale)) if is_usable else UnsizedDecimal(name)


def parse_text(cells: pa.Array, kind: pa.DataType) -> pa.Array:
    """Raises ArrowInvalid for a cell that `kind` cannot hold exactly."""
    if pa.types.is_time(kind):
        return pc.cast(pc.cast(pc.binary_join_element_wise("1970-01-01", cells, " "), NAIVE), kind)
    return pc.cast(cells, kind)


def find_misfit(values: pa.Array, convert: Callable[[pa.Array], object]) -> int:
    """The index of the first value that `convert` refuses with a ValueError, such as ArrowInvalid."""
    low, high = 0, len(values)
    while high - low > 1:
        middle = (low + high) // 2
        try:
            convert(values.slice(low, middle - low))
            low = middle
        except ValueError:
            high = middle
    return low


def _without_offset_seconds(cell: str | None) -> str | None:
    """Before standard time, zones had offsets such as +00:53:28, which Arrow cannot parse."""
    try:
        return cell and parse_datetime(cell).astimezone(timezone.utc).isoformat()
    except (ValueError, OverflowError):
        return cell
