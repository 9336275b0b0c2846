"""The loss of served predictions, and the rule that says when it is worse than the held-out loss."""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
from numpy.typing import NDArray

from ..tabular.columns import label_text
from . import binary_metrics, regression_metrics

Floats = NDArray[np.float64]
JUDGED_DAYS = 7
LEAST_LABELS = 200
MARGIN = 0.2
STANDARD_ERRORS = 3
CAPPED_LOSSES = (1, 3, 9)
FAR_WIDTHS = 3
MOST_FAR_SHARE = 0.05


class HeldOut(NamedTuple):
    error: float
    rows: float = math.inf


class Measured(NamedTuple):
    """`losses` has each row's loss for every kind that can be computed, with the preferred kind first."""

    losses: dict[str, Floats]
    metrics: dict[str, float | None]


def is_worse(losses: Floats, held_out: HeldOut) -> bool:
    """Caps the largest losses, because a few bad labels would inflate both the mean and its standard error.

    Each cap is twice the next loss, which leaves an honest tail as it is. A cap only lowers the mean, so any that
    shows a difference is enough.
    """
    most = min(max(CAPPED_LOSSES), len(losses) // 50)
    largest = np.sort(np.partition(losses, -most - 1)[-most - 1 :])[::-1]
    return any(_exceeds(np.minimum(losses, 2 * largest[count]), held_out) for count in CAPPED_LOSSES if count <= most)


def _exceeds(losses: Floats, held_out: HeldOut) -> bool:
    error = float(losses.mean())
    if error <= (1 + MARGIN) * held_out.error:
        return False
    # The held-out error is an estimate too, and a lucky one would raise an alarm every night. Its variance is not
    # stored, so it is taken to grow with the mean, as that of a low error rate does.
    variance = losses.var(ddof=1) * (1 / len(losses) + held_out.error / error / held_out.rows)
    return error - held_out.error > STANDARD_ERRORS * math.sqrt(variance)


def find_held_out(deployment: dict[str, Any], loss: str) -> HeldOut | None:
    """The SQL function `record_model_days` has a simpler rule for the versions that a run has not pinned."""
    metrics = deployment.get("metrics") or {}
    value = metrics.get("accuracy" if loss == "error_rate" else loss)
    # An evaluation of one class against several others measures an easier problem.
    if value is None or ("tp" in metrics and len(deployment.get("classes") or []) > 2):
        return None
    rows, largest = metrics.get("rows") or math.inf, metrics.get("max_error")
    # Bad labels among the held-out rows would excuse any live error. Older and Spark's evaluations reveal just one.
    if loss == "mae" and "without_slips" in deployment:
        return HeldOut(**deployment["without_slips"])
    if loss == "mae" and largest and rows >= LEAST_LABELS / 4 and value * rows / 2 < largest <= value * rows:
        return HeldOut((value * rows - largest) / (rows - 1), rows - 1)
    return HeldOut(1 - value if loss == "error_rate" else value, rows)


def describe_label_range(training: dict[str, Any], target: str | None) -> dict[str, Any]:
    """What a regression records of its labels, from the sidecar of its table. The scheduler reads `plausible` too."""
    column: dict[str, Any] = next((each for each in training["columns"] if each["name"] == target), {})
    low, high = column.get("min"), column.get("max")
    if not isinstance(low, (int, float)) or not isinstance(high, (int, float)) or not 0 < high - low < 1e300:
        return {}
    margin = FAR_WIDTHS * (high - low)
    return {"label_range": {"min": low, "max": high, "plausible": [low - margin, high + margin]}}


def find_slips(truth: Floats, deployment: dict[str, Any]) -> NDArray[np.bool_]:
    """Labels far outside the training range, if they are few. Many of them are a real change, and must count."""
    low, high = deployment.get("label_range", {}).get("plausible", (-math.inf, math.inf))
    far = (truth < low) | (truth > high)
    return np.asarray(far & (far.sum() <= max(1, MOST_FAR_SHARE * len(truth))))


def spell_classes(values: pd.Series[Any], classes: list[str]) -> NDArray[Any]:
    """Gives 1, 1.0, "1" and true the text of the class that they mean. Other values keep their own text."""

    def fold(text: str) -> str:
        plain = text.strip().lower().removesuffix(".0")
        return {"true": "1", "false": "0"}.get(plain, plain)

    folded = {fold(name): name for name in classes}
    # Millions of rows share a few texts.
    codes, distinct = pd.factorize(values)
    texts = [text if text in classes else folded.get(fold(text), text) for text in map(label_text, distinct.tolist())]
    return np.array(texts, object).take(np.asarray(codes))


def measure_numbers(truth: Floats, predicted: Floats) -> Measured:
    measured = regression_metrics.measure(truth, predicted, None)
    return Measured({"mae": np.abs(truth - predicted)}, {name: measured[name] for name in ("rmse", "bias")})


def measure_classes(truth: NDArray[Any], predicted: NDArray[Any], probabilities: dict[str, Floats]) -> Measured:
    """Classes are texts. A class that the version does not know has the probability 0."""
    losses = {"error_rate": (truth != predicted).astype(np.float64)}
    metrics: dict[str, float | None] = {"accuracy": float((truth == predicted).mean())}
    if not probabilities:
        return Measured(losses, metrics)
    likely = np.zeros(len(truth))
    for name, shares in probabilities.items():
        likely = np.where(truth == name, shares, likely)
    if len(probabilities) == 2:
        name = max(probabilities)
        metrics["auc"] = binary_metrics.measure(truth == name, probabilities[name], predicted == name, None)["auc"]
    least = binary_metrics.LOG_LOSS_EPSILON
    return Measured({"log_loss": -np.log(np.clip(likely, least, 1 - least))} | losses, metrics)
