"""Measures and curves of a binary classifier.

All functions take arrays of shape (rows,): `truth` (bool), `score` (probability of the positive label, or None),
`predicted` (bool), `weights` (or None: every row weighs 1). A measure that does not exist for the data (the AUC of one
class, say) is null.

scikit-learn is imported where it is used, because the operators on Spark share the rest and run without it.
"""

from __future__ import annotations

from typing import Any, NamedTuple

import numpy as np

from ..artifacts import reports
from ..runtime.compat import zip
from .ranking import Ranking

Array = np.ndarray
LOG_LOSS_EPSILON = np.finfo(np.float64).eps


class Bin(NamedTuple):
    """Rows that follow each other in the order of falling scores."""

    rows: int
    score_min: float
    score_max: float
    hits: float  # weight of the positive rows
    weight: float


def evaluate(
    truth: Array, score: Array | None, predicted: Array, weights: Array | None, bins: int
) -> tuple[dict[str, Any], list[dict]]:
    """The measures, the confusion matrix, and with a score: ROC, PR, KS, lift, gain and calibration curves."""
    ranking = _rank(truth, score, weights)
    out = _measure(truth, score, predicted, weights, ranking)
    confusion = confusion_chart([[float(out[name]) for name in row] for row in (("tn", "fp"), ("fn", "tp"))])
    if score is None or ranking is None:
        return out, [confusion]
    weight = np.ones(len(truth)) if weights is None else weights
    index = np.minimum((score * bins).astype(int), bins - 1)
    return out, [
        confusion,
        *threshold_charts(*ranking.roc, *ranking.recall_precision),
        *gain_charts(_bins(ranking.order, truth, score, weights, bins)),
        calibration_chart(*(np.bincount(index, weight * each, bins) for each in (1, score, truth))),
    ]


def measure(truth: Array, score: Array | None, predicted: Array, weights: Array | None) -> dict[str, Any]:
    """Flat measures: auc, ks, ap, accuracy, precision, recall, f1, log_loss, brier, tn, fp, fn, tp, and counts.

    precision, recall and f1 are 0 where their denominator is, as scikit-learn has it.
    """
    return _measure(truth, score, predicted, weights, _rank(truth, score, weights))


def _measure(
    truth: Array, score: Array | None, predicted: Array, weights: Array | None, ranking: Ranking | None
) -> dict[str, Any]:
    tp, fp = _weigh(truth & predicted, weights), _weigh(~truth & predicted, weights)
    fn, tn = _weigh(truth & ~predicted, weights), _weigh(~truth & ~predicted, weights)
    counts = {"tn": tn, "fp": fp, "fn": fn, "tp": tp, "rows": len(truth), "positives": int(truth.sum())}
    out = count_measures(counts, whole=weights is None)
    return out if score is None else out | _score_measures(truth, score, weights, ranking)


def count_measures(counts: dict[str, float], *, whole: bool) -> dict[str, Any]:
    """All measures from tn, fp, fn, tp, rows and positives; those that need scores are null."""
    tn, fp, fn, tp = (counts[name] for name in ("tn", "fp", "fn", "tp"))
    out: dict[str, Any] = {"auc": None, "ks": None, "ap": None}
    out["accuracy"] = _ratio(tp + tn, tn + fp + fn + tp)
    out["precision"], out["recall"] = _ratio(tp, tp + fp), _ratio(tp, tp + fn)
    out["f1"] = _ratio(2 * tp, 2 * tp + fp + fn)
    out |= {"log_loss": None, "brier": None}
    return out | {name: int(value) if whole else float(value) for name, value in counts.items()}


def confusion_chart(cells: list[list[float]]) -> dict:
    sides = ["negative", "positive"]
    return reports.matrix("confusion", "Confusion matrix (rows: truth, columns: prediction)", sides, sides, cells)


def threshold_charts(fpr: Array, tpr: Array, thresholds: Array, recall: Array, precision: Array) -> list[dict]:
    """The ROC, PR and KS curves from points in the order of falling thresholds."""
    roc = {"model": (fpr, tpr), "chance": ([0.0, 1.0], [0.0, 1.0])}
    at = np.clip(thresholds, 0, 1)[::-1]  # the first threshold is infinite
    ks = {"positives": (at, 1 - tpr[::-1]), "negatives": (at, 1 - fpr[::-1]), "ks": (at, (tpr - fpr)[::-1])}
    return [
        reports.curve("roc", "ROC", "false positive rate", "true positive rate", roc),
        reports.curve("pr", "Precision-recall", "recall", "precision", {"model": (recall, precision)}),
        reports.curve("ks", "Kolmogorov-Smirnov", "score", "cumulative share", ks),
    ]


