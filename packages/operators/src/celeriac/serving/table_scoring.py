"""Scores the rows of a table, and adds the model's answers as columns. The local and the Spark operator share it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact, Scores
from ..context import Context
from ..errors import InvalidInput
from ..tabular.columns import label_text, with_column, with_columns

CLUSTER_COLUMN = "cluster"
POINTS_COLUMN = "predict_points"


def with_answers(
    ctx: Context, model: ModelArtifact, kept: pa.Table, labels: np.ndarray, probabilities: np.ndarray | None
) -> tuple[pa.Table, dict[str, Any]]:
    """The kept columns with the model's answers, and the facts of the sidecar."""
    out = with_columns(kept, model.result_columns(ctx.params["result_col"], labels))
    facts: dict[str, Any] = {"prediction_column": ctx.params["result_col"], "model": model.uri}
    facts |= {"task": model.sidecar["task"], "classes": model.sidecar.get("classes")}
    if model.is_clustering:
        out = with_column(out, CLUSTER_COLUMN, pa.array(labels))
        facts |= {"cluster_column": CLUSTER_COLUMN, "clustered_by": model.features}
        facts["noise_cluster"] = model.sidecar.get("noise_cluster")
    elif probabilities is not None:
        out = add_probabilities(ctx, model, out, probabilities)
        facts |= {"score_column": ctx.params["score_col"], "positive": model.positive}
        threshold = model.sidecar.get("threshold") if ctx.params["threshold"] is None else ctx.params["threshold"]
        facts |= {} if threshold is None else {"threshold": threshold}
    return out, facts


def score(
    ctx: Context,
    model: ModelArtifact,
    batches: Iterable[pa.Table],
    on_scored: Callable[[Any, Scores, int], None] | None = None,
) -> tuple[np.ndarray, np.ndarray | None]:
    """Labels and probabilities of all rows, computed in batches. `on_scored` also gets the count of earlier rows."""
    threshold = ctx.params["threshold"]
    if threshold is not None and (problem := model.find_threshold_problem()):
        raise ctx.invalid("threshold", problem)
    parts, done = [], 0
    for batch in batches:
        x = model.matrix(batch)
        parts.append(model.score(x, threshold))
        if on_scored:
            on_scored(x, parts[-1], done)
        done += batch.num_rows
        ctx.progress(done, ctx.table(0).rows, "scoring")
    if not parts:
        return no_rows(model)
    labels = np.concatenate([part.labels for part in parts])
    if parts[0].probabilities is None:
        return labels, None
    return labels, np.concatenate([part.probabilities for part in parts])


def no_rows(model: ModelArtifact) -> tuple[np.ndarray, np.ndarray | None]:
    """Labels and probabilities of a table without rows."""
    if "imported" in model.sidecar:
        return model.no_scores()
    if model.is_clustering:
        return np.empty(0, dtype=np.int64), None
    if model.is_regression:
        return np.empty(0, dtype=np.float64), None
    classes = model.estimator.classes_
    return np.empty(0, dtype=classes.dtype), np.empty((0, len(classes)))


def add_probabilities(ctx: Context, model: ModelArtifact, table: pa.Table, probabilities: np.ndarray) -> pa.Table:
    """Adds the score (of the positive label; without one, of the predicted label) and a column per label."""
    name, positive = ctx.params["score_col"], model.positive_index
    scores = probabilities[:, positive] if positive is not None else probabilities.max(axis=1, initial=0.0)
    table = with_column(table, name, pa.array(scores))
    if model.has_points:
        table = with_column(table, POINTS_COLUMN, pa.array(model.points(probabilities)))
    if ctx.params["class_probabilities"]:
        for index, label in enumerate(model.classes):
            column = f"{name}_{label_text(label)}"
            if column == ctx.params["result_col"]:
                raise InvalidInput(f'the column "{column}" would be written twice; choose another result_col')
            table = with_column(table, column, pa.array(probabilities[:, index]))
    return table
