"""Support vector machines for labels, with calibrated probabilities, and for numbers."""

from __future__ import annotations

from typing import Any

import numpy as np
from sklearn.svm import SVC, SVR, LinearSVC, LinearSVR

from ..context import Context
from ..errors import InvalidInput
from ..learning.supervised import Fitted, arguments, train
from ..learning.training import LIBLINEAR_MAX, TrainingSet, require_within, training_set
from ..tabular.columns import label_text

CALIBRATION_FOLDS = 5
KERNEL_ITERATIONS = 10_000_000  # This is libsvm's own limit, without which a fit on unscaled features may not end.


def run(ctx: Context) -> None:
    data = training_set(ctx, ctx.params["task"])
    require_within(data, LIBLINEAR_MAX, "too large for the solver; standardise the features first")
    if data.task == "regression" and np.abs(data.y).max() > LIBLINEAR_MAX:
        raise InvalidInput(f'label column "{ctx.params["y_col"]}" has values beyond ±{LIBLINEAR_MAX:.2g}; scale it')
    if data.weights is not None:
        data = data.take(np.flatnonzero(data.weights))  # A fold of the calibration could have no other rows.
    if ctx.params["kernel"] != "linear" and len(data.x) > ctx.params["max_rows"]:
        raise InvalidInput(
            f"the table has {len(data.x)} rows, and the time of kernel {ctx.params['kernel']} grows quadratically; "
            f"take a sample, choose kernel linear, or raise max_rows ({ctx.params['max_rows']})"
        )
    train(ctx, data, fit)


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    from sklearn.calibration import CalibratedClassifierCV

    model = machine(ctx, data.task)
    if data.task != "regression":
        model = CalibratedClassifierCV(model, cv=calibration_folds(ctx, data), ensemble=False)
    return Fitted(model.fit(data.x, data.y, sample_weight=data.weights), {})


def machine(ctx: Context, task: str) -> Any:
    is_regression = task == "regression"
    given = arguments(ctx, "C", "tol", *(["epsilon"] if is_regression else []))
    if ctx.params["kernel"] == "linear":
        make = LinearSVR if is_regression else LinearSVC
        return make(**given, dual=is_regression, max_iter=ctx.params["max_iter"] or 1000, random_state=0)
    given |= arguments(ctx, "kernel", "gamma", "degree", "coef0")
    return (SVR if is_regression else SVC)(**given, max_iter=ctx.params["max_iter"] or KERNEL_ITERATIONS)


def calibration_folds(ctx: Context, data: TrainingSet) -> int:
    classes, counts = np.unique(data.y, return_counts=True)
    if counts.min() < 2:
        raise InvalidInput(
            f'label "{label_text(classes.tolist()[counts.argmin()])}" of column "{ctx.params["y_col"]}" occurs '
            "in only one row, and calibrating probabilities needs two of each; add rows, or leave that one out",
            column=ctx.params["y_col"],
        )
    return min(CALIBRATION_FOLDS, int(counts.min()))
