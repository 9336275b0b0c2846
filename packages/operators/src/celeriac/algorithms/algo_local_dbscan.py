"""Clusters by density: dense regions of any shape become clusters, and the rows between them are noise."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
from sklearn.cluster import DBSCAN
from sklearn.neighbors import KDTree

from ..artifacts import reports
from ..context import Context
from ..evaluation.cluster_metrics import charts, measure_with_noise
from ..learning.estimators import NOISE, DensityClusters
from ..learning.supervised import arguments
from ..learning.training import model_facts, require_squares, unlabelled_set
from ..learning.watched_fit import watched_fit
from ..serving.table_scoring import CLUSTER_COLUMN
from ..tabular.columns import with_column

STAGES = 3
PROBED_ROWS = 1_000
MAX_PAIRS = 1_000_000_000  # scikit-learn holds every pair of neighbours at once, in 8 bytes.
SHOWN_CLUSTERS = 100


def run(ctx: Context) -> None:
    params = ctx.params
    ctx.progress(0, STAGES, "reading")
    data = unlabelled_set(ctx)
    require_squares(data)
    distances = probe(ctx, data.x)
    ctx.progress(1, STAGES, f"clustering {len(data.x)} rows, {len(data.names)} features", at_once=True)
    with watched_fit() as fit:
        found = DBSCAN(**arguments(ctx, "eps", "min_samples", "metric"), algorithm="kd_tree").fit(data.x)
    if not len(found.core_sample_indices_):
        raise ctx.invalid("eps", f"every row is noise at {params['eps']}; {advice(distances)}")
    ctx.progress(2, STAGES, "measuring", at_once=True)
    clusters = found.labels_.astype(np.int64)
    cores = KDTree(found.components_, metric=params["metric"])
    model = DensityClusters(cores, clusters[found.core_sample_indices_], params["eps"])
    metrics = measure_with_noise(data.x, clusters, NOISE, sample=params["silhouette_sample"], seed=0) | fit.metrics()
    kind = {"task": "clustering", "classes": None, "positive": None, "noise_cluster": NOISE}
    uri = ctx.write_model(0, model, model_facts(ctx, data, **kind, compat=[], metrics=metrics, summary={}))
    facts = {"cluster_column": CLUSTER_COLUMN, "clustered_by": data.names, "noise_cluster": NOISE, "model": uri}
    ctx.write_table(1, with_column(ctx.table(0).read(), CLUSTER_COLUMN, pa.array(clusters)), facts=facts)
    numbers, sizes = np.unique(clusters, return_counts=True)
    shown = np.isin(clusters, numbers[np.argsort(-sizes, kind="stable")[:SHOWN_CLUSTERS]])
    series = {"eps": (np.linspace(0, 1, len(distances)), distances)}
    knee = reports.curve("k_distance", "The eps at which a row is a core point", "share of rows", "eps", series)
    ctx.write_report(2, metrics, [*charts(data.x[shown], clusters[shown], data.names), knee], model=uri)
    ctx.progress(STAGES, STAGES, "trained")


def probe(ctx: Context, x: np.ndarray) -> np.ndarray:
    """The ascending distances of sample rows to their min_samples-th neighbour. Refuses an eps that cannot fit."""
    if ctx.params["min_samples"] > len(x):
        raise ctx.invalid("min_samples", f"must be at most the {len(x)} rows of the table")
    tree = KDTree(x, metric=ctx.params["metric"])
    sample = x[np.random.default_rng(0).choice(len(x), min(len(x), PROBED_ROWS), replace=False)]
    distances = np.sort(tree.query(sample, ctx.params["min_samples"])[0][:, -1])
    pairs = tree.query_radius(sample, ctx.params["eps"], count_only=True).mean() * len(x)
    if pairs > MAX_PAIRS:
        size = f"the neighbours within {ctx.params['eps']} would take about {pairs * 8 / 1e9:.0f} GB"
        raise ctx.invalid("eps", f"{size}; lower it or take a sample: {advice(distances)}")
    return distances


def advice(distances: np.ndarray) -> str:
    return f"half of the rows would be core points at eps {np.median(distances):.3g}"
