"""Evaluates a clustering."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.partial_reads import READ_ROWS, read_features, row_batches
from ..context import Context
from ..errors import InvalidInput
from ..evaluation.cluster_metrics import agreement, charts, cross_table, measure, measure_with_noise
from ..serving.model_preparation import Preparation
from ..tabular.columns import labels, logical_type, numeric_names, require
from ..tabular.features import plain_feature


def run(ctx: Context) -> None:
    params, source = ctx.params, ctx.table(0)
    shape = source.schema.empty_table()
    if source.rows == 0:
        raise InvalidInput("the table has no rows to evaluate")
    model = wired_model(ctx)
    names = features(ctx, shape, model)
    _, x = read_features(source, names, plain_feature)
    clusters = read_clusters(ctx, shape, model)
    centres = usable_centres(model, names, clusters)
    sample, seed = params["silhouette_sample"], params["random_state"] or 0
    noise = (model or source).sidecar.get("noise_cluster")
    if noise is None:
        metrics = measure(x, clusters, centres=centres, sample=sample, seed=seed)
    else:
        metrics = measure_with_noise(x, clusters, noise, sample=sample, seed=seed)
    shown = charts(x, clusters, names)
    if params["label_col"] is not None:
        require(shape, [params["label_col"]], "label column")
        truth = labels(source.read([params["label_col"]]), params["label_col"])
        metrics |= agreement(truth, clusters)
        shown.append(cross_table(truth, clusters, params["label_col"]))
    ctx.write_report(0, metrics, shown, rows=source.rows, evaluated=source.uri)


def wired_model(ctx: Context) -> ModelArtifact | None:
    model = ctx.model(1) if ctx.has_input(1) else None
    if model is not None and not model.is_clustering:
        raise InvalidInput("input 1 (model) is not a cluster model")
    has_features = model is not None and set(model.features).issubset(ctx.table(0).schema.names)
    if model is not None and has_features and Preparation(ctx, model).features.steps:
        ctx.warn(
            "preparation_differs",
            "these rows have not been through the model's preparation, so distances are measured in other units. "
            "Wire them through predict first",
        )
    return model


def features(ctx: Context, table: pa.Table, model: ModelArtifact | None) -> list[str]:
    """The columns that span the distances."""
    if ctx.params["x_cols"] is not None:
        return ctx.params["x_cols"]
    if model is not None:
        return model.features
    clustered_by = ctx.table(0).sidecar.get("clustered_by")
    names = clustered_by or numeric_names(table, without=(ctx.params["cluster_col"], ctx.params["label_col"]))
    if not names:
        raise InvalidInput("the table has no numeric columns to measure distances in")
    return names


def read_clusters(ctx: Context, shape: pa.Table, model: ModelArtifact | None) -> np.ndarray:
    """The cluster of each row: from the column, else from the model."""
    source, name = ctx.table(0), ctx.params["cluster_col"]
    if name not in shape.column_names and model is not None:
        require(shape, model.features, "feature")
        batches = row_batches(source, model.features, READ_ROWS)
        return np.concatenate([model.score(model.matrix(batch)).labels for batch in batches])
    require(shape, [name], "cluster column")
    return assigned(ctx, source.read([name]))


def assigned(ctx: Context, table: pa.Table) -> np.ndarray:
    """The cluster column. Raises InvalidInput unless it has an integer in every row."""
    name = ctx.params["cluster_col"]
    require(table, [name], "cluster column")
    column = table.column(name)
    if column.null_count or not pa.types.is_integer(column.type):
        kind = f"has {column.null_count} missing values" if column.null_count else f"is {logical_type(column.type)}"
        raise InvalidInput(f'cluster column "{name}" {kind}; clusters are integers', column=name)
    return np.asarray(column.to_numpy(), dtype=np.int64)


def usable_centres(model: ModelArtifact | None, names: list[str], clusters: np.ndarray) -> np.ndarray | None:
    """The centres of the model, where they are centres of these columns and clusters; else the means are used."""
    if model is None or names != model.features or not hasattr(model.estimator, "cluster_centers_"):
        return None
    centres = np.asarray(model.estimator.cluster_centers_, dtype=np.float64)
    return centres if clusters.min() >= 0 and clusters.max() < len(centres) else None
