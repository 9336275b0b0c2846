"""Logistic regression for two classes, by spark.ml."""

from __future__ import annotations

from functools import partial

from ..context import Context
from ..learning.coefficients import binary_coefficients
from ..learning.training import require_two_classes
from ..spark.ml.logistic import STAGES, train_logistic
from ..spark.ml.training_rows import training_rows


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    data = training_rows(ctx)
    require_two_classes(ctx, data.classes)
    train_logistic(ctx, data, partial(binary_coefficients, names=data.names))
