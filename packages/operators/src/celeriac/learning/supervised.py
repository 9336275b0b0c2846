"""The course of a supervised trainer around its fit: labels, weights, measures, the model and its report."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import numpy as np

from ..context import Context
from ..errors import InvalidInput
from ..evaluation.regression_metrics import measure
from .training import TrainingSet, class_weights, label_facts, model_facts
from .watched_fit import watched_fit

MEASURED_ROWS = 20_000  # Scoring every training row can cost as much as the fit, and says no more.


class Fitted(NamedTuple):
    estimator: Any
    metrics: dict[str, float]
    charts: Sequence[dict[str, Any]] = ()
    facts: dict[str, Any] | None = None  # for the sidecar of the model


def train(
    ctx: Context,
    data: TrainingSet,
    fit: Callable[[Context, TrainingSet], Fitted],
    *,
    steps: int = 1,
    library: str = "scikit-learn",
    measures_itself: bool = True,
) -> None:
    """Writes the model (output 0) and its report (output 1). `fit` gets class weights as weights of rows."""
    labels = label_facts(ctx, data)
    weighted = data._replace(weights=_with_class_weights(ctx, data))
    ctx.progress(0, steps, f"fitting {len(data.x)} rows, {len(data.names)} features", at_once=True)
    with watched_fit(library) as watch:
        fitted = fit(ctx, weighted)
    metrics = fitted.metrics | watch.metrics()
    if measures_itself:
        metrics |= _training_measures(fitted.estimator, data)
    facts = model_facts(ctx, data, **labels, library=library, compat=[], metrics=metrics, summary={})
    uri = ctx.write_model(0, fitted.estimator, facts | (fitted.facts or {}))
    ctx.write_report(1, metrics, list(fitted.charts), model=uri)
    ctx.progress(steps, steps, "trained")


def arguments(ctx: Context, *names: str) -> dict[str, Any]:
    """The parameters that go to the library under their own names."""
    return {name: ctx.params[name] for name in names}


def _with_class_weights(ctx: Context, data: TrainingSet) -> np.ndarray | None:
    if ctx.params.get("class_weight") is None:
        return data.weights
    classes, codes, counts = np.unique(data.y, return_inverse=True, return_counts=True)
    given = class_weights(ctx, classes.tolist())
    if given == "balanced":
        of_classes = len(codes) / (len(classes) * counts)
    else:
        of_classes = np.array([given.get(label, 1) for label in classes.tolist()], dtype=np.float64)
    return of_classes[codes] if data.weights is None else of_classes[codes] * data.weights


def _training_measures(estimator: Any, data: TrainingSet) -> dict[str, float | None]:
    rows = np.arange(len(data.y)) if data.weights is None else np.flatnonzero(data.weights)
    if len(rows) > MEASURED_ROWS:
        rows = np.random.default_rng(0).choice(rows, MEASURED_ROWS, replace=False)
    sample = data.take(rows)
    answers = estimator.predict(sample.x) if data.task == "regression" else estimator.predict_proba(sample.x)
    if not np.isfinite(answers).all():
        raise InvalidInput("the model's answers are not finite: the features are constant or too large; check them")
    if data.task == "regression":
        measured = measure(sample.y, answers.astype(np.float64), sample.weights)
        return {f"train_{name}": measured[name] for name in ("r2", "mae", "rmse")}
    hits = estimator.classes_[answers.argmax(axis=1)] == sample.y
    return {"train_accuracy": float(np.average(hits, weights=sample.weights))}
