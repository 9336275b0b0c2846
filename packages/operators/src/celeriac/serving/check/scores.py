"""Compares the answers of a deployment with the scores that the DAG gives to the same rows."""

from __future__ import annotations

from typing import Any

import numpy as np

from ...artifacts.models import ModelArtifact, Scores
from ...imported.pyfunc.answers import are_close


def largest_difference(served: Scores, trained: Scores, model: ModelArtifact) -> float:
    """In probabilities, or in predicted values (relative to those above 1). Another cluster counts as 1."""
    if served.probabilities is not None and trained.probabilities is not None:
        return float(np.abs(served.probabilities - trained.probabilities).max(initial=0.0))
    if model.is_custom:
        return float(not are_close(served.labels.tolist(), trained.labels.tolist()))
    if model.is_regression:
        return float((np.abs(served.labels - trained.labels) / np.maximum(1, np.abs(trained.labels))).max(initial=0.0))
    return float((served.labels != trained.labels).any())


def read_answers(answers: list[dict[str, Any]]) -> Scores:
    """The answers to a request, as arrays."""
    values = [answer["predict_result"] for answer in answers]
    are_numbers = all(isinstance(value, (int, float)) for value in values)
    labels = np.array(values) if are_numbers else np.fromiter(values, object, len(values))
    if "probabilities" not in answers[0]:
        return Scores(labels, None)
    return Scores(labels, np.array([list(answer["probabilities"].values()) for answer in answers]))
