"""scikit-learn's measures of a clustering, from sums per cluster or from a sample, with numpy alone."""

from __future__ import annotations

import numpy as np

Array = np.ndarray
_DISTANCES_AT_ONCE = 4_000_000


def calinski_harabasz(sizes: Array, means: Array, within: float) -> float:
    """`within` is the sum of the squared distances of all rows to their cluster's mean."""
    between = sizes @ ((means - np.average(means, axis=0, weights=sizes)) ** 2).sum(axis=1)
    return float(between * (sizes.sum() - len(sizes)) / (within * (len(sizes) - 1))) if within else 1.0


def davies_bouldin(means: Array, spreads: Array) -> float:
    """`spreads` has the mean distance of each cluster's rows to its mean."""
    worst = []
    for mean, spread in zip(means, spreads):
        apart = np.linalg.norm(means - mean, axis=1)
        worst.append(((spreads + spread) / np.where(apart == 0, np.inf, apart)).max())
    return float(np.mean(worst))


def silhouette(x: Array, clusters: Array) -> float | None:
    """The mean silhouette; None for one cluster, and for as many clusters as rows."""
    order = np.argsort(clusters)
    _, starts, index, sizes = np.unique(clusters[order], return_index=True, return_inverse=True, return_counts=True)
    if not 2 <= len(sizes) < len(x):
        return None
    x = x[order] - x.mean(axis=0)
    squares, total = (x**2).sum(axis=1), 0.0
    for part in np.array_split(np.arange(len(x)), 1 + len(x) ** 2 // _DISTANCES_AT_ONCE):
        distances = np.sqrt(np.maximum(squares[part, None] + squares - 2 * x[part] @ x.T, 0))
        sums, own = np.add.reduceat(distances, starts, axis=1), (np.arange(len(part)), index[part])
        others = sizes[index[part]] - 1
        inside = sums[own] / np.maximum(others, 1)
        sums[own] = np.inf
        nearest = (sums / sizes).min(axis=1)
        greater = np.maximum(inside, nearest)
        counts = (others > 0) & (greater > 0)
        total += ((nearest - inside)[counts] / greater[counts]).sum()
    return float(total / len(x))


def agreement(counts: Array) -> dict[str, float]:
    """Adjusted Rand index and normalised mutual information, from the rows per class and cluster."""
    parts = counts, counts.sum(axis=1), counts.sum(axis=0)
    both, by_class, by_cluster = map(_pairs, parts)
    chance = by_class * by_cluster / max(1, _pairs(counts.sum()))
    ari = 1.0 if both == by_class == by_cluster else (both - chance) / ((by_class + by_cluster) / 2 - chance)
    joint, *single = map(_entropy, parts)
    return {"ari": ari, "nmi": max(0.0, 2 - 2 * joint / sum(single)) if sum(single) else 1.0}


def _pairs(counts: Array) -> int:
    return sum(count * (count - 1) // 2 for count in np.ravel(counts).tolist())


def _entropy(counts: Array) -> float:
    shares = counts[counts > 0] / counts.sum()
    return float(-(shares * np.log(shares)).sum())
