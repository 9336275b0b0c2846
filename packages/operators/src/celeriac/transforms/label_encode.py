"""Values to indexes of an ordered template."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..runtime.compat import zip
from ..tabular.columns import logical_type, numbers, refuse, require
from .base import Need
from .by_column import Column, ColumnTransform, Spec

# Takes the name of a column, and gives its distinct values in order of appearance, and their counts.
Count = Callable[[str], tuple[pa.Array, np.ndarray]]


class LabelEncode(ColumnTransform):
    """Index of each value in its column's template; unknown and missing values get `unknown_code`.

    State: {"columns": [{"name", "dtype", "values": [...]}], "unknown": "code" | "error", "unknown_code": int,
    "inverse": bool, "suffix": str | null}. One hash table is built per column and table, never per row.
    """

    kind = "label_encode"
    overwrites = True
    is_repeatable = True

    @classmethod
    def fit(
        cls,
        table: pa.Table,
        names: Sequence[str],
        templates: dict[str, list[Any]],
        *,
        order: str,
        unknown: str,
        unknown_code: int,
        inverse: bool,
        suffix: str | None,
        count: Count | None = None,
    ) -> LabelEncode:
        """Templates as given; columns without one learn theirs from the table in `order`.

        With `count` the rows are elsewhere, and `table` gives only names and types.
        """
        require(table, names)
        if suffix:
            refuse(table, [name + suffix for name in names], "label_encode")
        specs = []
        for name in names:
            if name in templates:
                values = templates[name]
            else:
                values = _learn(*(count(name) if count else count_values(table.column(name))), order)
            dtype = "int64" if inverse else logical_type(table.schema.field(name).type)
            specs.append({"name": name, "dtype": dtype, "values": values})
        state = {"unknown": unknown, "unknown_code": unknown_code, "inverse": inverse, "suffix": suffix}
        return cls({"columns": specs, **state})

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        return [self._decode(column, spec) if self.state["inverse"] else self._encode(column, spec)]

    def takes_missing(self, need: Need) -> bool:
        return self.state["unknown"] == "code"

    def _encode(self, column: pa.ChunkedArray, spec: dict[str, Any]) -> pa.ChunkedArray:
        codes = indexes_in(column, spec["values"])
        if self.state["unknown"] == "error" and codes.null_count:
            row = int(np.argmax(pc.is_null(codes).to_numpy()))
            value = column[row].as_py()
            raise InvalidInput(
                f'column "{spec["name"]}" has {codes.null_count} values that the template does not know, '
                f"the first in row {row}: {value!r}",
                column=spec["name"],
                row=row,
            )
        return pc.fill_null(codes, self.state["unknown_code"])

    def _decode(self, column: pa.ChunkedArray, spec: dict[str, Any]) -> pa.ChunkedArray:
        if not pa.types.is_integer(column.type):
            raise InvalidInput(
                f'column "{spec["name"]}" is {logical_type(column.type)}; only integer indexes can be decoded',
                column=spec["name"],
            )
        indexes = pc.cast(column, pa.int64())
        known = pc.and_(pc.greater_equal(indexes, 0), pc.less(indexes, len(spec["values"])))
        return pc.take(_template(spec["values"]), pc.if_else(known, indexes, pa.scalar(None, pa.int64())))


def indexes_in(column: pa.ChunkedArray, values: list[Any]) -> pa.ChunkedArray:
    """The index of each row's value among `values`; missing where it is none of them."""
    column, template = comparable(column, values)
    if pa.types.is_floating(column.type):  # Arrow's hash tells -0.0 from 0.0
        column, template = pc.add(column, 0.0), pc.add(template, 0.0)
    return pc.cast(pc.index_in(column, value_set=template), pa.int64())


def _template(values: list[Any]) -> pa.Array:
    """Mixed templates compare as text: [1, "a"] is ["1", "a"]."""
    kinds = {bool if isinstance(v, bool) else float if isinstance(v, (int, float)) else str for v in values}
    return pa.array(values if len(kinds) <= 1 else [_text(v) for v in values], None if values else pa.string())


def comparable(column: pa.ChunkedArray, values: list[Any]) -> tuple[pa.ChunkedArray, pa.Array]:
    """Column and template in one type: the column's when the template can be read as it, else text."""
    if pa.types.is_dictionary(column.type):
        column = pc.cast(column, column.type.value_type)
    if pa.types.is_decimal(column.type) and not any(isinstance(value, str) for value in values):
        # A stored template holds decimals as doubles.
        return pa.chunked_array([pa.array(numbers(column), from_pandas=True)]), pa.array(
            map(float, values), pa.float64()
        )
    try:
        return column, pc.cast(_template(values), column.type)
    except (pa.ArrowInvalid, pa.ArrowNotImplementedError, OverflowError):
        return pc.cast(column, pa.string()), pa.array([_text(v) for v in values], pa.string())


def _text(value: Any) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def count_values(column: pa.ChunkedArray) -> tuple[pa.Array, np.ndarray]:
    if pa.types.is_dictionary(column.type):
        column = pc.cast(column, column.type.value_type)
    counted = pc.value_counts(pc.drop_null(column))  # in order of appearance
    return counted.field("values"), counted.field("counts").to_numpy()


def _learn(distinct: pa.Array, counts: np.ndarray, order: str) -> list[Any]:
    values = (pc.cast(distinct, pa.string()) if logical_type(distinct.type) == "datetime" else distinct).to_pylist()
    if order == "appearance":
        return values
    if order == "frequency":
        ranked = sorted(zip(values, counts.tolist(), strict=True), key=lambda pair: (-pair[1], pair[0]))
        return [value for value, _ in ranked]
    return sorted(values)
