"""The ROC and precision-recall curves of scored rows, from one sort.

The points are exactly scikit-learn's. Its functions each sort the scores and check the labels again, which is most of
the time that a large evaluation takes.
"""

from __future__ import annotations

from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import NDArray

Array = NDArray[Any]


class Ranking:
    """`truth` is boolean, and both of its values must occur on rows that weigh something."""

    def __init__(self, truth: Array, score: Array, weights: Array | None) -> None:
        if not np.isfinite(score).all():
            raise ValueError("the scores contain NaN or infinity")
        self.order = _order_by_falling(score)
        counted = self.order if weights is None else self.order[weights[self.order] != 0]
        ordered, is_positive = score[counted], truth[counted]
        ends = np.r_[np.flatnonzero(np.diff(ordered)), len(ordered) - 1]
        self._thresholds = ordered[ends]
        if weights is None:
            self._true = np.cumsum(is_positive)[ends].astype(np.float64)
            self._false = 1 + ends - self._true
        else:
            weight = weights[counted]
            self._true = np.cumsum(is_positive * weight, dtype=np.float64)[ends]
            self._false = np.cumsum(~is_positive * weight, dtype=np.float64)[ends]

    @cached_property
    def roc(self) -> tuple[Array, Array, Array]:
        """False positive rates, true positive rates and falling thresholds, without points on a straight stretch."""
        is_corner = np.ones(len(self._true), dtype=bool)
        is_corner[1:-1] = np.logical_or(np.diff(self._false, 2), np.diff(self._true, 2))
        kept = np.flatnonzero(is_corner)
        false, true = np.r_[0.0, self._false[kept]], np.r_[0.0, self._true[kept]]
        return false / false[-1], true / true[-1], np.r_[np.inf, self._thresholds[kept]]

    @cached_property
    def recall_precision(self) -> tuple[Array, Array]:
        """Both in the order of falling thresholds, from the point (0, 1) on."""
        return np.r_[0.0, self._true / self._true[-1]], np.r_[1.0, self._true / (self._true + self._false)]

    @property
    def average_precision(self) -> float:
        recall, precision = self.recall_precision
        # Summed from the lowest threshold up, as scikit-learn does, so that the rounding is the same.
        return float(max(0.0, -np.sum(np.diff(recall[::-1]) * precision[:0:-1])))


def _order_by_falling(score: Array) -> Array:
    """Row numbers by falling score. Equal scores keep the order of their rows.

    Only numpy's unstable sort is vectorized. It takes half the time, even with a second sort that orders the ties.
    """
    order = np.argsort(-score)
    ordered = score[order]
    is_step = ordered[1:] != ordered[:-1]
    if is_step.all():
        return order
    offsets = np.r_[0, np.cumsum(is_step)] * len(score)
    order += offsets
    order.sort()
    order -= offsets
    return order
