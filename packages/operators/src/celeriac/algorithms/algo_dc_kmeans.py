"""K-means clustering by spark.ml, started by k-means||."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from ..artifacts.plain_model import PlainModel, kmeans_numbers
from ..context import Context
from ..errors import InvalidInput
from ..evaluation.cluster_metrics import count_charts
from ..learning.training import SQUARE_MAX, counts_to_try, feature_specs
from ..serving.table_scoring import CLUSTER_COLUMN
from ..spark.columns import column, shape, unused_name
from ..spark.lazy import F, LazyModule
from ..spark.ml.checked_columns import number, number_ranges
from ..spark.ml.cluster_report import cluster_report, sampled_silhouette
from ..spark.ml.conversion import verify
from ..spark.ml.parameters import map_kmeans
from ..spark.ml.training_rows import model_facts, vector
from ..spark.tables import read_table, write_table
from ..tabular.columns import numeric_names

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

_clustering = LazyModule("pyspark.ml.clustering")


class Start(NamedTuple):
    fitted: Any
    centres: np.ndarray
    inertia: float
    iterations: int
    silhouette: float | None = None

    def assigned(self, rows: DataFrame) -> DataFrame:
        return self.fitted.transform(rows).withColumn("cluster", F.col("prediction"))


def run(ctx: Context) -> None:
    frame, counts = read_table(ctx), cluster_counts(ctx)
    names = ctx.params["x_cols"] or numeric_names(shape(frame))
    if not names:
        raise InvalidInput("the table has no numeric columns to cluster by")
    number_ranges(frame, names, limit=SQUARE_MAX, source=ctx.table(0))
    [variances] = frame.select(*(F.var_pop(number(name)) for name in names)).collect()
    mapped = map_kmeans(ctx.params, float(np.mean(variances)))
    ctx.compat(mapped.records)
    x = F.array(*map(number, names))
    rows, started = frame.select(x.alias("x"), vector(x).alias("features")), time.monotonic()
    tried, iterations = search(ctx, rows, counts, **mapped.arguments)
    seconds = round(time.monotonic() - started, 6)
    best = max(tried, key=lambda start: -2.0 if start.silhouette is None else start.silhouette)
    model, assigned = PlainModel(kmeans_numbers(best.centres)), best.assigned(rows)
    verify(model, assigned)
    most, seed = ctx.params["silhouette_sample"], mapped.arguments["seed"]
    metrics, charts, sizes = cluster_report(assigned, names, best.centres, most, seed)
    metrics |= {"iterations": best.iterations, "iterations_total": iterations, "train_seconds": seconds}
    metrics["converged"] = int(best.iterations < ctx.params["max_iter"])
    summary = {"centres": best.centres.tolist(), "sizes": [sizes.get(index, 0) for index in range(len(best.centres))]}
    facts = {"task": "clustering", "positive": None, "classes": None, "metrics": metrics, "summary": summary}
    uri = ctx.write_model(0, model, model_facts(ctx, feature_specs(shape(frame), names), mapped.records, **facts))
    table_facts = {"cluster_column": CLUSTER_COLUMN, "clustered_by": names, "model": uri}
    write_table(ctx, 1, with_clusters(frame, x, best), facts=table_facts)
    by_count = count_charts([(len(start.centres), start.inertia, start.silhouette) for start in tried])
    ctx.write_report(2, metrics, [*charts, *by_count], model=uri)


def cluster_counts(ctx: Context) -> list[int]:
    counts, rows = counts_to_try(ctx), ctx.table(0).rows
    if rows < counts[-1]:
        raise InvalidInput(f"{counts[-1]} clusters need at least as many distinct rows; the table has {rows} rows")
    return counts


def search(
    ctx: Context, rows: DataFrame, counts: list[int], *, n_init: int, seed: int, **arguments: Any
) -> tuple[list[Start], int]:
    """The best start for each number of clusters, and the iterations of all starts."""
    tried, iterations = [], 0
    seeds = np.random.default_rng(seed).integers(2**31, size=n_init).tolist()
    for count in counts:
        best: Start | None = None
        for index, own_seed in enumerate(seeds):
            message = f"{count} clusters, start {index + 1} of {n_init}"
            ctx.progress(len(tried) * n_init + index, len(counts) * n_init, message, at_once=True)
            fitted = _clustering.KMeans(k=count, seed=own_seed, **arguments).fit(rows)
            summary = fitted.summary
            start = Start(fitted, np.array(fitted.clusterCenters()), summary.trainingCost, summary.numIter)
            iterations += start.iterations
            # Spark goes on with fewer centres when it draws equal ones.
            if len(start.centres) == count and (best is None or start.inertia < best.inertia):
                best = start
        if best is None:
            raise InvalidInput(
                f"{count} clusters need at least as many distinct rows, and Spark drew fewer; ask for fewer"
            )
        if len(counts) > 1:
            value = sampled_silhouette(best.assigned(rows), ctx.params["silhouette_sample"], seed)
            print(f"{count} clusters: inertia {best.inertia:.6f}, silhouette {value}")
            best = best._replace(silhouette=value)
        tried.append(best)
    return tried, iterations


def with_clusters(frame: DataFrame, x: Column, start: Start) -> DataFrame:
    """The table's own columns pass the model inside a struct, because spark.ml would parse their names."""
    packed = frame.select(F.struct(*map(column, frame.columns)).alias("row"), vector(x).alias("features"))
    found = unused_name(frame.columns, "found")
    unpacked = start.fitted.transform(packed).select("row.*", F.col("prediction").cast("long").alias(found))
    return unpacked.withColumn(CLUSTER_COLUMN, F.col(found)).drop(found)
