"""The two kinds of trees in scikit-learn, in the form that `tree_shap` takes."""

from __future__ import annotations

from typing import Any

import numpy as np

from .tree_shap import Array, Tree


def read_tree(inner: Any, values: Array) -> Tree:
    """`inner` is the `tree_` of a decision tree."""
    return Tree(
        feature=inner.feature,
        threshold=inner.threshold,
        missing_left=inner.missing_go_to_left.astype(bool),
        left=inner.children_left,
        right=inner.children_right,
        weight=inner.weighted_n_node_samples,
        values=values,
        is_categorical=np.zeros(inner.node_count, dtype=bool),
        left_categories=np.zeros((inner.node_count, 0), dtype=np.uint32),
    )


def read_histogram_tree(predictor: Any) -> Tree:
    nodes, bit_sets = predictor.nodes, predictor.raw_left_cat_bitsets
    is_categorical = nodes["is_categorical"].astype(bool) & (nodes["is_leaf"] == 0)
    left_categories = np.zeros((len(nodes), bit_sets.shape[1]), dtype=np.uint32)
    left_categories[is_categorical] = bit_sets[nodes["bitset_idx"][is_categorical]]
    return Tree(
        feature=nodes["feature_idx"].astype(np.int64),
        threshold=nodes["num_threshold"],
        missing_left=nodes["missing_go_to_left"].astype(bool),
        left=np.where(nodes["is_leaf"], -1, nodes["left"].astype(np.int64)),
        right=nodes["right"].astype(np.int64),
        weight=nodes["count"].astype(np.float64),
        values=nodes["value"][:, None],
        is_categorical=is_categorical,
        left_categories=left_categories,
    )
