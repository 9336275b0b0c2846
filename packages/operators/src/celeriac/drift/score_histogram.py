"""The histogram of reference scores that a version's served scores are compared with."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Any, Literal

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from .bins import choose_bin_count, choose_cuts, count_bins

ROWS = 20_000
MAX_LABELS = 19  # The scheduler watches 20 bins, and the last is for all other labels.
MAX_LABEL_LENGTH = 100
MAX_BINS = 1_000  # The histogram travels in a message, and DBSCAN can find any number of clusters.

# (table, columns, those of them that must not be missing, most rows) -> rows from all over the table
Sampler = Callable[[TableArtifact, list[str], list[str], int], pa.Table]
Source = Literal["held_out", "out_of_fold", "sample", "training"]


def score_rows(model: ModelArtifact, rows: pa.Table) -> np.ndarray:
    """The number or label that drift watches, for each prepared row."""
    found = model.score(model.matrix(rows))
    if found.probabilities is None:
        return found.labels
    positive = model.positive_index
    return found.probabilities.max(axis=1) if positive is None else found.probabilities[:, positive]


def answers_labels(model: ModelArtifact) -> bool:
    """Whether the model answers with a label, and no probability."""
    if model.is_custom:
        return model.sidecar["imported"]["answers"]["type"] in ("string", "boolean", "integer")
    return bool(model.classes) and not model.has_probabilities


def _build_label_histogram(labels: list[Any], source: Source) -> dict[str, Any] | None:
    """None if the answers rarely repeat, like generated text."""
    counts = Counter(map(_spell_label, labels))
    ranked = counts.most_common(min(MAX_LABELS, 2 * choose_bin_count(len(labels))))
    kept = {label: count for label, count in ranked if label is not None and len(label) <= MAX_LABEL_LENGTH}
    if not kept or len(counts) > len(labels) / 2:
        return None
    return {
        # No answer has this key, so a scheduler that does not know `labels` counts nothing.
        "score": "predict_label",
        "labels": list(kept),
        "edges": list(range(len(kept) + 2)),
        "shares": [count / len(labels) for count in (*kept.values(), len(labels) - sum(kept.values()))],
        "rows": len(labels),
        "source": source,
    }


def _spell_label(label: Any) -> str | None:
    """Writes a label as JavaScript's `String` does."""
    return label if label is None or isinstance(label, str) else str(label).lower().removesuffix(".0")


def build_score_histogram(model: ModelArtifact, scores: np.ndarray, source: Source) -> dict[str, Any] | None:
    """Each cluster or frequent label has a bin. Other scores get bins of about equal size."""
    if answers_labels(model):
        return _build_label_histogram(scores.tolist(), source)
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
