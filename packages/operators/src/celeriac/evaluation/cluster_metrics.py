"""Measures of a clustering.

`x` has shape (rows, features), `clusters` (rows,) holds integers. A measure that does not exist for the data (one
cluster only, say) is null.

scikit-learn is imported where it is used, because the operators on Spark share the rest and run without it.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from ..artifacts import reports
from ..runtime.compat import zip

Array = np.ndarray


def measure(x: Array, clusters: Array, *, centres: Array | None, sample: int, seed: int) -> dict[str, Any]:
    """inertia (to `centres`, else to the means of the clusters), silhouette, calinski_harabasz, davies_bouldin,
    clusters, rows."""
    from sklearn.metrics import calinski_harabasz_score, davies_bouldin_score

    labels = np.unique(clusters)
    out: dict[str, Any] = {
        "inertia": _inertia(x, clusters, centres),
        "silhouette": None,
        "calinski_harabasz": None,
        "davies_bouldin": None,
        "clusters": len(labels),
        "rows": len(x),
    }
    if 2 <= len(labels) < len(x):
        out["silhouette"] = silhouette(x, clusters, sample, seed)
        out["calinski_harabasz"] = float(calinski_harabasz_score(x, clusters))
        out["davies_bouldin"] = float(davies_bouldin_score(x, clusters))
    return out


def _inertia(x: Array, clusters: Array, centres: Array | None) -> float:
    if centres is None:
        _, clusters, sizes = np.unique(clusters, return_inverse=True, return_counts=True)
        sums = np.zeros((len(sizes), x.shape[1]))
        np.add.at(sums, clusters, x)
        centres = sums / sizes[:, None]
    # The steps work in place, because each result is as large as the matrix.
    offsets = centres[clusters]
    offsets -= x
    return float(np.square(offsets, out=offsets).sum())


def measure_with_noise(x: Array, clusters: Array, noise: int, *, sample: int, seed: int) -> dict[str, Any]:
    """The measures of the rows that are in a cluster, and noise_share: the share of those that are in none."""
    kept = clusters != noise
    measured = measure(x[kept], clusters[kept], centres=None, sample=sample, seed=seed)
    return measured | {"rows": len(x), "noise_share": float(1 - kept.mean())}


def silhouette(x: Array, clusters: Array, sample: int, seed: int) -> float | None:
    """Mean silhouette, of at most `sample` rows drawn with `seed`; null when the draw has fewer than 2 clusters."""
    from sklearn.metrics import silhouette_score

    if len(x) > sample:
        chosen = np.sort(np.random.default_rng(seed).permutation(len(x))[:sample])
        x, clusters = x[chosen], clusters[chosen]
    if not 2 <= len(np.unique(clusters)) < len(x):
        return None
    return float(silhouette_score(x, clusters))


def agreement(truth: Array, clusters: Array) -> dict[str, float]:
    """Adjusted Rand index and normalised mutual information with known classes."""
    from sklearn.metrics import adjusted_rand_score, normalized_mutual_info_score

    names = np.array([str(value) for value in truth.tolist()])
    return {
        "ari": float(adjusted_rand_score(names, clusters)),
        "nmi": float(normalized_mutual_info_score(names, clusters)),
    }


def charts(x: Array, clusters: Array, names: list[str]) -> list[dict[str, Any]]:
    """Sizes of the clusters, and the mean of each feature per cluster."""
    labels, sizes = np.unique(clusters, return_counts=True)
    return size_charts(labels, sizes, np.array([x[clusters == label].mean(axis=0) for label in labels]), names)


def size_charts(labels: Array, sizes: Array, centres: Array, names: list[str]) -> list[dict[str, Any]]:
    bars = [(str(label), int(size)) for label, size in zip(labels, sizes, strict=True)]
    means = [[int(label), *centre.round(6).tolist()] for label, centre in zip(labels, centres, strict=True)]
    return [
        reports.bar("sizes", "Cluster sizes", "cluster", "rows", bars),
        reports.table("centres", "Cluster means", ["cluster", *names], means),
    ]


def cross_table(truth: Array, clusters: Array, name: str, rows: Array | int = 1) -> dict[str, Any]:
    """Rows per class and cluster. `rows` says how many rows each entry stands for."""
    classes, class_index = np.unique([str(value) for value in truth.tolist()], return_inverse=True)
    labels, cluster_index = np.unique(clusters, return_inverse=True)
    counts = np.zeros((len(classes), len(labels)), dtype=int)
    np.add.at(counts, (class_index, cluster_index), rows)
    title = f"{name} (rows) by cluster (columns)"
    return reports.matrix("classes", title, classes.tolist(), [str(v) for v in labels], counts)


def count_charts(tried: list[tuple[int, float, float | None]]) -> list[dict[str, Any]]:
    """Inertia and silhouette over the number of clusters, from these three per model, when several were tried."""
    if len(tried) == 1:
        return []
    inertia = {"inertia": ([count for count, _, _ in tried], [value for _, value, _ in tried])}
    scored = [(count, value) for count, _, value in tried if value is not None]
    silhouettes = {"silhouette": ([c for c, _ in scored], [v for _, v in scored])}
    return [
        reports.curve("inertia_by_k", "Inertia by number of clusters", "clusters", "inertia", inertia),
        reports.curve("silhouette_by_k", "Silhouette by number of clusters", "clusters", "silhouette", silhouettes),
    ]
