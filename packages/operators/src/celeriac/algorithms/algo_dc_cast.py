"""Changes the types of columns, on Spark."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pyarrow as pa

from ..artifacts.views import Apply, Step
from ..context import Context
from ..spark.cell_types import bare, parsed
from ..spark.columns import column, shape, spark_type, try_cast
from ..spark.lazy import F
from ..spark.tables import read_table
from ..spark.view_writer import write_step
from ..tabular.columns import is_numeric, is_text, logical_type, require
from ..tabular.reading import ARROW_TYPES, DATE_PATTERN
from ..transforms.cast import Cast

if TYPE_CHECKING:
    from pyspark.sql import Column


def run(ctx: Context) -> None:
    frame, types = read_table(ctx), ctx.params["types"]
    empty = shape(frame)
    require(empty, types)
    made = {name: cast(ctx, empty.field(name), wanted) for name, wanted in types.items()}
    ctx.metric("rows", write_step(ctx, frame.withColumns(made), view_step(empty, types)))


def view_step(empty: pa.Table, types: dict[str, str]) -> Step | None:
    """Numbers become floats without fail, and alike in Spark and Arrow. Other casts are written."""
    fields = [empty.field(name) for name in types]
    if set(types.values()) != {"float"} or not all(is_numeric(field.type) for field in fields):
        return None
    specs = [{"name": field.name, "dtype": logical_type(field.type), "to": "float"} for field in fields]
    return Apply(Cast({"columns": specs}))


def cast(ctx: Context, field: pa.Field, wanted: str) -> Column:
    value, kind = column(field.name), field.type
    if wanted == "string":
        return value.cast("string")
    if is_text(kind):
        value = bare(value, [""])
        result = from_text(value, wanted)
    elif is_numeric(kind) and wanted != "datetime":
        result = try_cast(value, spark_type(ARROW_TYPES[wanted]))
        if wanted != "float":  # 2.5 is no integer, and 2 is no boolean.
            result = F.when(try_cast(result, spark_type(kind)) == value, result)
    elif logical_type(kind) == wanted:
        result = value.cast("timestamp_ntz")
    else:
        raise ctx.invalid(
            "types", f'column "{field.name}" is {logical_type(kind)}, which cannot be converted to {wanted}'
        )
    if ctx.params["invalid"] == "missing":
        return result
    advice = f'" is not {wanted}; with invalid: missing such values become missing'
    refusal = F.concat(F.lit(f'column "{field.name}": "'), F.substring(value.cast("string"), 1, 200), F.lit(advice))
    return F.when(value.isNotNull(), F.coalesce(result, F.raise_error(refusal)))


def from_text(text: Column, wanted: str) -> Column:
    """Spark alone would take "10:30" for a time of today, and "3d" for the number 3."""
    if wanted == "datetime":
        text = F.when(text.rlike(DATE_PATTERN), text)
    elif wanted == "float":
        text = F.when(~text.rlike(r"(?i)[\d.][df]$|x"), text)
    return parsed(text, wanted)
