"""scikit-learn's gradient boosting on histograms, which takes missing values and categories as they are."""

from __future__ import annotations

import contextlib
import io
import re
import warnings

from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor

from ..artifacts import reports
from ..context import Context
from ..learning.boosting import categorical, report_round, train_boosted
from ..learning.supervised import Fitted, arguments
from ..learning.training import TrainingSet


class RoundLines(io.TextIOBase):
    """Turns the "[3/100]" of a verbose fit into progress. A fit in steps would bin the table again at each."""

    def __init__(self, ctx: Context) -> None:
        self._ctx = ctx
        self.has_matched = False

    def write(self, text: str) -> int:
        if found := re.match(r"\[(\d+)/", text):
            self.has_matched = True
            report_round(self._ctx, int(found[1]))
        return len(text)


def run(ctx: Context) -> None:
    train_boosted(ctx, fit)


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    patience = ctx.params["n_iter_no_change"]
    make = HistGradientBoostingRegressor if data.task == "regression" else HistGradientBoostingClassifier
    model = make(
        **arguments(ctx, "learning_rate", "max_leaf_nodes", "max_depth", "min_samples_leaf", "l2_regularization"),
        **arguments(ctx, "validation_fraction", "random_state"),
        max_iter=ctx.params["n_estimators"],
        categorical_features=categorical(data) or None,
        early_stopping=patience is not None,
        n_iter_no_change=patience or 1,
        verbose=2,
    )
    with contextlib.redirect_stdout(RoundLines(ctx)) as lines:
        model.fit(data.x, data.y, sample_weight=data.weights)
    if not lines.has_matched:
        warnings.warn("rounds are not reported: this scikit-learn prints them in an unknown format", stacklevel=1)
    charts = []
    if patience is not None:
        rounds = range(len(model.train_score_))
        losses = {"training": (rounds, -model.train_score_), "validation": (rounds, -model.validation_score_)}
        charts.append(reports.curve("loss", "Loss by round", "round", "loss", losses))
    return Fitted(model.set_params(verbose=0), {"rounds": int(model.n_iter_)}, charts)
