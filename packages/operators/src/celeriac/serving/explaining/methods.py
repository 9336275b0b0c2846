"""The exact way to split the output of each kind of estimator over its features."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
from scipy import sparse
from sklearn import ensemble, svm, tree

from ...artifacts.plain_model import NotNative, PlainModel
from ...artifacts.scorer_models import describe_estimator
from ...errors import NotExplainable
from ...imported.pipeline_columns import hides_category_encoder
from ...learning.estimators import Relabelled, Scorecard
from ...runtime.compat import zip
from ...runtime.extras import import_extra
from .sklearn_trees import read_histogram_tree, read_tree
from .tree_shap import Array, TreeSum

_FORESTS = (
    ensemble.RandomForestClassifier,
    ensemble.RandomForestRegressor,
    ensemble.ExtraTreesClassifier,
    ensemble.ExtraTreesRegressor,
)
_LOG_LINKS = ("poisson", "gamma", "tweedie", "cox", "aft")


class Method(NamedTuple):
    """`contribute(x, output)` gives an array (rows, features + 1): the contributions, then the base value."""

    outputs: int  # One for a regression, or for two classes if it is the score of the second. Else one per class.
    contribute: Callable[[Any, int], Array]
    scale: str | None = None  # None: the usual one for the task.


def find_method(estimator: Any) -> Method:
    """Raises NotExplainable."""
    kind, library = type(estimator).__name__, type(estimator).__module__.partition(".")[0]
    if isinstance(estimator, Relabelled):
        return find_method(estimator.wrapped)
    if kind in ("FixedThresholdClassifier", "TunedThresholdClassifierCV"):
        return find_method(getattr(estimator, "estimator_", estimator.estimator))
    if isinstance(estimator, Scorecard):
        return _scorecard(estimator)
    if library == "lightgbm":
        return _lightgbm(getattr(estimator, "booster_", estimator))
    if library == "xgboost":
        return _xgboost(estimator)
    if isinstance(estimator, (*_FORESTS, tree.BaseDecisionTree)):
        return _forest(estimator)
    if isinstance(estimator, (ensemble.GradientBoostingClassifier, ensemble.GradientBoostingRegressor)):
        return _boosted(estimator)
    if isinstance(estimator, (ensemble.HistGradientBoostingClassifier, ensemble.HistGradientBoostingRegressor)):
        return _histogram_boosted(estimator)
    if getattr(estimator, "loss", None) == "modified_huber":  # Its probability is not a logistic function.
        return _linear(_read_weights(estimator), "margin")
    is_logarithmic = kind in ("PoissonRegressor", "GammaRegressor") or (
        kind == "TweedieRegressor" and (estimator.link == "log" or (estimator.link == "auto" and estimator.power > 0))
    )
    return _linear(_read_weights(estimator), "log_value" if is_logarithmic else None)


def _read_weights(estimator: Any) -> Array:
    """An array (outputs, features + 1): the coefficients, then the intercept. Raises NotExplainable."""
    kind = type(estimator).__name__
    if isinstance(estimator, PlainModel) and estimator.has_trees:
        raise NotExplainable("trees that were trained or deployed on Spark do not record the row counts of their nodes")
    if isinstance(estimator, PlainModel) or kind == "LogisticRegression":
        numbers = estimator.numbers if isinstance(estimator, PlainModel) else describe_estimator(estimator, 0)
        coefficients = np.reshape(numbers["coefficients"], (numbers["outputs"], -1))
        doubling = 2 if numbers["link"] == "softmax_of_two" else 1
        weights: Array = doubling * np.column_stack([coefficients, numbers["intercepts"]])
        return weights
    if kind == "OneVsRestClassifier":
        return np.concatenate([_read_weights(part) for part in estimator.estimators_])
    if kind == "CalibratedClassifierCV" and estimator.method == "sigmoid":
        first, *others = estimator.calibrated_classifiers_
        if not others:  # One sigmoid only rescales a linear score; the mean of several is not linear.
            scaled: Array = _read_weights(first.estimator) * [[-each.a_] for each in first.calibrators]
            scaled[:, -1] -= [each.b_ for each in first.calibrators]
            return scaled
    is_linear = type(estimator).__module__.startswith("sklearn.linear_model.") and hasattr(estimator, "coef_")
    if not is_linear and not isinstance(estimator, (svm.LinearSVC, svm.LinearSVR)):
        raise NotExplainable(f"{kind} is not a linear model, a scorecard, a forest or boosted trees")
    coefficients = np.atleast_2d(estimator.coef_)
    return np.column_stack([coefficients, np.broadcast_to(estimator.intercept_, len(coefficients))])


def _linear(weights: Array, scale: str | None) -> Method:
    def contribute(x: Any, output: int) -> Array:
        rows = _dense(x)
        terms: Array = np.column_stack([rows, np.ones(len(rows))]) * weights[output]
        return terms

    return Method(len(weights), contribute, scale)


def _scorecard(card: Scorecard) -> Method:
    """Points are the same whichever class is explained, so both get the same weights."""
    points = _read_weights(card.wrapped) * card.factor * (-1 if card.positive_index == 1 else 1)
    points[:, -1] += card.offset
    return _linear(np.concatenate([points, points]), "points")


def _forest(model: Any) -> Method:
    parts, classes = getattr(model, "estimators_", [model]), len(getattr(model, "classes_", []))

    def read_values(part: Any) -> Array:
        values: Array = part.tree_.value[:, 0, :]
        return values / (values.sum(axis=1, keepdims=True) if classes else 1) / len(parts)

    trees = TreeSum(read_tree(part.tree_, read_values(part)) for part in parts)
    scale = "probability" if classes else None
    return Method(classes or 1, lambda x, output: trees.contribute(_dense(x, np.float32), output), scale)


def _boosted(model: Any) -> Method:
    try:
        numbers = describe_estimator(model, 2**62)
    except NotNative as problem:
        raise NotExplainable(f"{type(model).__name__} starts from the answer of another estimator") from problem
    sums = [
        TreeSum(read_tree(part.tree_, model.learning_rate * part.tree_.value[:, 0, :]) for part in parts)
        for parts in model.estimators_.T
    ]

    def contribute(x: Any, output: int) -> Array:
        out = sums[output].contribute(_dense(x, np.float32), 0)
        out[:, -1] += numbers["base"][output]
        return 2 * out if numbers["link"] == "half_logistic" else out

    return Method(len(sums), contribute)


def _histogram_boosted(model: Any) -> Method:
    if hides_category_encoder(model):  # The contributions would go to the wrong features.
        raise NotExplainable("histogram boosting with categories cannot be explained with this version of scikit-learn")
    sums = [TreeSum(map(read_histogram_tree, parts)) for parts in zip(*model._predictors, strict=True)]
    encoder = getattr(model, "_preprocessor", None)

    def contribute(x: Any, output: int) -> Array:
        out = sums[output].contribute(_dense(x if encoder is None else encoder.transform(x)), 0)
        if encoder is not None:  # It moves the categorical features to the front.
            out[:, np.argsort(~model.is_categorical_, kind="stable")] = out[:, :-1].copy()
        out[:, -1] += np.ravel(model._baseline_prediction)[output]
        return out

    return Method(len(sums), contribute, _scale_of(str(model.loss)))


def _lightgbm(booster: Any) -> Method:
    outputs, head = booster.num_model_per_iteration(), booster.dump_model(num_iteration=1)
    objective = head.get("objective", "")
    if booster.params.get("linear_tree"):
        raise NotExplainable("LightGBM cannot compute contributions of linear trees")
    # The random forest mode sums the contributions of trees whose outputs it averages.
    factor = 1 / booster.current_iteration() if head["average_output"] else 1.0
    factor *= float(objective.partition("sigmoid:")[2] or 1)

    def contribute(x: Any, output: int) -> Array:
        found = booster.predict(_dense(x) if sparse.issparse(x) else x, pred_contrib=True, num_threads=1)
        return factor * _dense(found).reshape(len(found), outputs, -1)[:, output]

    return Method(outputs, contribute, _scale_of(objective))


def _xgboost(model: Any) -> Method:
    xgboost = import_extra("xgboost")
    is_bare = isinstance(model, xgboost.Booster)
    booster = model if is_bare else model.get_booster()
    learner = json.loads(booster.save_config())["learner"]
    outputs = max(1, int(learner["learner_model_param"]["num_class"]))
    # After early stopping, XGBClassifier and XGBRegressor stop at the best round; a plain Booster uses all of them.
    best = booster.attr("best_iteration") if not is_bare or booster.attr("scikit_learn") else None
    options = {"iteration_range": (0, 0 if best is None else int(best) + 1), "validate_features": False}
    reading = {"missing": np.nan if is_bare else model.missing, "feature_types": booster.feature_types}

    def contribute(x: Any, output: int) -> Array:
        found = booster.predict(xgboost.DMatrix(x, enable_categorical=True, **reading), pred_contribs=True, **options)
        return _dense(found).reshape(len(found), outputs, -1)[:, output]

    return Method(outputs, contribute, _scale_of(learner["objective"]["name"]))


def _scale_of(objective: str) -> str | None:
    if objective.startswith(("reg:logistic", "cross_entropy")):
        return "log_odds"
    return "log_value" if any(name in objective for name in _LOG_LINKS) else None


def _dense(x: Any, precision: type = np.float64) -> Array:
    return np.asarray(x.toarray() if sparse.issparse(x) else x, dtype=precision)
