"""The scores that a model gave to the rows it was trained on: what its later scores are compared with."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
import pyarrow as pa

from .artifacts.models import ModelArtifact
from .artifacts.tables import TableArtifact
from .errors import ArtifactNotFound, InvalidInput

ROWS = 20_000
BINS = 10
MAX_BINS = 1_000  # The histogram travels in a message, and DBSCAN can find any number of clusters.

# (table, columns, those of them that must not be missing, most rows) -> rows from all over the table
Sampler = Callable[[TableArtifact, list[str], list[str], int], pa.Table]


def score_histogram(model: ModelArtifact, sampler: Sampler) -> dict[str, Any] | None:
    """{"score", "edges", "shares", "rows"} over up to 20,000 rows of the training table.

    `score` is the key of the answer that is counted: `predict_probability`, `predict_result` of a regression, or
    `cluster`. Bin i holds edges[i] <= score < edges[i + 1]; the first bin also what is below, the last what is from its
    edge on. Edges are deciles, fewer where they coincide; each cluster has a bin. None: the table is gone, or empty.
    """
    try:
        table = sampler(TableArtifact(model.sidecar["fitted_on"]), model.features, [], ROWS)
        features = model.matrix(table)
    except (ArtifactNotFound, InvalidInput, KeyError):
        return None
    if len(features) == 0:
        return None
    name, scores = _scores(model, features)
    edges = _edges(model, scores)
    bins = np.clip(np.searchsorted(edges, scores, side="right") - 1, 0, len(edges) - 2)
    shares = np.bincount(bins, minlength=len(edges) - 1) / len(scores)
    return {"score": name, "edges": edges.tolist(), "shares": shares.tolist(), "rows": len(scores)}


def _scores(model: ModelArtifact, features: np.ndarray) -> tuple[str, np.ndarray]:
    found = model.score(features)
    if found.probabilities is None:
        return ("cluster" if model.is_clustering else "predict_result"), found.labels
    positive = model.positive_index
    chances = found.probabilities.max(axis=1) if positive is None else found.probabilities[:, positive]
    return "predict_probability", chances


def _edges(model: ModelArtifact, scores: np.ndarray) -> np.ndarray:
    if model.is_clustering:
        numbers = getattr(model.estimator, "cluster_numbers_", None) or range(len(model.estimator.cluster_centers_))
        return np.arange(numbers.start, numbers.stop + 1, dtype=np.float64)[: MAX_BINS + 1]
    edges = np.unique(np.quantile(scores, np.linspace(0, 1, BINS + 1)))
    return edges if len(edges) > 1 else np.array([edges[0], edges[0]])
