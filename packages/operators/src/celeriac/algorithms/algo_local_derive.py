"""Computes columns from the other columns of their row."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.expressions import fit_expressions
from ..preparing.fitting import fit_or_apply
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    if ctx.params["expressions"] is None:
        raise ctx.invalid("expressions", "is needed, unless a fitted transform is wired to input 1")
    return fit_expressions(table, [(each["name"], each["expression"]) for each in ctx.params["expressions"]])
