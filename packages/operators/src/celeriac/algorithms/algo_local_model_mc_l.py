"""Logistic regression for two or more classes."""

from __future__ import annotations

from typing import Any, Union

import numpy as np
import sklearn
from sklearn.linear_model import LogisticRegression
from sklearn.multiclass import OneVsRestClassifier

from ..context import Context
from ..evaluation.regression_metrics import training_measures
from ..learning.coefficients import class_coefficients
from ..learning.training import (
    TrainingSet,
    advise_on_liblinear,
    class_labels,
    class_task,
    label_weights,
    model_facts,
    require_finite,
    require_liblinear,
    training_set,
)
from ..learning.watched_fit import watched_fit
from ..runtime.heap import reuse_freed_memory
from ..sklearn_compat import map_logistic, parse_version
from ..sklearn_compat.records import Mapping

STAGES = 3  # reading, fitting, writing: the solvers tell nothing while they run
OWN = ("x_cols", "y_col", "pre_value", "rare_positive", "weight_col", "scheme")
OF_TWO_CLASSES = {"multi_class": None, "dual": False, "intercept_scaling": 1.0}  # what map_logistic takes as well

Model = Union[LogisticRegression, OneVsRestClassifier]


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    train_classes(ctx, training_set(ctx), Mapping(ctx.params))


def train_classes(ctx: Context, data: TrainingSet, given: Mapping) -> None:
    """`given` has the parameters in this algorithm's terms."""
    classes, positive = class_labels(ctx, data)
    class_weight, weights = label_weights(ctx, data, classes)
    model = estimator(given.kwargs, class_weight)
    if solver(model) == "liblinear":
        require_liblinear(data)
        advise_on_liblinear(data)
    ctx.progress(1, STAGES, f"fitting {len(data.x)} rows, {len(data.names)} features", at_once=True)
    with watched_fit() as fit, reuse_freed_memory(len(data.x)):
        if isinstance(model, OneVsRestClassifier):
            model.fit(data.x, data.y)
        else:
            model.fit(data.x, data.y, sample_weight=weights)
    for part in parts(model):
        require_finite(part.coef_)
    iterations = max(int(np.max(part.n_iter_)) for part in parts(model))
    if not fit.converged:
        print(f"the solver stopped after max_iter = {ctx.params['max_iter']} iterations without reaching tol")
    facts = model_facts(
        ctx,
        data,
        task=class_task(classes),
        classes=classes,
        positive=positive,
        compat=given.records,
        metrics={
            "iterations": iterations,
            **training_measures(model, data),
            **fit.metrics(),
        },
        summary=summary(model, classes, data),
    )
    ctx.progress(2, STAGES, "writing", at_once=True)
    ctx.write_model(0, model, facts)
    ctx.progress(STAGES, STAGES, "trained")


def estimator(params: dict[str, Any], class_weight: Any) -> Model:
    """multinomial: one problem over all classes; ovr: per class, that one against the rest."""
    given = OF_TWO_CLASSES | {name: value for name, value in params.items() if name not in OWN}
    rest = params["scheme"] == "ovr"
    given["solver"] = given["solver"] or ("liblinear" if rest else "lbfgs")
    given["class_weight"] = class_weight
    mapping = map_logistic(given, parse_version(sklearn.__version__))
    model = LogisticRegression(**mapping.kwargs)
    return OneVsRestClassifier(model) if rest else model


def solver(model: Model) -> str:
    return model.estimator.solver if isinstance(model, OneVsRestClassifier) else model.solver


def parts(model: Model) -> list[LogisticRegression]:
    return list(model.estimators_) if isinstance(model, OneVsRestClassifier) else [model]


def summary(model: Model, classes: list[Any], data: TrainingSet) -> dict[str, Any]:
    weights = np.concatenate([part.coef_ for part in parts(model)])
    intercepts = np.concatenate([np.atleast_1d(part.intercept_) for part in parts(model)])
    return class_coefficients(weights, intercepts, data.names, classes)
