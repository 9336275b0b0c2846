"""How much worse a model does when the values of one feature are shuffled."""

from __future__ import annotations

import itertools
import math
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..artifacts.models import ModelArtifact
from ..artifacts.partial_reads import column_groups
from ..context import Context
from ..errors import InvalidInput
from ..learning.importances import BARS
from ..serving.model_preparation import Preparation
from ..tabular.columns import with_columns
from ..validation.measures import Truth, chosen_metric, measured, merit, read_truth


def run(ctx: Context) -> None:
    source, model = ctx.table(0), ctx.model(1)
    if "imported" in model.sidecar and not (model.is_regression or model.has_probabilities):
        raise InvalidInput("permutation importance needs a regression, or a classifier with predict_proba")
    if source.uri == model.sidecar.get("fitted_on"):
        print("warning: these are the training rows, on which a feature that the model has memorised looks important")
    target, weight = ctx.params["y_col"] or model.sidecar.get("target"), ctx.params["weight_col"]
    table = prepared_rows(ctx, model, target, weight)
    truth, x = read_truth(model, table, target, weight), model.matrix(table)
    baseline = measured(model, x, truth)
    metric = chosen_metric(ctx, model.sidecar["task"], baseline)
    losses = shuffled_losses(ctx, model, x, truth, metric)
    order = np.argsort(-losses.mean(axis=1), kind="stable")
    rows = [[model.features[index], losses[index].mean(), losses[index].std()] for index in order]
    bars = [(name, mean) for name, mean, _ in rows[:BARS] if math.isfinite(mean)]
    charts = [
        reports.bar("importances", "Permutation importance", "feature", f"worsening of {metric}", bars),
        reports.table("features", "All features", ["feature", "importance", "std"], rows),
    ]
    ctx.write_report(0, {metric: baseline[metric]}, charts, rows=len(x), model=model.uri, evaluated=source.uri)


def prepared_rows(ctx: Context, model: ModelArtifact, target: str | None, weight: str | None) -> pa.Table:
    """A sample of the features, the label and the weights, as the model saw them in training."""
    preparation = Preparation(ctx, model)
    features, truth = (
        preparation.features,
        preparation.plan([*dict.fromkeys(filter(None, [target, weight]))], is_label=True),
    )
    drawn = drawn_rows(ctx, list(dict.fromkeys([*features.inputs, *truth.inputs])))
    table, kept = features.apply(drawn)
    known, _ = truth.apply(drawn if kept is None else drawn.take(kept))
    return with_columns(table, {name: known.column(name) for name in truth.outputs})


def drawn_rows(ctx: Context, names: list[str]) -> pa.Table:
    source, random = ctx.table(0), np.random.default_rng(ctx.params["random_state"])
    rows = np.sort(random.choice(source.rows, min(source.rows, ctx.params["max_rows"]), replace=False))
    return pa.table([column for group in column_groups(source, names) for column in group.take(rows).columns], names)


def shuffled_losses(ctx: Context, model: ModelArtifact, x: np.ndarray, truth: Truth, metric: str) -> np.ndarray:
    """By how much the metric gets worse, of shape (features, repeats)."""
    from sklearn.dummy import DummyRegressor
    from sklearn.inspection import permutation_importance

    repeats, seed, done = ctx.params["n_repeats"], ctx.params["random_state"], itertools.count()

    def score(_estimator: Any, shuffled: np.ndarray, _y: Any) -> float:
        if model.is_object:
            shuffled = pa.table([column.take(shuffled[:, at]) for at, column in enumerate(x.columns)], model.features)
        value = measured(model, shuffled, truth).get(metric, math.nan)
        ctx.progress(next(done), x.shape[1] * repeats, "shuffling")
        return merit(metric, value)

    # An object takes a table of any types, so the numbers of its rows are shuffled instead.
    cells = np.indices(x.shape)[0] if model.is_object else x
    # scikit-learn insists on an estimator of its own kind, but only hands it to `score`.
    found = permutation_importance(DummyRegressor(), cells, None, scoring=score, n_repeats=repeats, random_state=seed)
    return found.importances
