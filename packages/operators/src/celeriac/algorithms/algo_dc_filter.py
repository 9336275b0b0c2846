"""Keeps the rows that meet conditions, on Spark. Conditions are data and never SQL, so every document may have them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..artifacts.views import Filter
from ..context import Context
from ..runtime.compat import zip
from ..spark.columns import column, literal, shape
from ..spark.lazy import F
from ..spark.tables import read_table
from ..spark.view_writer import write_step
from ..spark.views import TEXT_TESTS, compare, keep_rows
from ..tabular.columns import is_text, logical_type, require
from .algo_local_filter import NEGATIONS, list_doubted, operand, warn_of_missing

if TYPE_CHECKING:
    from pyspark.sql import Column


def run(ctx: Context) -> None:
    frame, conditions, match = read_table(ctx), ctx.params["conditions"], ctx.params["match"]
    empty = shape(frame)
    require(empty, [each["column"] for each in conditions])
    met = [is_met(ctx, empty.field(each["column"]), each["op"], each.get("value")) for each in conditions]
    lenient = [
        (test | column(each["column"]).isNull()) if each["op"] in NEGATIONS else test
        for test, each in zip(met, conditions, strict=True)
    ]
    if ctx.params["keep_missing"]:  # The steps of a view have no such condition.
        rows = write_step(ctx, keep_rows(frame, lenient, match), None)
    else:
        rows = write_step(ctx, keep_rows(frame, met, match), Filter(conditions, match))
        warn_of_missing(ctx, keep_rows(frame, lenient, match).count() - rows if list_doubted(ctx) else 0)
    ctx.metric("rows", rows)
    ctx.metric("rows_dropped", ctx.table(0).rows - rows)


def is_met(ctx: Context, field: pa.Field, op: str, value: Any) -> Column:
    if op in TEXT_TESTS and not is_text(field.type):
        raise ctx.invalid("conditions", f'column "{field.name}" is {logical_type(field.type)}; {op} needs text')
    return compare(column(field.name), op, value, lambda each: constant(operand(ctx, field, each)))


def constant(value: pa.Scalar) -> Column:
    return F.lit(value.as_py()) if isinstance(value.as_py(), (bool, str)) else literal(value)
