"""Ranks algorithms by their scores on the same folds, and says which differences are within noise."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import numpy as np
from scipy import stats

from .measures import merit

BASELINE = "baseline"


def find_margin(scores: Sequence[float]) -> float:
    """Half the width of the 95% interval of the mean over folds.

    Folds share most of their training rows, so the usual standard error is too small. Nadeau and Bengio's correction
    adds the ratio of held-out rows to training rows.
    """
    folds = len(scores)
    variance = np.var(scores, ddof=1) * (1 / folds + 1 / (folds - 1))
    return float(stats.t.ppf(0.975, folds - 1) * np.sqrt(variance))


def rank(scores: dict[str, list[float]], errors: dict[str, str], metric: str) -> list[dict[str, Any]]:
    """The entries, best first. `scores` has each fold's score by algorithm. In a tie, the earlier algorithm wins."""
    ranked = sorted(scores, key=lambda name: -merit(metric, float(np.mean(scores[name]))))
    best = next(name for name in ranked if name != BASELINE)

    def judge(name: str) -> str:
        # Scores are compared fold by fold, because a hard fold is hard for every algorithm.
        leads = [merit(metric, lead) for lead in np.subtract(scores[best], scores[name])]
        if abs(np.mean(leads)) <= find_margin(leads):
            return "best" if name == best else "within_noise"
        return "worse" if np.mean(leads) > 0 else "better"

    entries: list[dict[str, Any]] = [
        {
            "algorithm": name,
            "standing": judge(name),
            "score": float(np.mean(scores[name])),
            "margin": find_margin(scores[name]),
        }
        for name in ranked
    ]
    failed = {"standing": "failed", "score": None, "margin": None}
    return entries + [{"algorithm": name, **failed, "error": error[:300]} for name, error in errors.items()]
