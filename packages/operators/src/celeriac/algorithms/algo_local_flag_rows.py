"""Adds a column that says whether a row meets a condition, such as delay > 15."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.expressions import cast_to_text, fit_expressions, quote_column, quote_operand, quote_value
from ..preparing.fitting import fit_or_apply
from ..tabular.columns import refuse
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    name, op = ctx.params["name"], ctx.params["op"]
    is_text_test = op in ("contains", "starts_with", "ends_with")
    column = quote_column(table, ctx.params["column"], needs_text=is_text_test)
    refuse(table, [name], "name")
    value = quote_operand(ctx, "value", table.field(ctx.params["column"]), ctx.params["value"])
    test = f"{op}({column}, {value})" if is_text_test else f"{column} {op} {value}"
    outcomes = [ctx.params["if_true"], ctx.params["if_false"]]
    quoted = [quote_value(each) for each in outcomes]
    met, other = cast_to_text(quoted) if any(isinstance(each, str) for each in outcomes) else quoted
    return fit_expressions(table, [(name, f"CASE WHEN {test} THEN {met} WHEN {column} IS NOT NULL THEN {other} END")])
