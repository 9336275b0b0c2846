"""The histogram of reference scores that a version's served scores are compared with."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Literal

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from .bins import choose_cuts, count_bins

ROWS = 20_000
MAX_BINS = 1_000  # The histogram travels in a message, and DBSCAN can find any number of clusters.

# (table, columns, those of them that must not be missing, most rows) -> rows from all over the table
Sampler = Callable[[TableArtifact, list[str], list[str], int], pa.Table]
Source = Literal["held_out", "out_of_fold", "sample", "training"]


def score_rows(model: ModelArtifact, rows: pa.Table) -> np.ndarray:
    """The number that drift watches, for each prepared row."""
    found = model.score(model.matrix(rows))
    if found.probabilities is None:
        return found.labels
    positive = model.positive_index
    return found.probabilities.max(axis=1) if positive is None else found.probabilities[:, positive]


def build_score_histogram(model: ModelArtifact, scores: np.ndarray, source: Source) -> dict[str, Any]:
    """Each cluster has a bin. Other scores get bins of about equal size."""
    if not model.is_clustering:
        cuts = choose_cuts(scores)
        return describe_scores(model, scores, cuts, count_bins(scores, cuts) / len(scores), source)
    if "imported" in model.sidecar:
        numbers = range(int(scores.min()), int(scores.max()) + 1)
    else:
        numbers = getattr(model.estimator, "cluster_numbers_", None) or range(len(model.estimator.cluster_centers_))
    edges = np.arange(numbers.start, numbers.stop + 1, dtype=np.float64)[: MAX_BINS + 1]
    shares = count_bins(scores, edges[1:-1]) / len(scores)
    return describe_scores(model, scores, edges[1:-1], shares, source) | {"edges": edges.tolist()}


def describe_scores(
    model: ModelArtifact, scores: np.ndarray, cuts: np.ndarray, shares: np.ndarray, source: Source
) -> dict[str, Any]:
    """`score` is the key of the answer that is counted. The outer bins also hold what is beyond the outer edges."""
    return {
        "score": "cluster" if model.is_clustering else "predict_probability" if model.classes else "predict_result",
        "edges": [float(scores.min()), *cuts.tolist(), float(scores.max())],
        "shares": shares.tolist(),
        "rows": len(scores),
        "source": source,
    }
