"""Logistic regression for two or more classes, by spark.ml."""

from __future__ import annotations

from functools import partial

from ..context import Context
from ..learning.coefficients import class_coefficients
from ..spark.ml.logistic import STAGES, train_logistic
from ..spark.ml.training_rows import training_rows


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    data = training_rows(ctx)
    train_logistic(ctx, data, partial(class_coefficients, names=data.names, classes=data.classes))
