"""Keeps the rows that meet conditions or an expression."""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Iterable
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..preparing.fitting import warn_of_rounding
from ..runtime.compat import parse_datetime, zip
from ..sql.evaluation import evaluate, input_types
from ..sql.expression import parse
from ..table_output import is_large, write_masked
from ..tabular.columns import decoded, is_numeric, is_text, logical_type, require

COMPARISONS = {
    "=": pc.equal,
    "!=": pc.not_equal,
    "<": pc.less,
    "<=": pc.less_equal,
    ">": pc.greater,
    ">=": pc.greater_equal,
}
NEGATIONS = ("!=", "not_in")
TEXT_TESTS = {"contains": pc.match_substring, "starts_with": pc.starts_with, "ends_with": pc.ends_with}


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "filtering")
    source = ctx.table(0)
    chunks, keeps_missing = [], bool(ctx.params["keep_missing"])
    is_negated = any(each["op"] in NEGATIONS for each in ctx.params["conditions"] or [])
    if keeps_missing and ctx.params["expression"] is not None and not is_negated:
        raise ctx.invalid("keep_missing", "applies only to conditions; in an expression, add OR column IS NULL")
    for batch in read_deciding(ctx):
        chunks += choose_rows(ctx, batch, keeps_missing).chunks
    keep = pa.chunked_array(chunks, pa.bool_()).fill_null(False).combine_chunks()
    warn_of_rounding(ctx, list_compared_as_floats(ctx), "compare")
    ctx.progress(1, 2, "writing", at_once=True)
    write_masked(ctx, 0, pa.chunked_array([keep]))
    ctx.metric("rows", keep.true_count)
    ctx.progress(2, 2, "written")
    ctx.metric("rows_dropped", source.rows - keep.true_count)
    ctx.metric("dropped_for_missing", sum(chunk.null_count for chunk in chunks))


def list_compared_as_floats(ctx: Context) -> list[str]:
    names = [] if ctx.params["expression"] is None else list(parse(ctx.params["expression"]).columns)
    for each in ctx.params["conditions"] or []:
        values = each["value"] if each["op"] in ("in", "not_in") else [each.get("value")]
        if any(isinstance(value, float) for value in values):
            names.append(each["column"])
    return names


def read_deciding(ctx: Context) -> Iterable[pa.Table]:
    """The table in one piece, or of a large one batches of the columns that the conditions name."""
    source, names = ctx.table(0), [each["column"] for each in ctx.params["conditions"] or []]
    shape = source.schema.empty_table()
    require(shape, names)
    if not is_large(source):
        return [source.read()]
    if ctx.params["expression"] is not None:
        names += input_types(parse(ctx.params["expression"]), shape)
    return source.batches(list(dict.fromkeys(names)) or shape.column_names[:1])


def choose_rows(ctx: Context, table: pa.Table, keeps_missing: bool) -> pa.ChunkedArray:
    conditions = ctx.params["conditions"] or []
    met = [is_met(ctx, table, each["column"], each["op"], each.get("value")) for each in conditions]
    if keeps_missing:
        met = [m.fill_null(True) if each["op"] in NEGATIONS else m for m, each in zip(met, conditions, strict=True)]
    if ctx.params["expression"] is not None:
        met.append(is_true(ctx, table))
    return functools.reduce(pc.and_kleene if ctx.params["match"] == "all" else pc.or_kleene, met)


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
        # As with every other condition, null marks the rows that are dropped for a missing value.
        return column.is_null() if op == "missing" else pc.true_unless_null(column)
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
                return pa.scalar(parse_datetime(value), pa.timestamp("us"))
            if pa.types.is_integer(kind):  # A document holds an id beyond 2^53 exactly only as text.
                return pa.scalar(int(value), pa.int64())
        elif is_numeric(kind) and not pa.types.is_boolean(kind):
            return pa.scalar(float(value), kind) if pa.types.is_floating(kind) else pa.scalar(value)
    raise ctx.invalid(
        "conditions", f'column "{field.name}" is {logical_type(kind)}: it cannot be compared with {value!r}'
    )
