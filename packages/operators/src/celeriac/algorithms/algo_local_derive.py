"""Computes columns from the other columns of their row."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.fitting import fit_or_apply
from ..sql.evaluation import evaluate, input_types
from ..sql.expression import parse
from ..tabular.columns import with_column
from ..transforms.derive import Derive


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Derive)


def fit(ctx: Context, table: pa.Table) -> Derive:
    """Only types are learnt, so every expression is checked before a row is computed."""
    if ctx.params["expressions"] is None:
        raise ctx.invalid("expressions", "is needed, unless a fitted transform is wired to input 1")
    shape, specs = table.slice(0, 0), []
    for given in ctx.params["expressions"]:
        expression = parse(given["expression"])
        inputs = input_types(expression, shape)
        shape = with_column(shape, given["name"], evaluate(expression, shape, inputs))
        specs.append(given | {"inputs": inputs})
    return Derive({"columns": specs})
