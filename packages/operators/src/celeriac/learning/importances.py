"""Feature importances and losses of tree ensembles, for model sidecars and reports."""

from __future__ import annotations

from typing import Any

import numpy as np

from ..artifacts import reports

BARS = 30


def importances(values: np.ndarray, names: list[str]) -> list[dict[str, Any]]:
    """Impurity importances, greatest first; features of equal importance in column order."""
    order = np.argsort(-values, kind="stable")
    return [{"feature": names[i], "importance": float(values[i])} for i in order]


def importance_chart(listed: list[dict[str, Any]]) -> dict[str, Any]:
    """The 30 greatest importances as bars."""
    bars = [(item["feature"], item["importance"]) for item in listed[:BARS]]
    return reports.bar("importances", "Feature importances", "feature", "share of the impurity decrease", bars)


def loss_by_tree(losses: np.ndarray) -> list[list[float]]:
    """The training loss after each tree, thinned to 200 pairs of a tree's number and the loss."""
    shown = np.unique(np.linspace(0, len(losses) - 1, min(len(losses), 200)).astype(int))
    return [[int(i) + 1, float(losses[i])] for i in shown]
