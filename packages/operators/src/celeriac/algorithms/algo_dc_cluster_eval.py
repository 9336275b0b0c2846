"""Evaluates a clustering on Spark."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..evaluation.cluster_metrics import cross_table
from ..spark.arrow import to_arrow
from ..spark.columns import column, shape
from ..spark.lazy import F
from ..spark.ml.checked_columns import distinct_labels, number, number_ranges
from ..spark.ml.cluster_report import cluster_report
from ..spark.ml.cluster_scores import agreement
from ..spark.ml.evaluated_rows import read_evaluated, write_report
from ..spark.ml.scoring import answers
from ..tabular.columns import labels
from . import algo_local_cluster_eval as local

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame


def run(ctx: Context) -> None:
    params, frame, model = ctx.params, read_evaluated(ctx), local.wired_model(ctx)
    model = model and model.portable()
    names = local.features(ctx, shape(frame), model)
    number_ranges(frame, names)
    cluster = assigned(ctx, frame, model).cast("long").alias("cluster")
    centres = np.asarray(model.estimator.cluster_centers_) if model and names == model.features else None
    rows = frame.select(F.array(*map(number, names)).alias("x"), cluster)
    metrics, charts, _ = cluster_report(rows, names, centres, params["silhouette_sample"], params["random_state"] or 0)
    if (name := params["label_col"]) is not None:
        distinct_labels(frame, name)
        pairs = to_arrow(frame.select(column(name).alias("label"), cluster).groupBy("label", "cluster").count())
        charts.append(cross_table(labels(pairs, "label"), pairs["cluster"].to_numpy(), name, pairs["count"].to_numpy()))
        metrics |= agreement(charts[-1]["values"])
    write_report(ctx, metrics, charts)


def assigned(ctx: Context, frame: DataFrame, model: ModelArtifact | None) -> Column:
    """The cluster of each row: from the column, else from the model."""
    name = ctx.params["cluster_col"]
    if name not in frame.columns and model is not None:
        number_ranges(frame, model.features)
        return answers(model.estimator, [number(feature) for feature in model.features], 0)["answer"]
    local.assigned(ctx, shape(frame))
    number_ranges(frame, [name], "cluster column")
    return column(name)
