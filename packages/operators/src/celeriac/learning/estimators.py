"""Estimators that give a library's model the interface that scoring and serving use.

Stored models name these classes and their attributes, so neither may be moved or renamed.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np

NOISE = -1
QUERY_ROWS = 256  # A row can have every core point as a neighbour, so few are looked up at once.


@dataclass
class Relabelled:
    """A classifier that has learnt the indexes of its labels."""

    wrapped: Any
    classes_: np.ndarray

    def predict_proba(self, x: np.ndarray) -> np.ndarray:
        return self.wrapped.predict_proba(x).astype(np.float64)


@dataclass
class AnomalyDetector:
    """An isolation forest as a classifier: label 1 is an anomaly, and the anomaly score stands for its probability."""

    wrapped: Any

    @property
    def classes_(self) -> np.ndarray:
        return np.array([0, 1])

    @property
    def positive_from_(self) -> float:
        # For scikit-learn a score that equals the offset is still normal.
        return math.nextafter(-self.wrapped.offset_, math.inf)

    def predict_proba(self, x: np.ndarray) -> np.ndarray:
        scores = -self.wrapped.score_samples(x)
        return np.column_stack([1 - scores, scores])


@dataclass
class DensityClusters:
    """The core points of DBSCAN. A row belongs to the lowest cluster that has one within `eps`, else it is noise.

    scikit-learn grows clusters in the order of their numbers, so this rule gives the training rows their own labels.
    """

    cores: Any  # a KDTree
    core_clusters: np.ndarray
    eps: float

    @property
    def cluster_numbers_(self) -> range:
        return range(NOISE, int(self.core_clusters.max()) + 1)

    def predict(self, x: np.ndarray) -> np.ndarray:
        clusters = np.full(len(x), NOISE, dtype=np.int64)
        for start in range(0, len(x), QUERY_ROWS):
            for row, near in enumerate(self.cores.query_radius(x[start : start + QUERY_ROWS], self.eps), start):
                if len(near):
                    clusters[row] = self.core_clusters[near].min()
        return clusters


@dataclass
class Scorecard:
    """A logistic regression with a scale: points = offset + factor * ln(odds against the positive label)."""

    wrapped: Any
    positive_index: int
    offset: float
    factor: float

    @property
    def classes_(self) -> np.ndarray:
        return self.wrapped.classes_

    def predict_proba(self, x: np.ndarray) -> np.ndarray:
        # Neither probability is taken as 1 minus the other, which would round the points of a clear case away.
        log_odds = self.wrapped.decision_function(x)
        return np.exp(-np.logaddexp(0, np.column_stack([log_odds, -log_odds])))

    def scorecard_points(self, probabilities: np.ndarray) -> np.ndarray:
        logs = np.log(np.maximum(probabilities, np.finfo(np.float64).tiny))
        return self.offset + self.factor * (logs[:, 1 - self.positive_index] - logs[:, self.positive_index])
