"""Measures and charts of a regression.

`truth` and `predicted` have shape (rows,), float64, finite; `weights` too, or None: every row weighs 1. A residual is
truth - prediction. A measure that does not exist for the data is null.

scikit-learn is imported where it is used, because the operators on Spark share the rest and run without it.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from ..artifacts import reports
from ..runtime.compat import zip
from ..tabular.distribution import histogram

Array = np.ndarray
QUANTILES = (0, 0.01, 0.05, 0.25, 0.5, 0.75, 0.95, 0.99, 1)
SPREAD = (0.1, 0.5, 0.9)
BATCH_ROWS = 65_536  # Estimators copy what they are given to predict.


def measure(truth: Array, predicted: Array, weights: Array | None) -> dict[str, Any]:
    """mae, mse, rmse, r2, mape, median_ae, max_error, bias, rows.

    mape is a fraction (0.1 is 10 %), null where a true value is 0. r2 is null where all true values are equal. bias is
    the mean of prediction - truth.
    """
    from sklearn.metrics import (
        max_error,
        mean_absolute_error,
        mean_absolute_percentage_error,
        mean_squared_error,
        median_absolute_error,
        r2_score,
    )

    used = np.ones(len(truth), dtype=bool) if weights is None else weights > 0
    mse = float(mean_squared_error(truth, predicted, sample_weight=weights))
    out: dict[str, Any] = {
        "mae": float(mean_absolute_error(truth, predicted, sample_weight=weights)),
        "mse": mse,
        "rmse": mse**0.5,
        "r2": None,
        "mape": None,
        "median_ae": float(median_absolute_error(truth, predicted, sample_weight=weights)),
        "max_error": float(max_error(truth[used], predicted[used])),
        "bias": float(np.average(predicted - truth, weights=weights)),
        "rows": len(truth),
    }
    if np.ptp(truth[used]) > 0:
        out["r2"] = float(r2_score(truth, predicted, sample_weight=weights))
    if (truth[used] != 0).all():
        of_used = None if weights is None else weights[used]
        out["mape"] = float(mean_absolute_percentage_error(truth[used], predicted[used], sample_weight=of_used))
    return out


def describe_slips(truth: Array, predicted: Array) -> dict[str, Any]:
    """The MAE without the few rows that each outweigh all ordinary rows together, if there are any."""
    losses, count = np.abs(truth - predicted), len(truth) // 20
    if len(truth) < 50 or losses.max() * count < losses.sum() / 2:
        return {}
    # Where nearly all labels are equal, as with insurance claims, the few others are what the model is for.
    if np.ptp(np.quantile(truth, (0.05, 0.95))) == 0:
        return {}
    ordered = np.sort(losses)
    slips = np.flatnonzero((ordered[1:] > np.cumsum(ordered)[:-1])[-count:])
    if len(slips) == 0:
        return {}
    rows = len(truth) - count + int(slips[0])
    return {"without_slips": {"error": float(ordered[:rows].mean()), "rows": rows}}


def training_measures(model: Any, data: Any) -> dict[str, float | None]:
    """How a fitted model does on the TrainingSet `data`: train_accuracy, or train_r2, train_mae and train_rmse."""
    from sklearn import config_context

    from ..runtime.parallel import map_ahead

    def predict(start: int) -> Array:
        with config_context(assume_finite=True):  # The fit has checked these rows.
            return model.predict(data.x[start : start + BATCH_ROWS])

    # A forest with n_jobs has threads of its own.
    apply = map_ahead if len(data.x) > BATCH_ROWS and getattr(model, "n_jobs", None) in (None, 1) else map
    predicted = np.concatenate(list(apply(predict, range(0, len(data.x), BATCH_ROWS))))
    if data.task == "classification":
        return {"train_accuracy": float(np.average(predicted == data.y, weights=data.weights))}
    measured = measure(data.y, np.asarray(predicted, dtype=np.float64), data.weights)
    return {f"train_{name}": measured[name] for name in ("r2", "mae", "rmse")}


def charts(truth: Array, predicted: Array, bins: int) -> list[dict[str, Any]]:
    """Histogram of the residuals, truth and residuals over the prediction, and quantiles of the residuals.

    They count rows, whatever these weigh.
    """
    residuals = truth - predicted
    return [
        residual_chart(*histogram(residuals, bins)),
        *_by_prediction(truth, predicted, residuals, bins),
        quantile_chart(np.quantile(residuals, QUANTILES), np.quantile(np.abs(residuals), QUANTILES)),
    ]


def residual_chart(counts: Array, edges: Array) -> dict[str, Any]:
    bars = [(f"{(low + high) / 2:.4g}", int(n)) for n, low, high in zip(counts, edges, edges[1:], strict=False)]
    return reports.bar("residuals", "Residuals (truth - prediction)", "residual (middle of the bin)", "rows", bars)


def _by_prediction(truth: Array, predicted: Array, residuals: Array, bins: int) -> list[dict[str, Any]]:
    """Rows ordered by prediction and cut into `bins` parts of (nearly) equal numbers of rows."""
    order = np.argsort(predicted, kind="stable")
    parts = [part for part in np.array_split(order, bins) if len(part)]
    means = [float(predicted[part].mean()) for part in parts]
    spreads = [np.quantile(residuals[part], SPREAD) for part in parts]
    return prediction_charts(means, [float(truth[part].mean()) for part in parts], spreads)


def prediction_charts(means: list[float], truths: list[float], spreads: list[Array]) -> list[dict[str, Any]]:
    """Curves through bins of rows, from each one's mean prediction, mean truth and SPREAD quantiles of residuals."""
    low, middle, high = zip(*spreads, strict=True)
    actual = {"model": (means, truths), "ideal": (means, means)}
    spread = {"10 %": (means, low), "median": (means, middle), "90 %": (means, high)}
    return [
        reports.curve("actual", "Truth by prediction", "mean prediction", "mean truth", actual),
        reports.curve("spread", "Residuals by prediction", "mean prediction", "residual", spread),
    ]


def quantile_chart(residuals: Array, absolute: Array) -> dict[str, Any]:
    """The table of the QUANTILES of the residuals and of their absolute values."""
    rows = np.column_stack([QUANTILES, residuals, absolute]).tolist()
    return reports.table("quantiles", "Quantiles of the errors", ["quantile", "residual", "absolute_error"], rows)
