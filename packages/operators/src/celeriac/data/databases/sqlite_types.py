"""SQLite types values, not columns. A declared type is a hint, which counts only if every value fits it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from decimal import Decimal
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from .result_columns import DECIMAL256_DIGITS, INSTANT, NAIVE, ResultColumn, decimal_type, parse_text
from .target import TargetColumn

# A double keeps every decimal with up to this many digits.
EXACT_DIGITS = 15
LARGEST_INTEGER = 2**63 - 1
STORED_TYPES = {int: pa.int64(), float: pa.float64(), str: pa.string(), bytes: pa.binary()}


class SqliteColumn(ResultColumn):
    def __init__(self, name: str, declared: str) -> None:
        super().__init__(name, None)
        self._declared = declared.upper()
        self._hinted = _hinted_types(self._declared)
        self._classes: set[type] = set()
        self._has_long_integers = False

    def observe(self, cells: Sequence[Any]) -> None:
        classes = set(map(type, cells)) - {type(None)}
        self._classes |= classes
        if int in classes and not self._has_long_integers:
            self._has_long_integers = any(type(cell) is int and abs(cell) > 2**53 for cell in cells)
        if self._hinted:
            texts = None if bytes in classes else _as_texts(cells)
            self._hinted = [kind for kind in self._hinted if texts is not None and _can_parse(texts, kind)]

    def settle(self) -> None:
        if self._hinted:
            self.type = INSTANT if self._declared == "TIMESTAMPTZ" else self._hinted[0]
        elif not self._classes:
            self.type = _affinity_type(self._declared) or pa.string()
        elif len(self._classes) == 1:
            self.type = STORED_TYPES[next(iter(self._classes))]
        elif self._classes == {int, float} and not self._has_long_integers:
            self.type = pa.float64()
        else:
            self.type = pa.binary() if bytes in self._classes else pa.string()
            self.note(f"it holds values of several types, so all are read as {self.type}")

    def convert(self, cells: Sequence[Any]) -> pa.Array:
        if self._hinted:
            return pc.cast(parse_text(_as_texts(cells), self._hinted[0]), self.type)
        if len(self._classes) > 1 and self.type != pa.float64():
            cells = [str(cell) if type(cell) in (int, float) else cell for cell in cells]
        return pa.array(cells, self.type)


def _hinted_types(declared: str) -> list[pa.DataType]:
    if size := re.fullmatch(r"(?:DECIMAL|NUMERIC)(?:_TEXT)?\s*\(\s*(\d+)\s*(?:,\s*(\d+)\s*)?\)", declared):
        precision, scale = int(size[1]), int(size[2] or 0)
        return [decimal_type(precision, scale)] if 0 < precision <= DECIMAL256_DIGITS and scale <= precision else []
    if declared.startswith(("DATETIME", "TIMESTAMP")):
        return [NAIVE, INSTANT]
    hints = {"BOOL": [pa.bool_()], "BOOLEAN": [pa.bool_()], "DATE": [pa.date32(), NAIVE], "TIME": [pa.time64("us")]}
    return hints.get(declared, [])


def _affinity_type(declared: str) -> pa.DataType | None:
    """SQLite's own rules, in its order. None stands for a column that converts nothing, or only numeric text."""
    rules = (
        ("INT", pa.int64()),
        ("CHAR|CLOB|TEXT", pa.string()),
        ("BLOB", pa.binary()),
        ("REAL|FLOA|DOUB", pa.float64()),
    )
    return next((kind for pattern, kind in rules if re.search(pattern, declared)), None)


def _as_texts(cells: Sequence[Any]) -> pa.Array:
    return pa.array([None if cell is None else str(cell) for cell in cells], pa.string())


def _can_parse(texts: pa.Array, kind: pa.DataType) -> bool:
    try:
        parse_text(texts, kind)
    except pa.ArrowInvalid:
        return False
    return True


def target_column(name: str, declared: str, is_required: bool) -> TargetColumn:
    """SQLite would store anything anywhere. Values must still suit the declared type, as in other databases."""
    upper = declared.upper()
    kind = next(iter(_hinted_types(upper)), None) or _affinity_type(upper)
    return TargetColumn(name, declared or "no type", None if kind == pa.binary() else kind, is_required)


def column_type(kind: pa.DataType) -> str:
    if pa.types.is_decimal(kind):
        # SQLite turns the values of DECIMAL into doubles, but not those of a type whose name contains TEXT.
        return f"DECIMAL{'' if kind.precision <= EXACT_DIGITS else '_TEXT'}({kind.precision}, {kind.scale})"
    if pa.types.is_timestamp(kind):
        return "TIMESTAMPTZ" if kind.tz else "TIMESTAMP"
    if pa.types.is_temporal(kind):
        return "DATE" if pa.types.is_date(kind) else "TIME" if pa.types.is_time(kind) else "TEXT"
    if pa.types.is_integer(kind) or pa.types.is_floating(kind):
        return "INTEGER" if pa.types.is_integer(kind) else "REAL"
    return {pa.bool_(): "BOOLEAN", pa.binary(): "BLOB"}.get(kind, "TEXT")


def check_values(values: pa.Array, column: TargetColumn) -> None:
    if pa.types.is_uint64(values.type):
        pc.cast(values, pa.int64())
    is_long = pa.types.is_decimal(values.type) and values.type.precision > EXACT_DIGITS
    if is_long and column.declared != "no type" and not re.search("TEXT|BLOB", column.declared.upper()):
        for number in values.drop_null().to_pylist():
            is_integer = values.type.scale == 0 and abs(number) <= LARGEST_INTEGER
            if not is_integer and Decimal(repr(float(number))) != number:
                raise ValueError(f"SQLite keeps {EXACT_DIGITS} digits of a decimal; use a TEXT column")


def python_values(values: pa.Array) -> list[Any]:
    """Times are written as SQLite's functions write them, in UTC, so that they compare as text."""
    kind = values.type
    if pa.types.is_timestamp(kind) or pa.types.is_time(kind):
        texts = pc.cast(pc.cast(values, NAIVE) if pa.types.is_timestamp(kind) else values, pa.string())
        values = pc.replace_substring_regex(texts, r"\.0+$", "")
    elif pa.types.is_temporal(kind) or pa.types.is_decimal(kind):
        values = pc.cast(values, pa.string())
    return list(values.to_pylist())
