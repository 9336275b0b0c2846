"""How numbers are distributed: mean, standard deviation and a histogram of any finite float64, however large or close.

What describes a column runs beside every operator, so none of it may fail for the numbers that a column holds.
"""

from __future__ import annotations

import math

import numpy as np

Array = np.ndarray


def moments(values: Array) -> tuple[float | None, float | None]:
    """Mean and standard deviation (ddof 1) of finite numbers; None where too few, or beyond the largest float."""
    if len(values) == 0:
        return None, None
    with np.errstate(over="ignore", invalid="ignore"):
        found = _moments(values)
        if not all(map(math.isfinite, found)):  # sums and squares overflow long before the numbers do
            scale = float(np.abs(values).max())
            found = tuple(scale * each for each in _moments(values / scale))
    mean, deviation = (each if math.isfinite(each) else None for each in found)
    return mean, deviation if len(values) > 1 else None


def _moments(values: Array) -> tuple[float, ...]:
    return float(values.mean()), float(values.std(ddof=1)) if len(values) > 1 else 0.0


def quick_moments(values: Array) -> tuple[float, float]:
    """Mean and standard deviation (ddof 0) of at least one finite number, for `merge_moments`."""
    with np.errstate(over="ignore", invalid="ignore"):
        mean = float(values.mean())
        centred = values - mean
        deviation = math.sqrt(float(np.einsum("i,i", centred, centred)) / len(values))
    if math.isfinite(deviation):
        return mean, deviation
    scale = float(np.abs(values).max())
    mean, deviation = quick_moments(values / scale)
    return mean * scale, deviation * scale


def merge_moments(parts: list[tuple[int, float, float]]) -> tuple[float | None, float | None]:
    """The `moments` of numbers, from the count and the `quick_moments` of each of their parts."""
    counts, means, deviations = np.array(parts).T
    # Dividing by a power of two is exact, and keeps the squares finite.
    scale = math.ldexp(0.5, math.frexp(max(np.abs(means).max(), deviations.max()))[1])
    total, means, deviations = float(counts.sum()), means / scale, deviations / scale
    mean = float(means[0] + (counts * (means - means[0])).sum() / total)
    squares = float((counts * (deviations**2 + (means - mean) ** 2)).sum())
    deviation = math.sqrt(squares / (total - 1)) * scale if total > 1 else math.inf
    return mean * scale, deviation if math.isfinite(deviation) else None


def histogram(values: Array, bins: int, weights: Array | None = None) -> tuple[Array, Array]:
    """Counts in `bins` parts of equal width from the least to the greatest of finite numbers, and the parts' edges.

    Numpy's own, but where it refuses: between numbers so close that no float lies between two edges, and over a range
    wider than the largest float. There a number counts by its place in the range.
    """
    low, high = float(values.min()), float(values.max())
    if low == high:
        low, high = low - 0.5, high + 0.5
    with np.errstate(over="ignore", invalid="ignore"):
        if _edges(low, high, bins) is not None:
            return np.histogram(values, bins=bins, range=(low, high), weights=weights)
    shrink = 1.0 if math.isfinite(high - low) else 0.5
    low, high, values = low * shrink, high * shrink, values * shrink
    width = high - low
    share = (values - low) / width if width > 0 else np.full(len(values), 0.5)
    places = np.clip((share * bins).astype(np.int64), 0, bins - 1)
    return np.bincount(places, weights, minlength=bins), np.linspace(low, high, bins + 1) / shrink


def sorted_counts(values: Array, bins: int) -> Array:
    """The counts of `histogram` for sorted numbers, where finding the edges is enough."""
    edges = _edges(float(values[0]), float(values[-1]), bins)
    if edges is None:
        return histogram(values, bins)[0]
    return np.diff(np.searchsorted(values, edges[:-1]), append=len(values))


def _edges(low: float, high: float, bins: int) -> Array | None:
    with np.errstate(over="ignore", invalid="ignore"):
        edges = np.linspace(low, high, bins + 1)
        return edges if np.isfinite(edges).all() and (np.diff(edges) > 0).all() else None
