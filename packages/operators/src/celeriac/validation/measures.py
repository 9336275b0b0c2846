"""The metrics by which models are compared. They are those of the evaluating operators, under the same names."""

from __future__ import annotations

import math
from collections.abc import Collection
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..context.optional_checks import skip_on_error
from ..errors import InvalidInput
from ..evaluation import baseline, binary_metrics, cluster_metrics, multiclass_metrics, regression_metrics
from ..learning.training import row_weights, target_values
from ..tabular.columns import label_text, labels, require

SCORES = ("auc", "ks", "ap", "accuracy", "precision", "recall", "f1", "weighted_f1", "kappa", "r2")
CLUSTER_SCORES = ("silhouette", "calinski_harabasz", "ari", "nmi")
LOSSES = ("log_loss", "brier", "rmse", "mae", "median_ae", "mape", "davies_bouldin")
METRICS = (*SCORES, *CLUSTER_SCORES, *LOSSES)
USUAL_METRIC = {
    "binary_classification": "auc",
    "multiclass_classification": "accuracy",
    "regression": "r2",
    "clustering": "silhouette",
}
SILHOUETTE_ROWS = 5_000


class Truth(NamedTuple):
    values: np.ndarray | None  # For a classifier these are indexes of its classes; labels unknown to it follow those.
    weights: np.ndarray | None


def read_truth(model: ModelArtifact, table: pa.Table, target: str | None, weight: str | None) -> Truth:
    if table.num_rows == 0:
        raise InvalidInput("there are no rows to measure on")
    weights = row_weights(table, weight)
    if model.is_clustering:
        return Truth(None if target is None else labels(table, target), weights)
    if target is None:
        raise InvalidInput("the model learns without labels, but is measured against them; name their column in y_col")
    require(table, [target], "label column")
    if model.is_regression:
        return Truth(target_values(table, target), weights)
    found, codes = np.unique(labels(table, target), return_inverse=True)
    known = [_spelling(label) for label in model.classes]
    places = {label: index for index, label in enumerate(known)}
    indexes = np.array([places.setdefault(_spelling(label), len(places)) for label in found.tolist()])
    if indexes.min() >= len(known) or (model.sidecar.get("target") is None and len(places) > len(known)):
        raise InvalidInput(f'label column "{target}" must have the labels of the model: {", ".join(known[:10])}')
    return Truth(indexes[codes], weights)


def _spelling(label: Any) -> str:
    return label_text(int(label) if isinstance(label, bool) else label)


def measured(model: ModelArtifact, x: np.ndarray, truth: Truth) -> dict[str, float]:
    """Those of METRICS that exist for this model on these rows."""
    return _keep_defined(_all_measures(model, x, truth))


def measure_with_baseline(
    model: ModelArtifact, x: np.ndarray, truth: Truth
) -> tuple[dict[str, float], baseline.Comparison | None]:
    """As `measured`, with the comparison with the baseline. Clusters have none."""
    found, comparison = _all_measures(model, x, truth), None
    with skip_on_error("the baseline"):
        if model.is_regression:
            comparison = baseline.compare_regression(found | baseline.measure_mean(truth.values, truth.weights))
        elif "cells" in found:
            names = [*map(label_text, model.classes), *[multiclass_metrics.OTHERS] * len(found["cells"])]
            comparison = baseline.compare_classes(found, found["cells"], names)
        elif not model.is_clustering:
            others = [label_text(label) for label in model.classes if label != model.positive]
            comparison = baseline.compare_binary(
                found, others[0] if len(others) == 1 else None, label_text(model.positive)
            )
    return _keep_defined(found), comparison


def _keep_defined(found: dict[str, Any]) -> dict[str, float]:
    return {name: found[name] for name in METRICS if found.get(name) is not None and math.isfinite(found[name])}


def _all_measures(model: ModelArtifact, x: np.ndarray, truth: Truth) -> dict[str, Any]:
    answers, probabilities = model.score(x)
    if model.is_regression:
        return regression_metrics.measure(truth.values, answers, truth.weights)
    if model.is_clustering:
        # Noise counts as a cluster here. Otherwise a search would be won by calling nearly everything noise.
        found = cluster_metrics.measure(x, answers, centres=None, sample=SILHOUETTE_ROWS, seed=0)
        return found if truth.values is None else found | cluster_metrics.agreement(truth.values, answers)
    if (positive := model.positive_index) is not None:
        scores, predicted = probabilities[:, positive], answers == model.positive
        return binary_metrics.measure(truth.values == positive, scores, predicted, truth.weights)
    classes = max(len(model.classes), int(truth.values.max()) + 1)
    cells = multiclass_metrics.confusion(truth.values, probabilities.argmax(axis=1), truth.weights, classes)
    padded = np.pad(probabilities, ((0, 0), (0, classes - len(model.classes))))
    return multiclass_metrics.measure(cells, truth.values, padded, truth.weights) | {"cells": cells}


def chosen_metric(ctx: Context, task: str, available: Collection[str]) -> str:
    """The parameter metric, or the usual one of the task. Raises InvalidParams unless it is available."""
    metric = ctx.params["metric"] or USUAL_METRIC[task]
    if metric not in available:
        others = ", ".join(name for name in METRICS if name in available) or "none"
        raise ctx.invalid(
            "metric", f"{metric} is not defined for this {task.replace('_', ' ')} on these rows; defined: {others}"
        )
    return metric


def merit(metric: str, value: float) -> float:
    """The value with the sign that makes greater better."""
    return -value if metric in LOSSES else value
