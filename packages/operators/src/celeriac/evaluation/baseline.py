"""Compares a model with always answering the commonest label, or the mean, of the evaluated rows.

Everything follows from sums that an evaluation has anyway, so Spark needs no further pass.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from ..context import Context
from ..context.review import BASELINE, CHECKED
from . import binary_metrics, multiclass_metrics

LEAST_SKILL = 0.05
FEWEST_ROWS = 100
USEFUL_AUC = 0.6
PERFECT_SKILL, PERFECT_R2, PERFECT_ROWS = 0.995, 0.999, 200
MANY_CLASSES = 100
_COUNTED = ("accuracy", "precision", "recall", "f1", "weighted_f1", "kappa")


class Comparison(NamedTuple):
    model: dict[str, float]
    baseline: dict[str, float]
    # R², or the balanced accuracy scaled so that guessing is 0. None if all rows have the same label.
    skill: float | None
    label: str | None = None  # The baseline of a classifier always gives this answer.
    recalls: dict[str, float] | None = None

    def to_metrics(self, prefix: str = "") -> dict[str, float]:
        own = self.model | ({} if self.skill is None else {"beats_baseline": int(self.skill >= LEAST_SKILL)})
        baseline = {f"baseline_{prefix}{name}": value for name, value in self.baseline.items()}
        return {prefix + name: value for name, value in own.items()} | baseline


def compare_classes(metrics: dict[str, Any], cells: NDArray[Any], names: Sequence[str]) -> Comparison:
    """`cells` is the confusion matrix, with the truth in its rows."""
    each = multiclass_metrics.per_class(cells)
    present, commonest = np.flatnonzero(each.rows), int(each.rows.argmax())
    shares, chance = each.rows[present] / each.rows.sum(), 1 / len(present)
    guessed = np.zeros_like(cells)
    guessed[:, commonest] = each.rows
    counted = multiclass_metrics.count_measures(guessed, 0)
    baseline = {name: counted[name] for name in _COUNTED}
    baseline |= {"auc": 0.5, "log_loss": float(shares @ np.log(1 / shares))}
    balanced = float(each.recall[present].mean())
    return Comparison(
        _keep_measured({name: metrics.get(name) for name in ("accuracy", "auc")}, metrics)
        | {"balanced_accuracy": balanced},
        _keep_measured(baseline, metrics) | {"balanced_accuracy": chance},
        (balanced - chance) / (1 - chance) if len(present) > 1 else None,
        names[commonest],
        {names[index]: float(each.recall[index]) for index in map(int, present)},
    )


def compare_binary(metrics: dict[str, Any], negative: str | None, positive: str) -> Comparison:
    """`negative` is None if it stands for several labels."""
    cells = np.array([[metrics["tn"], metrics["fp"]], [metrics["fn"], metrics["tp"]]], dtype=np.float64)
    found = compare_classes(metrics, cells, [f"not {positive}" if negative is None else negative, positive])
    share = float(cells[1].sum() / cells.sum())
    counts = {"fp": 1 - share, "tp": share} if found.label == positive else {"tn": 1 - share, "fn": share}
    counted = binary_metrics.count_measures({"tn": 0.0, "fp": 0.0, "fn": 0.0, "tp": 0.0} | counts, whole=False)
    baseline = {name: counted[name] for name in ("precision", "recall", "f1")}
    baseline |= {"ks": 0.0, "ap": share, "brier": share * (1 - share)}
    return found._replace(baseline=found.baseline | _keep_measured(baseline, metrics))


def measure_mean(truth: NDArray[Any], weights: NDArray[Any] | None) -> dict[str, float]:
    """The errors of always answering the mean."""
    errors = np.abs(truth - np.average(truth, weights=weights))
    mae, mse = (float(np.average(each, weights=weights)) for each in (errors, errors**2))
    return {"baseline_mae": mae, "baseline_rmse": mse**0.5}


def compare_regression(metrics: dict[str, Any]) -> Comparison:
    """`metrics` must include those of `measure_mean`."""
    baseline = {"r2": 0.0, "mae": metrics["baseline_mae"], "rmse": metrics["baseline_rmse"]}
    return Comparison({"rmse": metrics["rmse"]}, _keep_measured(baseline, metrics), metrics["r2"])


def average_folds(folds: Sequence[Comparison]) -> Comparison:
    skills = [fold.skill for fold in folds if fold.skill is not None]
    return Comparison(
        _average([fold.model for fold in folds]),
        _average([fold.baseline for fold in folds]),
        float(np.mean(skills)) if skills else None,
        Counter(fold.label for fold in folds).most_common(1)[0][0],
        _average([fold.recalls or {} for fold in folds]),
    )


def judge(ctx: Context, comparison: Comparison, rows: int, prefix: str = "") -> dict[str, float]:
    """Warns unless the model clearly beats the baseline, and returns the metrics that the report gains."""
    if comparison.label is not None:
        ctx.value("baseline_label", comparison.label[:200])
    if comparison.skill is not None and comparison.skill < LEAST_SKILL and rows >= FEWEST_ROWS:
        ctx.warn("no_better_than_baseline", _describe_failure(comparison))
    is_regression = comparison.label is None
    # R² is a squared measure, so it must come nearer to 1.
    if (comparison.skill or 0) >= (PERFECT_R2 if is_regression else PERFECT_SKILL) and rows >= PERFECT_ROWS:
        score = f"R² is {comparison.skill:.4f}" if is_regression else f"Accuracy is {comparison.model['accuracy']:.4f}"
        ctx.review.perfect_score = f"{score} on {rows} held-out rows"
    ctx.review.settle(CHECKED, BASELINE)
    classes = [each for each in ctx.table(0).sidecar.get("classes") or () if isinstance(each, str)]
    is_crowded = len(classes) >= MANY_CLASSES or ctx.has_warned("many_classes")
    return comparison.to_metrics(prefix) | ({"many_classes": 1} if is_crowded else {})


def warn_of_many_classes(ctx: Context, labels: Collection[object], target: str) -> None:
    if (count := sum(isinstance(label, str) for label in labels)) >= MANY_CLASSES:
        ctx.warn(
            "many_classes",
            f'The target "{target}" has {count} different texts, and the model learns each as a class. '
            "If they stand for numbers, upload the column with the type amount. Otherwise merge rare classes.",
        )


def _describe_failure(comparison: Comparison) -> str:
    model, baseline, _, label, recalls = comparison
    advice = "Add features that say more about the label, or try another algorithm."
    if label is None:
        errors = [f"{each:,.0f}" if each >= 100 else f"{each:.3g}" for each in (model["rmse"], baseline["rmse"])]
        return f"The model's error (RMSE) is {errors[0]}; always answering the mean gives {errors[1]}. {advice}"
    if model.get("auc", 0) >= USEFUL_AUC:
        remedy = "another threshold, or " if "ks" in baseline else ""
        advice = f"Its scores do rank the rows (AUC {model['auc']:.2f}), so try {remedy}class_weight: balanced."
    missed = ""
    if recalls:
        name, recall = min(recalls.items(), key=lambda each: each[1])
        missed = f'The model finds {recall:.0%} of "{name}". '
    return (
        f'{missed}Accuracy is {model["accuracy"]:.3g}; always answering "{label}" gives {baseline["accuracy"]:.3g}. '
        + advice
    )


def _keep_measured(values: dict[str, Any], metrics: dict[str, Any]) -> dict[str, float]:
    return {name: value for name, value in values.items() if value is not None and metrics.get(name) is not None}


def _average(parts: Sequence[dict[str, float]]) -> dict[str, float]:
    shared = [name for name in parts[0] if all(name in part for part in parts)]
    return {name: float(np.mean([part[name] for part in parts])) for name in shared}
