"""Columns in other types."""

from __future__ import annotations

import math
from collections.abc import Callable
from decimal import Decimal
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..tabular.columns import LARGEST_INT64, is_text, logical_type, with_columns
from ..tabular.reading import ARROW_TYPES
from ..tabular.written_values import number_reader, read_moment
from .base import Need, Transform

PART_ROWS = 65_536
_SETTINGS = {
    "int": "decimal and thousands",
    "float": "decimal and thousands",
    "bool": "true_values and false_values",
    "datetime": "date_format",
}


class Cast(Transform):
    """State: {"columns": [{"name", "dtype", "to"}]}, and the parameters of algo_local_cast other than `types`."""

    kind = "cast"
    is_streamable = True

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"]]

    @property
    def is_repeatable(self) -> bool:
        """Only Arrow's own conversions are cheap enough."""
        return all(
            spec["to"] == ("string" if spec["dtype"] == "string" else "float")
            or spec["dtype"] == logical_type(ARROW_TYPES[spec["to"]])
            for spec in self.state["columns"]
        )

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        specs = self._present(table, serving)
        return with_columns(table, {spec["name"]: self.converted(table.column(spec["name"]), spec) for spec in specs})

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        before = {spec["name"]: spec["dtype"] for spec in self.state["columns"]}
        return {name: need | {"dtype": before.get(name, need["dtype"])} for name, need in needed.items()}

    def converted(
        self, column: pa.ChunkedArray, spec: dict[str, Any], progress: Callable[[int], None] | None = None
    ) -> pa.ChunkedArray:
        """One column in its new type. Within a part of the rows, each different value is converted once."""
        kind = ARROW_TYPES[spec["to"]]
        if pa.types.is_dictionary(column.type):
            column = pc.cast(column, column.type.value_type)
        if pa.types.is_temporal(column.type):
            column = pc.cast(column, ARROW_TYPES["datetime"], safe=False)
        if pa.types.is_decimal(column.type) and spec["to"] == "float":
            column = pc.cast(pc.cast(column, pa.string()), kind)  # The nearest double, as a request brings it.
        from_text = is_text(column.type)
        if column.type == kind or spec["to"] == ("string" if from_text else "float"):
            return pc.cast(column, kind, safe=False)
        convert = self._from_text(spec["to"]) if from_text else _from_value(spec)
        parts = []
        for start in range(0, len(column), PART_ROWS):
            part = column.slice(start, PART_ROWS).combine_chunks()
            encoded = (pc.utf8_trim_whitespace(part) if from_text else part).dictionary_encode()
            values = []
            for index, given in enumerate(encoded.dictionary.to_pylist()):
                values.append(None if given == "" else convert(given))
                if values[-1] is None and given != "" and self.state["invalid"] == "error":
                    raise _misfit(spec, given, start + pc.index(encoded.indices, index).as_py())
            parts.append(pa.array(values, kind).take(encoded.indices))
            if progress is not None:
                progress(start + len(part))
        return pa.chunked_array(parts, kind)

    def _from_text(self, wanted: str) -> Callable[[str], Any]:
        state = self.state
        if wanted == "datetime":
            return lambda text: read_moment(text, state["date_format"])
        if wanted == "bool":
            truths = dict.fromkeys(words(state["true_values"]), True) | dict.fromkeys(
                words(state["false_values"]), False
            )
            return lambda text: truths.get(text.casefold())
        read = number_reader(state["decimal"], state["thousands"], is_percent_fraction=state["percent"] == "fraction")
        finish = _integer if wanted == "int" else _float
        return lambda text: None if (number := read(text)) is None else finish(number)


def words(values: list[str]) -> set[str]:
    return {value.strip().casefold() for value in values}


def _from_value(spec: dict[str, Any]) -> Callable[[Any], Any]:
    if spec["to"] == "int":
        return _integer
    if spec["to"] == "bool":
        return {0: False, 1: True}.get
    if spec["dtype"] in ("boolean", "datetime"):
        return lambda value: str(value).lower()
    # Every number of a request is a float, and its 7.0 has to give the "7" that the model was trained on.
    was_whole = "int" in spec["dtype"]
    return lambda value: str(int(value) if was_whole and value % 1 == 0 else float(value))


def _integer(number: Decimal | float) -> int | None:
    return int(number) if -LARGEST_INT64 - 1 <= number <= LARGEST_INT64 and number == int(number) else None


def _float(number: Decimal) -> float | None:
    return value if math.isfinite(value := float(number)) else None


def _misfit(spec: dict[str, Any], given: Any, row: int) -> InvalidInput:
    check = f"check {_SETTINGS[spec['to']]}; " if isinstance(given, str) else ""
    return InvalidInput(
        f'column "{spec["name"]}", row {row}: "{str(given)[:200]}" is not {spec["to"]}; '
        f"{check}with invalid: missing such values become missing",
        column=spec["name"],
        row=row,
    )
