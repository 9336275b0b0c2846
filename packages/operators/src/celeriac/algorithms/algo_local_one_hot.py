"""Replaces columns by one column of 0 and 1 for each of their values."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable
from typing import Any

import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..preparing.column_reader import ColumnReader
from ..preparing.fitting import fit_or_apply
from ..tabular.columns import is_numeric, is_text, label_text, logical_type, require
from ..transforms import OneHot
from ..transforms.label_encode import count_values


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, fits_by_column=True)


def fit(ctx: Context, table: pa.Table) -> OneHot:
    def distinct(name: str, most: int) -> list[Any]:
        values, counts = table.count_values(name) if isinstance(table, ColumnReader) else count_values(table[name])
        if not ctx.params["keep_frequent"]:
            return values[:most].to_pylist()
        counted = pa.table({"values": values, "counts": counts})
        ranked = counted.sort_by([("counts", "descending"), ("values", "ascending")])
        return ranked["values"][: ctx.params["max_values"]].to_pylist()

    return fit_values(ctx, table, distinct)


def fit_values(ctx: Context, table: pa.Table, distinct: Callable[[str, int], list[Any]]) -> OneHot:
    """Reads only the schema of `table`; `distinct(name, most)` gives up to `most` values of a column."""
    group = ctx.table(0).sidecar.get("group_column")
    names = ctx.params["columns"] or [
        field.name for field in table.schema if is_text(field.type) and field.name != group
    ]
    if not names:
        raise InvalidInput("the table has no text columns to encode; name the columns")
    require(table, names)
    specs = [column_spec(table.schema.field(name), distinct, ctx.params["max_values"]) for name in names]
    for made, times in Counter(made for spec in specs for made in spec["names"]).items():
        if times > 1:
            raise InvalidInput(f'two columns would both give a column "{made}"; rename one of them first', column=made)
    return OneHot({"columns": specs, **{key: ctx.params[key] for key in ("unknown", "drop_first", "keep_original")}})


def column_spec(field: pa.Field, distinct: Callable[[str, int], list[Any]], most: int) -> dict[str, Any]:
    name, dtype = field.name, logical_type(field.type)
    if pa.types.is_decimal(field.type) or not (is_text(field.type) or is_numeric(field.type)):
        raise InvalidInput(f'column "{name}" is {dtype}; turn it into text or whole numbers first', column=name)
    values = distinct(name, most + 1)
    if len(values) > most:
        raise InvalidInput(
            f'column "{name}" has more than {most} values; raise max_values, or use label encoding', column=name
        )
    if not values:
        raise InvalidInput(f'column "{name}" is missing in every row; leave it out of columns', column=name)
    if math.inf in values or -math.inf in values:
        raise InvalidInput(f'column "{name}" has infinite values; replace them first', column=name)
    values = sorted(set(values))  # Arrow tells -0.0 from 0.0.
    return {"name": name, "dtype": dtype, "values": values, "names": [f"{name}_{label_text(v)}" for v in values]}
