"""Cuts columns into bins, and weighs the evidence of each bin for a label of two values."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..context import Context
from ..errors import did_you_mean
from ..learning.training import choose_positive, match_label, require_two_classes
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns, label_column, suffix_of, with_progress
from ..tabular.columns import is_numeric, is_text, labels
from ..transforms.binning import Binning


def run(ctx: Context) -> None:
    specs = sorted(fit_or_apply(ctx, fit, Binning).state["columns"], key=lambda spec: -spec["iv"])
    rows = [[s["name"], b["label"], b["rows"], b["positives"], b["woe"]] for s in specs for b in s["bins"]]
    charts = [
        reports.bar("iv", "Information value", "column", "IV", [(spec["name"], spec["iv"]) for spec in specs]),
        reports.table("bins", "Bins of the training rows", ["column", "bin", "rows", "positives", "woe"], rows),
    ]
    ctx.write_report(2, {"max_iv": specs[0]["iv"]}, charts)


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
