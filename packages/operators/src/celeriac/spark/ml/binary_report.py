"""Measures and charts of a binary classifier from `key`, `truth`, `predicted`, `score` and `weight`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np
import pandas as pd

from ...artifacts.reports import CURVE_POINTS
from ...evaluation import binary_metrics
from ...evaluation.binary_metrics import LOG_LOSS_EPSILON, Bin
from ..arrow import to_arrow
from ..lazy import F
from .evaluated_rows import WHOLE
from .ranking import rank_measures

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

_COUNTS = {
    "tn": "if(NOT truth AND NOT predicted, weight, 0)",
    "fp": "if(NOT truth AND predicted, weight, 0)",
    "fn": "if(truth AND NOT predicted, weight, 0)",
    "tp": "if(truth AND predicted, weight, 0)",
    "rows": "1",
    "positives": "int(truth)",
}
_LOSSES = {
    "log_loss": f"-weight * ln(greatest(if(truth, score, 1 - score), {LOG_LOSS_EPSILON}))",
    "brier": "weight * pow(int(truth) - score, 2)",
}
_CALIBRATION = {"total": "weight", "scores": "weight * score", "hits": "weight * int(truth)"}


def binary_report(
    scored: DataFrame, rows: int, bins: int, *, has_scores: bool, has_weights: bool
) -> tuple[dict[int, dict[str, Any]], list[dict[str, Any]]]:
    """The measures of each key, and the charts of the whole table, which has `rows` rows."""
    sums = [F.expr(f"sum({term})").alias(name) for name, term in (_COUNTS | _LOSSES | _CALIBRATION).items()]
    by_bin = scored.groupBy("key", F.expr(f"least(floor(score * {bins}), {bins - 1}) AS bin")).agg(*sums)
    cells = to_arrow(by_bin).to_pandas().sort_values("bin")
    ends = _bin_ends(rows, bins)
    ranks = rank_measures(scored, _is_drawn(ends), rows) if has_scores else {}
    measured = {}
    for key, total in cells.groupby("key").sum().iterrows():
        measured[key] = binary_metrics.count_measures(total[list(_COUNTS)].to_dict(), whole=not has_weights)
        if has_scores and total["total"]:
            measured[key] |= {name: float(total[name] / total["total"]) for name in _LOSSES}
        if key in ranks:
            measured[key] |= {name: ranks[key][name] for name in ("auc", "ks", "ap")}
    whole = measured[WHOLE]
    charts = [binary_metrics.confusion_chart([[whole["tn"], whole["fp"]], [whole["fn"], whole["tp"]]])]
    if WHOLE in ranks:
        points = pd.DataFrame(ranks[WHOLE]["points"])
        charts += [*_curves(points), *binary_metrics.gain_charts(_bins(points, ends))]
        charts.append(binary_metrics.calibration_chart(*cells[cells["key"] == WHOLE][list(_CALIBRATION)].to_numpy().T))
    return measured, charts


def _bin_ends(rows: int, bins: int) -> list[int]:
    """0, and the number of rows up to the end of each bin; the first bins take the rows that are left over."""
    size, more = divmod(rows, min(bins, rows))
    return [index * size + min(index, more) for index in range(min(bins, rows) + 1)]


def _is_drawn(ends: list[int]) -> str:
    """Charts need the scores on both sides of each bin's end, and those where either rate passes a further step."""
    at_end = f"exists(array({', '.join(map(str, ends))}), e -> e BETWEEN n_upto - n AND n_upto)"
    at_step = [
        f"floor({CURVE_POINTS} * {s}_upto / {s}_all) > floor({CURVE_POINTS} * ({s}_upto - {s}) / {s}_all)"
        for s in ("pos", "neg")
    ]
    return f"key = {WHOLE} AND ({' OR '.join([*at_step, at_end])})"


def _curves(points: pd.DataFrame) -> list[dict[str, Any]]:
    weighing = points[points["pos_upto"] + points["neg_upto"] > 0]
    tp, fp, scores = weighing[["pos_upto", "neg_upto", "score"]].to_numpy().T
    tpr, fpr = np.r_[0, tp / tp[-1]], np.r_[0, fp / fp[-1]]
    return binary_metrics.threshold_charts(fpr, tpr, np.r_[np.inf, scores], tpr, np.r_[1, tp / (tp + fp)])


def _bins(points: pd.DataFrame, ends: list[int]) -> list[Bin]:
    """Rows of one score that lie in two bins are shared between them in proportion."""

    def point_of(row: int) -> pd.Series:
        return points.iloc[points["n_upto"].searchsorted(row)]

    def upto(row: int, side: str) -> float:
        point = point_of(row)
        return point[f"{side}_upto"] - point[side] * ((point["n_upto"] - row) / point["n"])

    bins = []
    for start, end in zip(ends, ends[1:]):
        hits, others = (upto(end, side) - upto(start, side) for side in ("pos", "neg"))
        bins.append(Bin(end - start, point_of(end)["score"], point_of(start + 1)["score"], hits, hits + others))
    return bins
