"""Measures and charts of a clustering from `x` (an array) and `cluster`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from ...errors import InvalidInput
from ...evaluation.cluster_metrics import size_charts
from ..arrow import to_arrow
from ..lazy import F
from .checked_columns import sample
from .cluster_scores import calinski_harabasz, davies_bouldin, silhouette
from .conversion import as_matrix

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

MAX_CLUSTERS = 100_000


def cluster_report(
    rows: DataFrame, names: list[str], centres: np.ndarray | None, most: int, seed: int
) -> tuple[dict[str, Any], list[dict[str, Any]], dict[int, int]]:
    """The measures of `cluster_metrics`, the charts, and the rows of each cluster. The silhouette takes `most` rows."""
    mean = F.array(*(F.avg(F.col("x")[index]) for index in range(len(names))))
    square = F.expr("aggregate(zip_with(x, mean, (a, b) -> (a - b) * (a - b)), 0D, (total, d) -> total + d)")
    apart = rows.join(rows.groupBy("cluster").agg(mean.alias("mean")), "cluster").withColumn("square", square)
    sums = "count(*) AS size", "first(mean) AS mean", "sum(square) AS squares", "avg(sqrt(square)) AS spread"
    found = to_arrow(apart.groupBy("cluster").agg(*map(F.expr, sums)).orderBy("cluster").limit(MAX_CLUSTERS + 1))
    if found.num_rows > MAX_CLUSTERS:
        raise InvalidInput(
            f"the table has more than {MAX_CLUSTERS} clusters; check that cluster_col names the right one"
        )
    labels, sizes, squares, spreads = (found[name].to_numpy() for name in ("cluster", "size", "squares", "spread"))
    means, inertia = as_matrix(found["mean"]), float(squares.sum())
    if centres is not None and labels[0] >= 0 and labels[-1] < len(centres):
        inertia += float(sizes @ ((means - centres[labels]) ** 2).sum(axis=1))
    has_several = 2 <= len(labels) < sizes.sum()
    metrics = {
        "inertia": inertia,
        "silhouette": sampled_silhouette(rows, most, seed) if has_several else None,
        "calinski_harabasz": calinski_harabasz(sizes, means, squares.sum()) if has_several else None,
        "davies_bouldin": davies_bouldin(means, spreads) if has_several else None,
        "clusters": len(labels),
        "rows": int(sizes.sum()),
    }
    return metrics, size_charts(labels, sizes, means, names), dict(zip(labels.tolist(), sizes.tolist()))


def sampled_silhouette(rows: DataFrame, most: int, seed: int) -> float | None:
    """Spark's own evaluator takes squared distances, which gives another number."""
    drawn = sample(rows.select("x", "cluster"), most, seed)
    return silhouette(as_matrix(drawn["x"]), drawn["cluster"].to_numpy())
