"""Chooses the bins of a reference histogram, and its outer limits. Bin i holds cuts[i - 1] <= value < cuts[i]."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import numpy as np

MAX_BINS = 10
# Sampling noise alone gives a PSI of about bins / rows, so this keeps it near 0.02.
ROWS_PER_BIN = 50
# Values closer than this may differ by rounding alone, such as float32 in training and float64 in a request.
RELATIVE_GAP = 1e-6


def choose_bin_count(rows: int) -> int:
    return min(MAX_BINS, max(2, rows // ROWS_PER_BIN))


def choose_cuts(values: np.ndarray) -> np.ndarray:
    """Cuts for bins of about equal size. Each lies midway between two values, so rounding cannot cross it."""
    distinct, counts = np.unique(values, return_counts=True)
    lower, upper = distinct[:-1] / 2, distinct[1:] / 2
    gaps = np.flatnonzero(upper - lower > RELATIVE_GAP * np.minimum(np.abs(lower), distinct[-1:] / 2 - lower[:1]))
    if len(gaps) == 0:
        return np.empty(0)
    bins, below = choose_bin_count(len(values)), np.cumsum(counts)[gaps] / len(values)
    chosen = gaps[np.unique([np.abs(below - index / bins).argmin() for index in range(1, bins)])]
    return lower[chosen] + upper[chosen]


def count_bins(values: np.ndarray, cuts: np.ndarray) -> np.ndarray:
    return np.bincount(np.searchsorted(cuts, values, side="right"), minlength=len(cuts) + 1)


def describe_range(values: np.ndarray, whole: Mapping[str, Any]) -> dict[str, Any]:
    """The `range` of a histogram. `values` are a sample in the order of the table, whose figures `whole` may have."""
    with np.errstate(all="ignore"):
        if len(values) < 2 or not 0 < (std := float(values.std())) < math.inf:
            return {}
        grows = bool(abs(np.corrcoef(values, np.arange(len(values)))[0, 1]) > 0.9)
    ends = [float(values.min()), float(values.max())]
    ends += [whole[key] for key in ("min", "max") if type(whole.get(key)) in (int, float)]
    return {"range": {"min": min(ends), "max": max(ends), "mean": float(values.mean()), "std": std, "grows": grows}}


def find_limits(histogram: Mapping[str, Any]) -> tuple[float, float] | None:
    """The lowest and the highest number that get no warning. `findLimits` has the same rule for requests."""
    if (seen := histogram.get("range")) is None:
        # Older versions have only quantiles. The steeper their last step, the longer the tail may be.
        if len(cuts := histogram.get("cuts", ())) < 5:
            return None
        span, steps = cuts[-1] - cuts[0], len(cuts) - 1
        steep = 8 * max(cuts[1] - cuts[0], cuts[-1] - cuts[-2]) / span
        margin = max(span * max(32 / steps, steep**4), abs(cuts[0]) / 2)
        return cuts[0] - margin, cuts[-1] + margin
    low, high, mean, std = (seen[key] for key in ("min", "max", "mean", "std"))
    rows, reach = histogram["rows"], max(high - mean, mean - low)
    # A long tail goes on beyond the extremes, and more so after few rows. Years and epoch times move on by nature.
    tail = (reach / std) ** 2 * (60 / rows) ** 0.7
    margin = max(reach * max(50 if seen["grows"] else 3 + 90 / rows, tail), abs(mean) / 2)
    floor = -min(low, std) - std * 100 / rows if low >= 0 and not seen["grows"] else -math.inf
    return max(low - margin, floor), high + margin
