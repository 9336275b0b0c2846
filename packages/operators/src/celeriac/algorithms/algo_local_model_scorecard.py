"""A scorecard: logistic regression on weights of evidence, told as points for each bin."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
from sklearn.linear_model import LogisticRegression

from ..artifacts import reports
from ..artifacts.transforms import read_transform
from ..context import Context
from ..errors import InvalidInput
from ..learning.coefficients import binary_coefficients
from ..learning.estimators import Scorecard
from ..learning.supervised import Fitted, arguments, train
from ..learning.training import TrainingSet, class_labels, distinct_labels, require_two_classes, training_set
from ..runtime.compat import zip

Binned = dict[str, dict[str, Any]]


def run(ctx: Context) -> None:
    binned = binned_columns(ctx)
    if not binned:
        raise InvalidInput("the table has no weights of evidence; add algo_local_binning (output woe) upstream")
    data = training_set(ctx, candidates=list(binned))
    require_two_classes(ctx, distinct_labels(data.y))
    for name, values in zip(data.names, data.x.T, strict=True):
        if name not in binned or not np.isin(values, [each["woe"] for each in binned[name]["bins"]]).all():
            raise InvalidInput(
                f'feature "{name}" does not hold the weights of evidence of algo_local_binning; bin it as the '
                "last step, or leave it out of x_cols",
                column=name,
            )
    train(ctx, data, lambda _, weighted: fit(ctx, weighted, binned))


def binned_columns(ctx: Context) -> Binned:
    """The bins of the table's columns that hold weights of evidence, by the names that these have here."""
    source = ctx.table(0)
    found: Binned = {}
    for step in map(read_transform, source.transforms):
        if step.kind == "binning" and step.state["output"] == "woe":
            found |= {spec["name"] + (step.state["suffix"] or ""): spec for spec in step.state["columns"]}
        elif step.kind == "rename":
            found = {step.state["rename"].get(name, name): spec for name, spec in found.items()}
    return {name: found[name] for name in source.schema.names if name in found}


def fit(ctx: Context, data: TrainingSet, binned: Binned) -> Fitted:
    classes, positive = class_labels(ctx, data)
    model = LogisticRegression(**arguments(ctx, "C", "max_iter", "tol")).fit(data.x, data.y, data.weights)
    factor = ctx.params["pdo"] / math.log(2)
    offset = ctx.params["base_points"] - factor * math.log(ctx.params["base_odds"])
    card = Scorecard(model, classes.index(positive), offset, factor)
    summary = binary_coefficients(model.coef_, model.intercept_, data.names)
    charts = card_charts(card, [binned[name] for name in data.names])
    return Fitted(card, {"iterations": int(model.n_iter_.max())}, charts, {"summary": summary})


def card_charts(card: Scorecard, specs: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """The points of a row are those of the first line plus those of its bin of each feature."""
    sign = 1 if card.positive_index == 1 else -1  # The regression's coefficients lead towards the greater label.
    intercept, coefficients = sign * card.wrapped.intercept_[0], sign * card.wrapped.coef_[0]
    lines = [["(base)", None, None, None, None, card.offset - card.factor * intercept]]
    features = []
    for spec, coefficient in zip(specs, coefficients, strict=True):
        points = [0.0 - card.factor * coefficient * each["woe"] for each in spec["bins"]]
        for each, worth in zip(spec["bins"], points, strict=True):
            lines.append([spec["name"], each["label"], each["rows"], each["positives"], each["woe"], worth])
        features.append([spec["name"], spec["iv"], coefficient, min(points), max(points)])
    return [
        reports.table("scorecard", "Scorecard", ["feature", "bin", "rows", "positives", "woe", "points"], lines),
        reports.table("features", "Features", ["feature", "iv", "coefficient", "min_points", "max_points"], features),
    ]
