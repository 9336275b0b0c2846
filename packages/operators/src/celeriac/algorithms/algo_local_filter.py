"""Keeps the rows that meet conditions or an expression."""

from __future__ import annotations

import contextlib
import datetime
import functools
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.columns import is_numeric, is_text, logical_type, require
from ..context import Context
from ..preparation import decoded, write_rows
from ..sql.evaluation import evaluate, input_types
from ..sql.expression import parse

COMPARISONS = {
    "=": pc.equal,
    "!=": pc.not_equal,
    "<": pc.less,
    "<=": pc.less_equal,
    ">": pc.greater,
    ">=": pc.greater_equal,
}
TEXT_TESTS = {"contains": pc.match_substring, "starts_with": pc.starts_with, "ends_with": pc.ends_with}


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "filtering")
    table, conditions = ctx.table(0).read(), ctx.params["conditions"] or []
    require(table, [each["column"] for each in conditions])
    met = [is_met(ctx, table, each["column"], each["op"], each.get("value")) for each in conditions]
    if ctx.params["expression"] is not None:
        met.append(is_true(ctx, table))
    kept = table.filter(functools.reduce(pc.and_kleene if ctx.params["match"] == "all" else pc.or_kleene, met))
    write_rows(ctx, kept)
    ctx.metric("rows_dropped", table.num_rows - kept.num_rows)


def is_true(ctx: Context, table: pa.Table) -> pa.ChunkedArray:
    expression = parse(ctx.params["expression"])
    values = evaluate(expression, table, input_types(expression, table))
    if not pa.types.is_boolean(values.type):
        raise ctx.invalid("expression", f"gives {logical_type(values.type)}; it must be a condition, such as age >= 18")
    return values


def is_met(ctx: Context, table: pa.Table, name: str, op: str, value: Any) -> pa.ChunkedArray:
    if op in ("in", "not_in"):
        is_listed = functools.reduce(pc.or_, (is_met(ctx, table, name, "=", each) for each in value))
        return is_listed if op == "in" else pc.invert(is_listed)
    column = decoded(table.column(name))
    if op in ("missing", "present"):
        return column.is_null() if op == "missing" else column.is_valid()
    if op in TEXT_TESTS and not is_text(column.type):
        raise ctx.invalid("conditions", f'column "{name}" is {logical_type(column.type)}; {op} needs text')
    other = operand(ctx, pa.field(name, column.type), value)
    if op in TEXT_TESTS:
        return TEXT_TESTS[op](column, value)
    if pa.types.is_uint64(column.type):  # Arrow would compare as int64, which holds only half of these.
        column = column.cast(pa.decimal128(20, 0))
    if pa.types.is_decimal(column.type):  # Arrow's direct cast does not always give the nearest double.
        column = column.cast(pa.string()) if pa.types.is_floating(other.type) else column
    if pa.types.is_timestamp(other.type) or pa.types.is_floating(other.type):
        column = column.cast(other.type, safe=False)
    return COMPARISONS[op](column, other)


def operand(ctx: Context, field: pa.Field, value: Any) -> pa.Scalar:
    """The value for a comparison with this column. One of another kind is refused rather than converted."""
    kind = field.type
    with contextlib.suppress(ValueError, OverflowError):
        if isinstance(value, bool):
            if pa.types.is_boolean(kind):
                return pa.scalar(value)
        elif isinstance(value, str):
            if is_text(kind):
                return pa.scalar(value)
            if logical_type(kind) == "datetime":
                return pa.scalar(datetime.datetime.fromisoformat(value), pa.timestamp("us"))
            if pa.types.is_integer(kind):  # A document holds an id beyond 2^53 exactly only as text.
                return pa.scalar(int(value), pa.int64())
        elif is_numeric(kind) and not pa.types.is_boolean(kind):
            return pa.scalar(float(value), kind) if pa.types.is_floating(kind) else pa.scalar(value)
    raise ctx.invalid(
        "conditions", f'column "{field.name}" is {logical_type(kind)}: it cannot be compared with {value!r}'
    )
