"""Splits a text column at a separator into new columns."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.expressions import fit_expressions, quote_column, trim_expression
from ..preparing.fitting import fit_or_apply
from ..tabular.columns import refuse
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    names, text = ctx.params["into"], quote_column(table, ctx.params["column"], needs_text=True)
    refuse(table, names, "into")
    if ctx.params["separator"] == " ":
        text, separator, part = trim_expression(text), r"[\s\pZ]+", r"[^\s\pZ]+"
    else:
        separator, part = "".join(rf"\x{{{ord(each):x}}}" for each in ctx.params["separator"]), ".*?"
    expressions = []
    for index, name in enumerate(names):
        wanted = "(.*)" if name == names[-1] else f"({part})(?:{separator}|$)"
        pattern = f"(?s)^(?:{part}{separator}){{{index}}}{wanted}"
        expressions.append((name, trim_expression(f"regexp_extract({text}, '{pattern}', 1)")))
    return fit_expressions(table, expressions)
