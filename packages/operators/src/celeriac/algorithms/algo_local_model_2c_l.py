"""Logistic regression for any number of classes."""

from __future__ import annotations

import numpy as np
import sklearn
from sklearn.linear_model import LogisticRegression

from ..context import Context
from ..evaluation.regression_metrics import training_measures
from ..learning.coefficients import binary_coefficients
from ..learning.training import (
    advise_on_liblinear,
    class_labels,
    label_weights,
    model_facts,
    narrow_labels,
    require_finite,
    require_liblinear,
    training_set,
)
from ..learning.watched_fit import watched_fit
from ..runtime.heap import reuse_freed_memory
from ..sklearn_compat import map_logistic, parse_version
from ..sklearn_compat.records import Mapping
from .algo_local_model_mc_l import train_classes

STAGES = 3  # reading, fitting, writing: the solvers tell nothing while they run
OWN = ("x_cols", "y_col", "pre_value", "rare_positive", "weight_col")


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    data = training_set(ctx)
    classes, positive = class_labels(ctx, data)
    if len(classes) > 2:
        multiclass = map_to_multiclass(ctx)
        ctx.compat(multiclass.records)
        train_classes(ctx, data, multiclass)
        return
    if ctx.params["solver"] == "liblinear":
        require_liblinear(data)
        advise_on_liblinear(data)
    given = {name: value for name, value in ctx.params.items() if name not in OWN}
    class_weight, weights = label_weights(ctx, data, classes)
    mapping = map_logistic(given | {"class_weight": class_weight}, parse_version(sklearn.__version__))
    ctx.compat(mapping.records)
    ctx.progress(1, STAGES, f"fitting {len(data.x)} rows, {len(data.names)} features", at_once=True)
    checked = sklearn.config_context(assume_finite=True)  # `training_set` has refused other values.
    with watched_fit() as fit, checked, reuse_freed_memory(len(data.x)):
        model = LogisticRegression(**mapping.kwargs).fit(data.x, narrow_labels(data.y, classes), sample_weight=weights)
    model.classes_ = model.classes_.astype(data.y.dtype)
    require_finite(model.coef_)
    iterations = int(np.max(model.n_iter_))
    if not fit.converged:
        print(f"the solver stopped after max_iter = {iterations} iterations without reaching tol")
    facts = model_facts(
        ctx,
        data,
        task="binary_classification",
        classes=classes,
        positive=positive,
        compat=mapping.records,
        metrics={
            "iterations": iterations,
            **training_measures(model, data),
            **fit.metrics(),
        },
        summary=binary_coefficients(model.coef_, model.intercept_, data.names),
    )
    ctx.progress(2, STAGES, "writing", at_once=True)
    ctx.write_model(0, model, facts)
    ctx.progress(STAGES, STAGES, "trained")


def map_to_multiclass(ctx: Context) -> Mapping:
    """More than two classes get a multinomial model, unless `multi_class` asks for one model per class."""
    params = ctx.params
    is_against_rest = params["multi_class"] == "ovr"
    mapping = Mapping(params | {"multi_class": None, "scheme": "ovr" if is_against_rest else "multinomial"})
    if is_against_rest and (params["weight_col"] or isinstance(params["class_weight"], dict)):
        raise ctx.invalid(
            "multi_class", "ovr takes no weights per label or row for more than two classes; leave it out"
        )
    if not is_against_rest and params["solver"] == "liblinear":
        mapping.rewrite("solver", "saga" if params["penalty"] == "l1" else "lbfgs", "liblinear fits only two classes")
        mapping.drop("dual", "only liblinear has it", silent=(False,))
        mapping.drop("intercept_scaling", "only liblinear has it", silent=(1, 1.0))
    return mapping
