"""Evaluates a regression from a scored table, on Spark."""

from __future__ import annotations

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..evaluation.baseline import compare_regression, judge
from ..learning.training import SQUARE_MAX, target_values
from ..spark.columns import shape
from ..spark.lazy import F
from ..spark.ml.checked_columns import number, number_ranges
from ..spark.ml.evaluated_rows import WHOLE, group_charts, keyed_rows, read_evaluated, write_report
from ..spark.ml.ranking import weighted_median
from ..spark.ml.regression_report import error_measures, regression_charts
from ..tabular.columns import require
from .algo_local_regression_eval import GROUP_MEASURES


def run(ctx: Context) -> None:
    frame, target = read_evaluated(ctx), ctx.params["y_col"]
    answer = ctx.params["pre_col"] or ctx.table(0).sidecar.get("prediction_column") or "predict_result"
    require(shape(frame), [target], "label column")
    target_values(shape(frame), target)
    number_ranges(frame, [target], "label column", SQUARE_MAX, source=ctx.table(0))
    number_ranges(frame, [answer], "prediction column", source=ctx.table(0))
    scored, groups = keyed_rows(ctx, frame, truth=number(target), prediction=number(answer))
    measured, whole = error_measures(scored), scored.where(F.col("key") == WHOLE)
    median = weighted_median(whole.selectExpr("abs(truth - prediction) AS value", "weight"))
    charts = [*regression_charts(whole, ctx.params["bins"]), *group_charts(ctx, groups, measured, GROUP_MEASURES)]
    metrics = measured[WHOLE] | {"median_ae": median}
    with skip_on_error("the baseline"):
        metrics |= judge(ctx, compare_regression(metrics), ctx.table(0).rows)
    write_report(ctx, metrics, charts)
