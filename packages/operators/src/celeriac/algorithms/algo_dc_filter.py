"""Keeps the rows that meet conditions, on Spark. Conditions are data and never SQL, so every document may have them."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..artifacts.views import Filter
from ..context import Context
from ..spark.columns import column, literal, shape
from ..spark.lazy import F
from ..spark.tables import read_table
from ..spark.view_writer import write_step
from ..spark.views import TEXT_TESTS, compare, keep_rows
from ..tabular.columns import is_text, logical_type, require
from .algo_local_filter import NEGATIONS, operand

if TYPE_CHECKING:
    from pyspark.sql import Column


def run(ctx: Context) -> None:
    frame, conditions, match = read_table(ctx), ctx.params["conditions"], ctx.params["match"]
    empty = shape(frame)
    require(empty, [each["column"] for each in conditions])
    met = list_tests(ctx, empty)
    gappy = {each["name"] for each in ctx.table(0).sidecar["columns"] if each.get("nulls") != 0}
    keeps_gaps = ctx.params["keep_missing"] and any(c["op"] in NEGATIONS and c["column"] in gappy for c in conditions)
    # The steps of a view have no condition that a gap meets.
    rows = write_step(ctx, keep_rows(frame, met, match), None if keeps_gaps else Filter(conditions, match))
    ctx.metric("rows", rows)
    ctx.metric("rows_dropped", ctx.table(0).rows - rows)


def list_tests(ctx: Context, empty: pa.Table) -> list[Column]:
    tests = []
    for each in ctx.params["conditions"]:
        test = is_met(ctx, empty.field(each["column"]), each["op"], each.get("value"))
        keeps_gaps = ctx.params["keep_missing"] and each["op"] in NEGATIONS
        tests.append(test | column(each["column"]).isNull() if keeps_gaps else test)
    return tests


def is_met(ctx: Context, field: pa.Field, op: str, value: Any) -> Column:
    if op in TEXT_TESTS and not is_text(field.type):
        raise ctx.invalid("conditions", f'column "{field.name}" is {logical_type(field.type)}; {op} needs text')
    return compare(column(field.name), op, value, lambda each: constant(operand(ctx, field, each)))


def constant(value: pa.Scalar) -> Column:
    return F.lit(value.as_py()) if isinstance(value.as_py(), (bool, str)) else literal(value)
