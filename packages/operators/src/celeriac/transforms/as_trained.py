"""Reads a cell as it was read in training, wherever it comes from."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..tabular.columns import is_numeric, is_text, logical_type, numbers, with_columns
from .base import Need, Transform


class AsTrained(Transform):
    """Runs before a model's chain. State: {"columns": [{"name", "as", ...}]}, where `as` is one of:

    float32    A number is rounded. Otherwise 0.7 would fall on the other side of a bin edge learnt from float32.
    trimmed    Text loses the white space around it.
    date       A time becomes its day.
    timestamp  A time gets the `unit` and `time_zone` of training, so that it is written as the same text.

    Integers and decimals need no rule: a double holds the same value, and the transforms compare by value.
    """

    kind = "as_trained"

    @classmethod
    def fit(cls, schema: pa.Schema, names: list[str], trimmed: list[str]) -> AsTrained:
        """The rules for the columns `names` of a raw training table."""
        wanted, trims, specs = set(names), set(trimmed), []
        for field in schema:
            kind = field.type.value_type if pa.types.is_dictionary(field.type) else field.type
            if field.name in wanted and (rule := _find_rule(kind, is_trimmed=field.name in trims)):
                specs.append({"name": field.name, **rule})
        return cls({"columns": specs})

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"]]

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        specs = self._present(table, serving)
        return with_columns(table, {spec["name"]: _convert(table.column(spec["name"]), spec) for spec in specs})

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        return needed


def _find_rule(kind: pa.DataType, *, is_trimmed: bool) -> dict[str, Any] | None:
    if kind == pa.float32():
        return {"as": "float32"}
    if pa.types.is_date(kind):
        return {"as": "date"}
    if pa.types.is_timestamp(kind) and kind != pa.timestamp("us"):
        return {"as": "timestamp", "unit": kind.unit, "time_zone": kind.tz}
    return {"as": "trimmed"} if is_trimmed and is_text(kind) else None


def _convert(column: pa.ChunkedArray, spec: dict[str, Any]) -> pa.ChunkedArray | pa.Array:
    """A column of the wrong type is left for the chain or the model to refuse."""
    if spec["as"] == "trimmed":
        return pc.utf8_trim_whitespace(column.cast(pa.string())) if is_text(column.type) else column
    if spec["as"] == "float32":
        if not is_numeric(column.type):
            return column
        return pa.array(numbers(column), from_pandas=True).cast(pa.float32(), safe=False)
    if logical_type(column.type) != "datetime":
        return column
    kind = pa.date32() if spec["as"] == "date" else pa.timestamp(spec["unit"], spec["time_zone"])
    return column.cast(kind, safe=False)
