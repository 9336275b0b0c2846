"""Keeps the rows that meet conditions, on Spark. Conditions are data and never SQL, so every document may have them."""

from __future__ import annotations

import operator
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..artifacts.columns import is_text, logical_type, require
from ..context import Context
from ..spark.columns import column, literal, shape
from ..spark.lazy import F
from ..spark.tables import read_table, write_table
from .algo_local_filter import operand

if TYPE_CHECKING:
    from pyspark.sql import Column

COMPARISONS = {
    "=": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
TEXT_TESTS = {"contains": "contains", "starts_with": "startswith", "ends_with": "endswith"}


def run(ctx: Context) -> None:
    frame, conditions = read_table(ctx), ctx.params["conditions"]
    empty = shape(frame)
    require(empty, [each["column"] for each in conditions])
    met = [
        is_met(ctx, empty.field(each["column"]), each["op"], each.get("value")).eqNullSafe(True) for each in conditions
    ]
    is_kept = F.least(F.lit(True), *met) if ctx.params["match"] == "all" else F.greatest(F.lit(False), *met)
    rows = write_table(ctx, 0, frame.where(is_kept)).rows
    ctx.metric("rows", rows)
    ctx.metric("rows_dropped", ctx.table(0).rows - rows)


def is_met(ctx: Context, field: pa.Field, op: str, value: Any) -> Column:
    cell = column(field.name)
    if op in ("missing", "present"):
        return cell.isNull() if op == "missing" else cell.isNotNull()
    if op in ("in", "not_in"):
        is_listed = cell.isin([constant(operand(ctx, field, each)) for each in value])
        return is_listed if op == "in" else ~is_listed
    if op in COMPARISONS:
        return COMPARISONS[op](cell, constant(operand(ctx, field, value)))
    if not is_text(field.type):
        raise ctx.invalid("conditions", f'column "{field.name}" is {logical_type(field.type)}; {op} needs text')
    return getattr(cell, TEXT_TESTS[op])(constant(operand(ctx, field, value)))


def constant(value: pa.Scalar) -> Column:
    return F.lit(value.as_py()) if isinstance(value.as_py(), (bool, str)) else literal(value)
