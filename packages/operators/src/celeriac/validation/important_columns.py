"""The input columns that a model relies on, under the names that they had before encoding."""

from __future__ import annotations

import math
import time
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.transforms import read_transform
from ..transforms.base import Need

MOST_SHOWN = 10
SHUFFLED_ROWS = 1_000
# Each column costs one scoring of the rows, and each feature one walk through the transforms.
MOST_SHUFFLED = 200
MOST_FEATURES = 2_000
ENCODINGS = ("one_hot", "tfidf", "date_parts")

ImportantColumns = list[dict[str, Any]]


def sum_importances(model: ModelArtifact, listed: list[dict[str, Any]]) -> ImportantColumns:
    """Adds up the importances that a tree ensemble has recorded for its features."""
    recorded, names = {each["feature"]: each["importance"] for each in listed}, model.features
    groups = _group_features(model)
    return _to_shares({column: sum(recorded.get(names[at], 0) for at in places) for column, places in groups.items()})


def shuffle_columns(
    model: ModelArtifact,
    rows: pa.Table,
    weight: str | None,
    *,
    most_scored: int = SHUFFLED_ROWS * MOST_SHUFFLED,
    seconds: float = math.inf,
) -> ImportantColumns:
    """Permutation importance on prepared, labelled rows. All features of one column are shuffled together.

    Returns no columns if scoring takes more than `seconds` of processor time, which a busy host does not inflate.
    """
    from .measures import measured, read_truth  # A cluster that deploys a model may lack scikit-learn.

    groups, random = _group_features(model), np.random.default_rng(0)
    if not 0 < len(groups) <= MOST_SHUFFLED:
        return []
    rows = rows.take(random.permutation(rows.num_rows)[: min(SHUFFLED_ROWS, most_scored // (len(groups) + 1))])
    x, truth = model.matrix(rows), read_truth(model, rows, model.sidecar["target"], weight)
    deadline = time.thread_time() + seconds
    intact = measured(model, x, truth)
    metric = next((name for name in ("auc", "r2", "accuracy") if name in intact), None)
    if metric is None:
        return []
    losses = {}
    for column, places in groups.items():
        if time.thread_time() > deadline:
            return []
        shuffled = x.copy()
        shuffled[:, places] = random.permutation(x[:, places])
        losses[column] = intact[metric] - measured(model, shuffled, truth).get(metric, math.nan)
    return _to_shares(losses)


def _group_features(model: ModelArtifact) -> dict[str, list[int]]:
    """The positions of the features that each column became."""
    if len(model.features) > MOST_FEATURES:
        return {}
    uris = model.sidecar.get("transforms") or []
    encodings = [each for each in map(read_transform, reversed(uris)) if each.kind in ENCODINGS]
    groups: dict[str, list[int]] = {}
    for at, name in enumerate(model.features):
        needed: dict[str, Need] = {name: {"dtype": "float64", "nullable": True}}
        for encoding in encodings:
            needed = encoding.requires(needed)
        groups.setdefault(next(iter(needed)), []).append(at)
    return groups


def _to_shares(importances: dict[str, float]) -> ImportantColumns:
    useful = {column: value for column, value in importances.items() if value > 0}
    shares = {column: round(value / sum(useful.values()), 3) for column, value in useful.items()}
    ranked = sorted(shares, key=lambda column: -shares[column])[:MOST_SHOWN]
    return [{"column": column, "share": shares[column]} for column in ranked if shares[column] >= 0.005]