def _score_measures(truth: Array, score: Array, weights: Array | None, ranking: Ranking | None) -> dict[str, Any]:
    from sklearn.metrics import auc

    clipped = np.clip(score, LOG_LOSS_EPSILON, 1 - LOG_LOSS_EPSILON)
    losses = -np.log(np.where(truth, clipped, 1 - clipped))
    weight = np.ones(len(truth)) if weights is None else weights
    out: dict[str, Any] = {
        "log_loss": float(np.average(losses, weights=weight)),
        "brier": float(np.average((truth - score) ** 2, weights=weight)),
    }
    if ranking is not None:
        fpr, tpr, _ = ranking.roc
        out["auc"] = float(auc(fpr, tpr))
        out["ks"] = float(np.max(tpr - fpr))
        out["ap"] = ranking.average_precision
    return out


def _bins(order: Array, truth: Array, score: Array, weights: Array | None, bins: int) -> list[Bin]:
    """The rows in `order`, cut into `bins` parts of (nearly) equal numbers of rows."""
    hits = truth if weights is None else weights * truth
    return [
        Bin(
            len(part),
            score[part[-1]],
            score[part[0]],
            float(hits[part].sum()),
            float(len(part) if weights is None else weights[part].sum()),
        )
        for part in np.array_split(order, min(bins, len(score)))
    ]


def gain_charts(bins: list[Bin]) -> list[dict]:
    """The gain and lift curves and the gains table."""
    hits, weights = np.cumsum([part.hits for part in bins]), np.cumsum([part.weight for part in bins])
    base = hits[-1] / weights[-1]
    rows, cumulative = [], [(0.0, 0.0, None)]
    for part, share, gain in zip(bins, weights / weights[-1], hits / hits[-1], strict=True):
        rate, scores = _ratio(part.hits, part.weight), (part.score_min, part.score_max)
        rows.append([len(rows) + 1, part.rows, *scores, rate, rate / base, share, gain, _ratio(gain, share)])
        cumulative.append((share, gain, _ratio(gain, share)))
    shares, gains = [c[0] for c in cumulative], [c[1] for c in cumulative]
    lifts = [c[2] for c in cumulative[1:]]
    columns = [
        "bin",
        "rows",
        "score_min",
        "score_max",
        "positive_rate",
        "lift",
        "share",
        "gain",
        "cumulative_lift",
    ]
    chance = ([0.0, 1.0], [0.0, 1.0])
    return [
        reports.curve(
            "gain",
            "Cumulative gain",
            "share of rows",
            "share of positives",
            {"model": (shares, gains), "chance": chance},
        ),
        reports.curve(
            "lift",
            "Lift",
            "share of rows",
            "lift",
            {"cumulative": (shares[1:], lifts), "bin": (shares[1:], [r[5] for r in rows])},
        ),
        reports.table("gains", "Gains table", columns, rows),
    ]


def calibration_chart(totals: Array, scores: Array, hits: Array) -> dict:
    """Mean score against observed rate, from the weighted sums of equal-width bins; empty ones are left out."""
    filled = totals > 0
    means, rates = scores[filled] / totals[filled], hits[filled] / totals[filled]
    ideal = ([0.0, 1.0], [0.0, 1.0])
    return reports.curve(
        "calibration", "Calibration", "mean score", "observed rate", {"model": (means, rates), "ideal": ideal}
    )


def _rank(truth: Array, score: Array | None, weights: Array | None) -> Ranking | None:
    """None without scores, or unless both classes weigh something."""
    has_both = _weigh(truth, weights) > 0 and _weigh(~truth, weights) > 0
    return Ranking(truth, score, weights) if score is not None and has_both else None


def _weigh(chosen: Array, weights: Array | None) -> float:
    return float(np.count_nonzero(chosen) if weights is None else weights[chosen].sum())


def _ratio(part: float, whole: float) -> float:
    return float(part / whole) if whole else 0.0
