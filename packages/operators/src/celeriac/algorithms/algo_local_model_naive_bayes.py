"""Naive Bayes for measurements, counts or flags."""

from __future__ import annotations

import numpy as np

from ..context import Context
from ..errors import InvalidInput
from ..learning.supervised import Fitted, arguments, train
from ..learning.training import TrainingSet, require_squares, training_set


def run(ctx: Context) -> None:
    data = training_set(ctx)
    require_squares(data)
    train(ctx, data, fit)


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    from sklearn.naive_bayes import BernoulliNB, ComplementNB, GaussianNB, MultinomialNB

    distribution = ctx.params["distribution"]
    if distribution == "gaussian":
        model = GaussianNB(**arguments(ctx, "var_smoothing"))
    elif distribution == "bernoulli":
        model = BernoulliNB(**arguments(ctx, "alpha", "binarize"))
    else:
        require_counts(data, distribution)
        model = (MultinomialNB if distribution == "multinomial" else ComplementNB)(**arguments(ctx, "alpha"))
    return Fitted(model.fit(data.x, data.y, sample_weight=data.weights), {})


def require_counts(data: TrainingSet, distribution: str) -> None:
    is_negative = data.x.min(axis=0) < 0
    if is_negative.any():
        name = data.names[int(np.argmax(is_negative))]
        raise InvalidInput(
            f'feature "{name}" has negative values, and distribution {distribution} takes counts; '
            "do not standardise them, or choose gaussian",
            column=name,
        )
