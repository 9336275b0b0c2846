"""Finds the type of each column: from the text of a file that is read in parts, and across files."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.columns import is_text
from ..dataset_chunks import first_misfit
from ..errors import InvalidInput
from ..reading import ARROW_TYPES, convert, without_tokens

EXAMPLE_LENGTH = 80


class Column(NamedTuple):
    """A column of one file. Its type is null if it has no values."""

    type: pa.DataType
    example: str | None = None  # The cell that made it text.
    is_code: bool = False  # Text of digits only, such as 01234.


class TextSurvey:
    """The narrowest type that all cells of a column fit, by the rules of `reading`."""

    def __init__(self, null_tokens: Sequence[str]) -> None:
        self._tokens = null_tokens
        self._kinds = [kind for kind in ARROW_TYPES if kind != "string"]
        self._first: pa.Array | None = None
        self._example: str | None = None
        self._is_code = True

    def add(self, column: pa.ChunkedArray, kinds: Sequence[str] = tuple(ARROW_TYPES)) -> None:
        """`kinds` limits the types that these cells may have."""
        if not self._kinds and not self._is_code:
            return
        cells = without_tokens(column, self._tokens).drop_null()
        if len(cells) == 0:
            return
        if self._first is None:
            self._first = pa.array([cells[0].as_py()])
        # With the first cell of the file before them, parts with and without a time zone do not both fit.
        cells = pa.chunked_array([self._first, *cells.chunks])
        fitting = [kind for kind in self._kinds if kind in kinds and convert(cells, kind) is not None]
        if self._kinds and not fitting:
            widest = next((kind for kind in reversed(self._kinds) if convert(cells[:1], kind) is not None), None)
            self._example = cells[first_misfit(cells, widest, ()) if widest else 0].as_py()[:EXAMPLE_LENGTH]
        self._kinds = fitting
        if "int" not in fitting:
            self._is_code = self._is_code and pc.all(pc.utf8_is_decimal(cells)).as_py()

    def column(self) -> Column:
        if self._first is None:
            return Column(pa.null())
        return Column(ARROW_TYPES[self._kinds[0]]) if self._kinds else Column(pa.string(), self._example, self._is_code)


def unify(name: str, columns: dict[str, Column], advice: str) -> pa.DataType:
    """The type that holds a column's values in every file. `columns` is keyed by file name."""
    typed = {file: column for file, column in columns.items() if not pa.types.is_null(column.type)}
    if not typed:
        return pa.string()
    # Postal codes are integers in one file, and text in the next because of a leading zero.
    if any(each.is_code for each in typed.values()) and all(
        each.is_code or pa.types.is_integer(each.type) for each in typed.values()
    ):
        return pa.string()
    first = next(iter(typed))
    kind = typed[first].type
    for file, column in typed.items():
        kind = _widen(kind, column.type)
        if kind is None:
            problem = f'{file}: column "{name}" is {_describe(column)}, but {_describe(typed[first])} in {first}'
            raise InvalidInput(f"{problem}; {advice}", file=file, column=name)
    return kind


def _widen(first: pa.DataType, second: pa.DataType) -> pa.DataType | None:
    if first == second:
        return first
    kinds = [kind.value_type if pa.types.is_dictionary(kind) else kind for kind in (first, second)]
    if any(map(pa.types.is_floating, kinds)) and all(pa.types.is_floating(k) or pa.types.is_integer(k) for k in kinds):
        return pa.float64()
    if any(map(pa.types.is_decimal, kinds)):
        if any(map(pa.types.is_floating, kinds)):
            return None  # Arrow would round the decimals to floats.
        kinds = [pa.decimal128(20, 0) if pa.types.is_integer(kind) else kind for kind in kinds]
    if any(map(pa.types.is_timestamp, kinds)):
        kinds = [pa.timestamp("s") if pa.types.is_date(kind) else kind for kind in kinds]
        if all(pa.types.is_timestamp(kind) and kind.tz for kind in kinds):
            kinds = [pa.timestamp(kind.unit, "UTC") for kind in kinds]
    try:
        return pa.unify_schemas([pa.schema([("c", kind)]) for kind in kinds], promote_options="permissive").types[0]
    except pa.ArrowException:
        return None


def _describe(column: Column) -> str:
    kind = "text" if is_text(column.type) else str(column.type)
    return kind if column.example is None else f'{kind} ("{column.example}")'
