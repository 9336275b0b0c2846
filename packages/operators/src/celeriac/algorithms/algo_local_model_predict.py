"""Scores a table with a model."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.columns import require, with_column
from ..artifacts.models import ModelArtifact, label_array
from ..context import Context
from ..errors import InvalidInput, did_you_mean
from ..partial_reads import row_batches
from ..training import label_text

CLUSTER_COLUMN = "cluster"
POINTS_COLUMN = "predict_points"


def run(ctx: Context) -> None:
    out, facts = scored_table(ctx)
    pa.default_memory_pool().release_unused()
    ctx.write_table(0, out, facts=facts)
    ctx.metric("rows", out.num_rows)


def scored_table(ctx: Context) -> tuple[pa.Table, dict[str, Any]]:
    """The features are read in batches. The output is held whole, because its statistics need whole columns."""
    source, model = ctx.table(0), ctx.model(1)
    kept = kept_columns(ctx, model, source.schema.empty_table())
    try:
        labels, probabilities = score(ctx, model, row_batches(source, model.features, ctx.params["batch_rows"]))
    except InvalidInput:
        # The error counts rows within its batch. The whole table raises it with the numbers that users can look up.
        model.matrix(source.read(model.features))
        raise
    pa.default_memory_pool().release_unused()
    return with_answers(ctx, model, source.read(kept), labels, probabilities)


def scored_shape(ctx: Context, model: ModelArtifact, shape: pa.Table) -> tuple[pa.Table, dict[str, Any]]:
    """What `scored_table` makes of a table without rows."""
    return with_answers(ctx, model, shape.select(kept_columns(ctx, model, shape)), *score(ctx, model, []))


def kept_columns(ctx: Context, model: ModelArtifact, shape: pa.Table) -> list[str]:
    """The columns that are passed on. Raises unless the model and the parameters fit a table of this shape."""
    check_features(ctx, model)
    warn_of_skew(ctx.table(0).transforms, model.sidecar.get("transforms") or [])
    require(shape, model.features, "feature")
    kept = shape.column_names if ctx.params["keep_cols"] is None else ctx.params["keep_cols"]
    require(shape, kept)
    return kept


def with_answers(
    ctx: Context, model: ModelArtifact, kept: pa.Table, labels: np.ndarray, probabilities: np.ndarray | None
) -> tuple[pa.Table, dict[str, Any]]:
    """The kept columns with the model's answers, and the facts of the sidecar."""
    out = with_column(kept, ctx.params["result_col"], label_array(labels))
    facts: dict[str, Any] = {"prediction_column": ctx.params["result_col"], "model": model.uri}
    facts |= {"task": model.sidecar["task"], "classes": model.sidecar.get("classes")}
    if model.is_clustering:
        out = with_column(out, CLUSTER_COLUMN, pa.array(labels))
        facts |= {"cluster_column": CLUSTER_COLUMN, "clustered_by": model.features}
        facts["noise_cluster"] = model.sidecar.get("noise_cluster")
    elif probabilities is not None:
        out = add_probabilities(ctx, model, out, probabilities)
        facts |= {"score_column": ctx.params["score_col"], "positive": model.positive}
    return out, facts


def warn_of_skew(table_chain: list[str], model_chain: list[str]) -> None:
    """Scoring rows that were prepared otherwise than the training rows is legal, and nearly always a mistake."""
    missing = [uri for uri in model_chain if uri not in table_chain]
    if missing:
        print(f"warning: the model was trained after transforms that this table did not go through: {missing}")


def check_features(ctx: Context, model: ModelArtifact) -> None:
    given = ctx.params["x_cols"]
    missing = [name for name in model.features if name not in given] if given is not None else []
    if missing:
        listed = ", ".join(f'"{name}"{did_you_mean(name, given)}' for name in missing)
        raise ctx.invalid("x_cols", f"lacks features of the model: {listed}")


def score(ctx: Context, model: ModelArtifact, batches: Iterable[pa.Table]) -> tuple[np.ndarray, np.ndarray | None]:
    """Labels and probabilities of all rows, computed in batches."""
    threshold = ctx.params["threshold"]
    if threshold is not None and len(model.classes) != 2:
        raise ctx.invalid("threshold", "needs a model with two classes")
    parts, done = [], 0
    for batch in batches:
        parts.append(model.score(model.matrix(batch), threshold))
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
