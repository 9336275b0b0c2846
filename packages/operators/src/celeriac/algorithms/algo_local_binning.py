"""Cuts columns into bins. With a label of two values, it weighs the evidence of each bin."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..context import Context
from ..errors import did_you_mean
from ..learning.training import choose_positive, match_label, require_two_classes
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns, label_column, suffix_of, with_progress
from ..tabular.columns import is_numeric, is_text, labels, require
from ..transforms.binning import Bands, Binning


def run(ctx: Context) -> None:
    binning = fit_or_apply(ctx, cut if ctx.params["y_col"] is None else fit, Binning)
    if isinstance(binning, Bands):
        rows = [[s["name"], b["label"], b["rows"]] for s in binning.state["columns"] for b in s["bins"]]
        ctx.write_report(2, {}, [reports.table("bins", "Rows in each band", ["column", "bin", "rows"], rows)])
        return
    specs = sorted(binning.state["columns"], key=lambda spec: -spec["iv"])
    rows = [[s["name"], b["label"], b["rows"], b["positives"], b["woe"]] for s in specs for b in s["bins"]]
    charts = [
        reports.bar("iv", "Information value", "column", "IV", [(spec["name"], spec["iv"]) for spec in specs]),
        reports.table("bins", "Bins of the training rows", ["column", "bin", "rows", "positives", "woe"], rows),
    ]
    ctx.write_report(2, {"max_iv": specs[0]["iv"]}, charts)


def cut(ctx: Context, table: pa.Table) -> Binning:
    edges = ctx.params["edges"]
    if not edges:
        raise ctx.invalid("edges", "is needed, unless a fitted transform is wired to input 1 or a label is chosen")
    require(table, edges)
    for name in ctx.params["columns"] or []:
        if name not in edges:
            raise ctx.invalid("edges", f'has none for "{name}"; add them, or choose a label column')
    output = "index" if ctx.params["output"] == "index" else "name"
    return Bands.cut(table, edges, output=output, suffix=suffix_of(ctx))


def fit(ctx: Context, table: pa.Table) -> Binning:
    y, wanted = labels(table, label_column(ctx, table)), ctx.params["pre_value"]
    classes = np.unique(y).tolist()
    require_two_classes(ctx, classes)
    positive = choose_positive(ctx, classes, y) if wanted is None else match_label(classes, wanted, "pre_value", ctx)
    names = chosen_columns(ctx, table, lambda kind: is_numeric(kind) or is_text(kind), "numeric or text")
    for name in ctx.params["edges"] or {}:
        if name not in names:
            raise ctx.invalid("edges", f'"{name}" is not among the columns to bin{did_you_mean(name, names)}')
    options = {key: ctx.params[key] for key in ("method", "bins", "min_share", "smoothing", "edges", "output")}
    return Binning.fit(table, with_progress(ctx, names), y == positive, suffix=suffix_of(ctx), **options)
