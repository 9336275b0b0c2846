"""Fills missing values."""

from __future__ import annotations

from functools import partial
from typing import Any

import pyarrow as pa

from ..context import Context
from ..preparing.column_reader import ColumnReader
from ..preparing.fitting import fit_or_apply, warn_of_rounding
from ..tabular.columns import require
from ..transforms import FillMissing
from ..transforms.fill_missing import Measure, known_tokens


def run(ctx: Context) -> None:
    nulls = {column["name"]: column["nulls"] for column in ctx.table(0).sidecar["columns"]}
    transform = fit_or_apply(ctx, fit, fits_by_column=True)
    if transform.kind == FillMissing.kind:  # A wired transform may be of any kind.
        warn_of_rounding(ctx, list_read_as_floats(transform.state, nulls), "fill")
    ctx.metric("missing_before", sum(nulls.values()))


def list_read_as_floats(state: dict[str, Any], nulls: dict[str, int]) -> list[str]:
    """The columns that are compared with numeric tokens, or filled with a statistic of their own cells."""
    has_tokens = bool(known_tokens(pa.float64(), state["tokens"]))
    return [
        spec["name"]
        for spec in state["columns"]
        if has_tokens or (nulls.get(spec["name"]) and spec["strategy"] not in ("drop", "constant"))
    ]


def fit(ctx: Context, table: pa.Table, measure: Measure | None = None) -> FillMissing:
    params = ctx.params
    if isinstance(table, ColumnReader):
        table, measure = table.schema.empty_table(), partial(table.measure_fills, params["match"], params["tokens"])
    return FillMissing.fit(
        table,
        plan(ctx, table),
        match=params["match"],
        tokens=params["tokens"],
        indicator=params["indicator"],
        measure=measure,
    )


def plan(ctx: Context, table: pa.Table) -> list[tuple[str, str, Any]]:
    """(column, strategy, constant) per column to fill, in table order for defaults."""
    params, own = ctx.params, ctx.params["strategies"] or {}
    excluded = set(params["exclude"] or [])
    require(table, [*excluded, *own])
    if overlap := sorted(excluded & own.keys()):
        raise ctx.invalid("strategies", f'"{overlap[0]}" is also excluded')
    if params["columns"] is not None:
        names = [*params["columns"], *(name for name in own if name not in params["columns"])]
    else:
        names = table.column_names
    out = []
    for name in names:
        if name in excluded:
            continue
        spec = own.get(name, {"strategy": params["strategy"], "fill_value": params["fill_value"]})
        spec = {"strategy": spec} if isinstance(spec, str) else spec
        constant = spec["fill_value"] if spec.get("fill_value") is not None else params["fill_value"]
        if spec["strategy"] == "constant" and constant is None:
            raise ctx.invalid(f"strategies.{name}", "constant needs fill_value")
        out.append((name, spec["strategy"], constant))
    return out
