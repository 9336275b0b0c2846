"""Removes the spaces around text, and can change its case."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.expressions import fit_expressions, quote_column, trim_expression
from ..preparing.fitting import fit_or_apply
from ..tabular.columns import is_text
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    names = ctx.params["columns"] or [field.name for field in table.schema if is_text(field.type)]
    if not names:
        raise ctx.invalid("columns", "the table has no text columns to trim")
    function = "" if ctx.params["case"] == "keep" else ctx.params["case"]
    trimmed = {name: trim_expression(quote_column(table, name, needs_text=True)) for name in names}
    return fit_expressions(table, [(name, f"{function}({text})") for name, text in trimmed.items()])
