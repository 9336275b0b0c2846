"""Evaluates a regression from a scored table."""

from __future__ import annotations

from functools import partial
from typing import Any

import numpy as np
import pyarrow as pa

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..context.review import ScoredRows
from ..errors import InvalidInput
from ..evaluation.baseline import compare_regression, judge, measure_mean
from ..evaluation.group_metrics import group_table
from ..evaluation.regression_metrics import charts, describe_slips, measure
from ..learning.training import row_weights, target_values
from ..preparing.labelled_rows import evaluated_columns
from ..tabular.columns import matrix, require

GROUP_MEASURES = ("mae", "rmse", "r2", "bias")


def run(ctx: Context) -> None:
    source = ctx.table(0)
    table = evaluated_columns(ctx)
    if table.num_rows == 0:
        raise InvalidInput("the table has no rows to evaluate")
    target = ctx.params["y_col"]
    require(table, [target], "label column")
    truth = target_values(table, target)
    predicted = predictions(ctx, table, source.sidecar)
    weights = row_weights(table, ctx.params["weight_col"])
    metrics = measure(truth, predicted, weights)
    with skip_on_error("the baseline"):
        metrics |= judge(ctx, compare_regression(metrics | measure_mean(truth, weights)), table.num_rows)
    shown = charts(truth, predicted, ctx.params["bins"])
    of_group = partial(measure_group, truth, predicted, weights)
    ctx.review.scored = ScoredRows(lambda: np.abs(truth - predicted), of_group)
    if ctx.params["group_by"] is not None:
        shown.append(group_table(table, ctx.params["group_by"], GROUP_MEASURES, of_group))
    for name in ("r2", "mae", "rmse", "median_ae"):
        if metrics[name] is not None:
            print(f"{name} = {metrics[name]:.6f}")
    model = source.sidecar.get("model")
    slips = describe_slips(truth, predicted) if weights is None else {}
    ctx.write_report(0, metrics, shown, rows=table.num_rows, evaluated=source.uri, model=model, **slips)


def predictions(ctx: Context, table: pa.Table, sidecar: dict[str, Any]) -> np.ndarray:
    """The predicted values, (rows,). Raises InvalidInput unless they are finite numbers."""
    name = ctx.params["pre_col"] or sidecar.get("prediction_column") or "predict_result"
    return matrix(table, [name], "prediction column")[:, 0]


def measure_group(
    truth: np.ndarray, predicted: np.ndarray, weights: np.ndarray | None, chosen: np.ndarray
) -> dict[str, Any]:
    weighed = None if weights is None else weights[chosen]
    weighs_nothing = weighed is not None and not (weighed > 0).any()
    return {} if weighs_nothing else measure(truth[chosen], predicted[chosen], weighed)
