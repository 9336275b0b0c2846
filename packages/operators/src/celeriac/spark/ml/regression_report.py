"""Measures and charts of a regression from `key`, `truth`, `prediction` and `weight`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from ...evaluation.regression_metrics import QUANTILES, SPREAD, prediction_charts, quantile_chart, residual_chart
from ...tabular.distribution import histogram
from ..lazy import F

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

RANK_ACCURACY = 10_000  # A quantile of a chart is off by one in so many rows at most.


def error_measures(scored: DataFrame) -> dict[int, dict[str, Any]]:
    """The measures of `regression_metrics` for each key, but for median_ae, which needs the rows in order."""
    # Deviations from the mean are squared, because a difference of two large sums of squares loses its digits.
    means = scored.groupBy("key").agg(F.expr(f"{_mean('truth')} AS centre"))
    mse, used = _mean("pow(truth - prediction, 2)"), "if(weight > 0, truth, NULL)"
    measures = {
        "mae": _mean("abs(truth - prediction)"),
        "mse": mse,
        "rmse": f"sqrt({mse})",
        "r2": f"if(min({used}) < max({used}), 1 - try_divide({mse}, {_mean('pow(truth - centre, 2)')}), NULL)",
        "mape": f"if(every({used} != 0), {_mean('abs(try_divide(truth - prediction, truth))')}, NULL)",
        "max_error": f"max(abs({used} - prediction))",
        "bias": _mean("prediction - truth"),
        "rows": "count(*)",
        "baseline_mae": _mean("abs(truth - centre)"),
        "baseline_rmse": f"sqrt({_mean('pow(truth - centre, 2)')})",
    }
    sums = [F.expr(term).alias(name) for name, term in measures.items()]
    found = scored.join(F.broadcast(means), "key").groupBy("key").agg(*sums)
    return {row["key"]: {name: row[name] for name in measures} for row in found.collect()}


def regression_charts(scored: DataFrame, bins: int) -> list[dict[str, Any]]:
    """They count rows, whatever these weigh."""
    residual, prediction = F.expr("truth - prediction"), F.col("prediction")
    [[signed, absolute, cuts]] = scored.select(
        _quantiles(residual, QUANTILES),
        _quantiles(F.abs(residual), QUANTILES),
        _quantiles(prediction, np.arange(1, bins) / bins),
    ).collect()
    _, edges = histogram(np.array(signed), bins)
    bar = F.size(F.filter(F.lit(edges[1:-1].tolist()), lambda edge: edge <= residual))
    counts = dict(scored.select(bar.alias("bin")).groupBy("bin").count().collect())
    parts = scored.withColumn("bin", F.size(F.filter(F.lit(cuts), lambda cut: cut < prediction))).groupBy("bin")
    found = parts.agg(F.avg(prediction), F.avg("truth"), _quantiles(residual, SPREAD)).collect()
    _, means, truths, spreads = zip(*sorted(found))
    return [
        residual_chart(np.array([counts.get(index, 0) for index in range(bins)]), edges),
        *prediction_charts(means, truths, spreads),
        quantile_chart(signed, absolute),
    ]


def _mean(term: str) -> str:
    return f"try_divide(sum(weight * ({term})), sum(weight))"


def _quantiles(value: Column, shares: Sequence[float]) -> Column:
    return F.percentile_approx(value, [float(share) for share in shares], RANK_ACCURACY)
