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


class HeldOut(NamedTuple):
    error: float
    rows: float = math.inf


class Measured(NamedTuple):
    """`losses` has each row's loss for every kind that can be computed, with the preferred kind first."""

    losses: dict[str, Floats]
    metrics: dict[str, float | None]


def is_worse(losses: Floats, held_out: HeldOut) -> bool:
    error = float(losses.mean())
    if error <= (1 + MARGIN) * held_out.error:
        return False
    # The held-out error is an estimate too, and a lucky one would raise an alarm every night. Its variance is not
    # stored, so it is taken to grow with the mean, as that of a low error rate does.
    variance = losses.var(ddof=1) * (1 / len(losses) + held_out.error / error / held_out.rows)
    return error - held_out.error > STANDARD_ERRORS * math.sqrt(variance)


def find_held_out(deployment: dict[str, Any], loss: str) -> HeldOut | None:
    """The SQL function `record_model_days` has the same rule for the versions that a run has not pinned."""
    metrics = deployment.get("metrics") or {}
    value = metrics.get("accuracy" if loss == "error_rate" else loss)
    # An evaluation of one class against several others measures an easier problem.
    if value is None or ("tp" in metrics and len(deployment.get("classes") or []) > 2):
        return None
    return HeldOut(1 - value if loss == "error_rate" else value, metrics.get("rows") or math.inf)


def spell_classes(values: pd.Series[Any], classes: list[str]) -> pd.Series[Any]:
    """Gives 1, 1.0, "1" and true the text of the class that they mean. Other values keep their own text."""

    def fold(text: str) -> str:
        plain = text.strip().lower().removesuffix(".0")
        return {"true": "1", "false": "0"}.get(plain, plain)

    folded = {fold(name): name for name in classes}
    texts = {value: label_text(value) for value in values.unique()}
    return values.map(
        {value: text if text in classes else folded.get(fold(text), text) for value, text in texts.items()}
    )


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
