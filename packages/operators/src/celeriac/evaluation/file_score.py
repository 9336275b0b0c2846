"""Measures the answers of a batch prediction, if its file has the column that the model predicts."""

from __future__ import annotations

import pandas as pd
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..context.optional_checks import skip_on_error
from ..tabular.columns import FALSE, TRUE, label_text
from . import regression_metrics
from .live_error import measure_classes, spell_classes


@skip_on_error("the score")
def report_score(ctx: Context, model: ModelArtifact, scored: pa.Table) -> None:
    """The last column has the labels. Rows are left out if theirs is blank, or no value that the model predicts."""
    rows = scored.rename_columns([*scored.column_names[:-1], "label"]).to_pandas().dropna(subset="label")
    if model.is_regression:
        truth = pd.to_numeric(rows["label"], errors="coerce").astype(float)
        rows = rows.assign(label=truth)[truth.abs() < float("inf")]
    else:
        names = [label_text(each) for each in model.classes]
        if isinstance(model.classes[0], bool):
            words = dict.fromkeys(TRUE, "true") | dict.fromkeys(FALSE, "false")
            rows["label"] = rows["label"].astype(str).str.strip().str.lower().map(words).fillna("")
        rows = rows.assign(label=spell_classes(rows["label"], names))
        rows = rows[rows["label"].isin(names)]
    ctx.metric("labelled_rows", len(rows))
    if rows.empty:
        return
    truth, answers = rows["label"].to_numpy(), rows[ctx.params["result_col"]]
    if model.is_regression:
        metrics = regression_metrics.measure(truth, answers.to_numpy(), None)
    else:
        shares = {name: rows[key].to_numpy() for name in names if (key := f"{ctx.params['score_col']}_{name}") in rows}
        metrics = measure_classes(truth, spell_classes(answers, names), shares).metrics
    for name in ("auc", "accuracy", "rmse", "mae", "r2"):
        if (value := metrics.get(name)) is not None:
            ctx.metric(name, value)
