"""Logistic regression by spark.ml that minimises the same function as scikit-learn's."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np

from ...artifacts.plain_model import PlainModel, linear_numbers
from ...context import Context
from ...learning.training import require_finite
from ..lazy import F, LazyModule
from .conversion import verify_and_measure
from .parameters import map_logistic
from .scoring import answers
from .training_rows import TrainingRows, label_facts, model_facts, training_measures, vector

STAGES = 3  # Reading, fitting and writing: Spark tells nothing while it fits.

_classification = LazyModule("pyspark.ml.classification")

Summary = Callable[[np.ndarray, np.ndarray], dict[str, Any]]


class _Fit(NamedTuple):
    weights: np.ndarray  # (outputs, features)
    intercepts: np.ndarray
    iterations: int
    seconds: float
    measures: dict[str, float | None]


def train_logistic(ctx: Context, data: TrainingRows, summary: Summary) -> None:
    """Writes the model to port 0. `summary(weights, intercepts)` describes it in its sidecar."""
    mapped, classes = map_logistic(ctx.params, data.fit_weight), len(data.classes)
    ctx.compat(mapped.records)
    ctx.progress(1, STAGES, f"fitting {data.shape.rows} rows, {data.shape.features} features", at_once=True)
    is_against_rest = ctx.params.get("scheme") == "ovr" and classes > 2
    problems = [_against_rest(data, index) for index in range(classes)] if is_against_rest else [data]
    fits = [_fit(ctx.params, problem, mapped.arguments) for problem in problems]
    weights, intercepts = np.vstack([fit.weights for fit in fits]), np.hstack([fit.intercepts for fit in fits])
    link = "one_vs_rest" if is_against_rest else _link(data)
    model = PlainModel(linear_numbers(weights, intercepts, link), data.classes)
    ctx.progress(2, STAGES, "writing", at_once=True)
    measures = fits[0].measures
    if is_against_rest:
        x = [F.col("x")[index] for index in range(data.shape.features)]
        predicted = data.frame.withColumn("prediction", answers(model, x, classes)["answer"])
        measures = training_measures(data, predicted)
    iterations = max(fit.iterations for fit in fits)
    converged = iterations < ctx.params["max_iter"]
    if not converged:
        print(f"the solver stopped after max_iter = {iterations} iterations without reaching tol")
    metrics = {"iterations": iterations, **measures}
    metrics |= {"train_seconds": round(sum(fit.seconds for fit in fits), 6), "converged": int(converged)}
    facts = label_facts(data) | {"metrics": metrics, "summary": summary(weights, intercepts)}
    ctx.write_model(0, model, model_facts(ctx, data.features, mapped.records, **facts))
    ctx.progress(STAGES, STAGES, "trained")


def _fit(params: dict[str, Any], data: TrainingRows, arguments: dict[str, Any]) -> _Fit:
    frame, constant = data.frame, _constant_feature(params)
    if constant is not None:
        frame = frame.withColumn("features", vector(F.array_append("x", constant)))
    rows = frame.select("features", "label", "fit_weight")
    has_free_intercept = params["fit_intercept"] and constant is None
    if not has_free_intercept:
        # Spark leaves out features that never vary. A row of zeros makes them vary, and its loss is the same for all
        # coefficients. It weighs as much as the table, to keep Spark's scaling of features even; that halves the mean.
        zeros = vector(F.array_repeat(F.lit(0.0), data.shape.features + (constant is not None)))
        rows = rows.union(frame.sparkSession.range(0, 1, 1, 1).select(zeros, F.lit(0.0), F.lit(data.fit_weight)))
        arguments = arguments | {"regParam": arguments["regParam"] / 2}
    estimator = _classification.LogisticRegression(**arguments, fitIntercept=has_free_intercept, weightCol="fit_weight")
    started = time.monotonic()
    model = estimator.fit(rows)
    seconds = time.monotonic() - started
    weights, intercepts = model.coefficientMatrix.toArray(), model.interceptVector.toArray()
    if constant is not None:
        weights, intercepts = weights[:, :-1], weights[:, -1] * constant
    require_finite(np.append(weights, intercepts))
    converted = PlainModel(linear_numbers(weights, intercepts, _link(data)), data.classes)
    measures = verify_and_measure(converted, data, model.transform(frame))
    return _Fit(weights, intercepts, model.summary.totalIterations, seconds, measures)


def _constant_feature(params: dict[str, Any]) -> float | None:
    """liblinear has no intercept, but a constant feature whose coefficient is penalised like the others."""
    is_liblinear = params["solver"] == "liblinear" or (params["solver"] is None and params["scheme"] == "ovr")
    return float(params.get("intercept_scaling", 1)) if is_liblinear and params["fit_intercept"] else None


def _against_rest(data: TrainingRows, index: int) -> TrainingRows:
    frame = data.frame.withColumn("label", (F.col("label") == index).cast("double"))
    return data._replace(frame=frame, classes=[False, True])


def _link(data: TrainingRows) -> str:
    return "logistic" if len(data.classes) == 2 else "softmax"
