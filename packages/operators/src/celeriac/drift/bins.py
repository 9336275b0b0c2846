"""Chooses the bins of a reference histogram, and describes its range. Bin i holds cuts[i - 1] <= value < cuts[i]."""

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
