"""Finds out whether an XGBoost model was trained on a sparse matrix.

XGBoost reads an entry that a sparse matrix omits as missing, not as zero, and its files do not record the kind of
matrix. Such a model answers wrongly for every row with a zero unless the zeros are made missing first.
"""

from __future__ import annotations

import json
from typing import Any

import numpy as np

from ...context import Context
from ...errors import InvalidInput
from ...runtime.compat import zip
from ...runtime.extras import import_extra

# Later trees weight the rows too unevenly for their cover to say how many rows reached a leaf.
TREES_COMPARED = 5
# A difference in log-likelihood that chance does not produce.
CLEAR_EVIDENCE = 10
ADVICE = "pass --zeros missing if it was, or --zeros value if it was not"


def require_dense_training(ctx: Context, booster: Any, sample: np.ndarray | None) -> None:
    """Raises InvalidInput if the trees or the sample point to a sparse matrix, and warns if they allow one."""
    grown = json.loads(booster.save_raw("json"))["learner"]["gradient_booster"]
    trees = grown.get("gbtree", grown)["model"].get("trees", [])
    splits = [
        (feature, threshold, bool(is_left))
        for tree in trees
        for child, feature, threshold, is_left in zip(
            *(tree[key] for key in ("left_children", "split_indices", "split_conditions", "default_left")), strict=False
        )
        if child != -1
    ]
    # Without missing values XGBoost sends them right. A column that holds only ones is split just above 2.
    with_missing = {feature for feature, threshold, is_left in splits if is_left or 2 < threshold < 2.0001}
    if not with_missing or "c" in (booster.feature_types or []):
        return
    evidence = 0.0 if sample is None else _weigh_sample(booster, trees, sample)
    if evidence < -CLEAR_EVIDENCE:
        return
    if evidence > CLEAR_EVIDENCE or _looks_sparse(splits, with_missing, sample):
        raise InvalidInput(
            "the XGBoost model seems to have been trained on a sparse matrix, whose zeros XGBoost reads as missing "
            f"values; {ADVICE}"
        )
    if sample is None or not np.isnan(sample).any():
        ctx.warn(
            "maybe_sparse",
            f"zeros are served as values, which is wrong if the model was trained on a sparse matrix; {ADVICE}",
        )


def _looks_sparse(splits: list[tuple[int, float, bool]], with_missing: set[int], sample: np.ndarray | None) -> bool:
    """Nearly every feature had missing values, and nothing else accounts for them."""
    if sample is not None and (np.isnan(sample).any() or (len(sample) >= 20 and sample.all())):
        return False
    # Thresholds are values of the training data, except the one just below zero that splits off missing values.
    # Sparse data has no zeros, and rarely any negative values.
    if any(threshold == 0 or -1e30 < threshold < -1e-4 for _, threshold, _ in splits):
        return False
    indicators = {feature for feature, threshold, _ in splits if 2 < threshold < 2.0001}
    indicators -= {feature for feature, threshold, _ in splits if threshold < 2}
    used = {feature for feature, _, _ in splits}
    return len(indicators) >= 2 or len(with_missing) >= 0.8 * len(used)


def _weigh_sample(booster: Any, trees: list[dict[str, Any]], sample: np.ndarray) -> float:
    """How much better the sample fills the leaves as the training rows did when its zeros are missing."""
    xgboost = import_extra("xgboost")

    def divergence(rows: np.ndarray) -> float:
        leaves = booster.predict(xgboost.DMatrix(rows), pred_leaf=True, validate_features=False).reshape(len(rows), -1)
        parts = []
        for index, tree in enumerate(trees[:TREES_COMPARED]):
            reached, counts = np.unique(leaves[:, index].astype(int), return_counts=True)
            cover = np.maximum(tree["sum_hessian"], 1e-9)
            parts.append(np.sum(counts * np.log(counts / len(rows) / (cover[reached] / cover[0]))))
        return float(np.mean(parts))

    return divergence(sample) - divergence(np.where(sample == 0, np.nan, sample))
