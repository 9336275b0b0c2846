"""Evaluates a binary classifier from a scored table, on Spark."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..evaluation.baseline import compare_binary, judge
from ..spark.columns import column, shape
from ..spark.lazy import F
from ..spark.ml.binary_report import binary_report
from ..spark.ml.checked_columns import distinct_labels, number, require_scores
from ..spark.ml.evaluated_rows import WHOLE, group_charts, keyed_rows, read_evaluated, write_report
from ..tabular.columns import label_text
from .algo_local_model_2c_eval import (
    GROUP_MEASURES,
    name_sides,
    positive_label,
    score_column,
    threshold_fact,
    used_threshold,
)

if TYPE_CHECKING:
    from pyspark.sql import Column


def run(ctx: Context) -> None:
    frame = read_evaluated(ctx)
    params, source = ctx.params, ctx.table(0)
    labels = distinct_labels(frame, params["y_col"], source=source)
    positive = positive_label(ctx, np.array(labels, dtype=object), source.sidecar)
    scores = params["score_col"] or score_column(shape(frame), source.sidecar, positive)
    has_scores = scores is not None
    if has_scores:
        require_scores(frame, [scores], source=source)
    score = number(scores) if has_scores else F.lit(0.0)
    threshold = used_threshold(ctx, shape(frame), has_scores=has_scores)
    if threshold is None:
        predictions = distinct_labels(frame, params["pre_col"], "prediction column", source=source)
        predicted = is_positive(params["pre_col"], predictions, positive)
    else:
        predicted = score >= threshold
    truth = is_positive(params["y_col"], labels, positive)
    scored, groups = keyed_rows(ctx, frame, truth=truth, predicted=predicted, score=score)
    measured, charts = binary_report(
        scored, source.rows, params["bins"], has_scores=has_scores, has_weights=params["weight_col"] is not None
    )
    name_sides(charts[0], labels, positive)
    with_shares = {key: each | {"positive_share": each["positives"] / each["rows"]} for key, each in measured.items()}
    charts += group_charts(ctx, groups, with_shares, ["positive_share", *GROUP_MEASURES])
    metrics = measured[WHOLE] | ({} if threshold is None else {"threshold": threshold})
    with skip_on_error("the baseline"):
        metrics |= judge(ctx, compare_binary(metrics, *charts[0]["labels"]), source.rows)
    write_report(ctx, metrics, charts, positive=positive, **threshold_fact(source.sidecar))


def is_positive(name: str, labels: list[Any], positive: Any) -> Column:
    """Labels are compared as text, because the columns of truth and prediction may differ in type."""
    same = [label for label in labels if label_text(label) == label_text(positive)]
    return column(name).isin(same) if same else F.lit(False)
