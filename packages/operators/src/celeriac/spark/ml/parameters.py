"""The parameters of the local trainers as those of spark.ml.

Each mapper is a pure function of the parameters, defaults filled in, and of sizes of the data. Values that never have
a faithful mapping do not get here, because the manifests refuse them.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any, NamedTuple

from ...sklearn_compat import Mapping
from ...sklearn_compat.logistic import as_binary_problem

DEEPEST = 30
BINS = 128  # Spark's default of 32 lumps together the tails of a column, where scikit-learn tries every value.
SAME = "its name in spark.ml"

Invalid = Callable[[str, str], Exception]


class Shape(NamedTuple):
    rows: int
    features: int
    is_regression: bool


class Mapped(NamedTuple):
    arguments: dict[str, Any]  # of the estimator
    records: list[dict[str, Any]]


def map_logistic(params: dict[str, Any], weight: float) -> Mapped:
    """`weight` is that of all rows together."""
    mapping = _begin(params)
    given = mapping.kwargs
    if given["penalty"] in ("None", "none"):
        mapping.rewrite("penalty", None, "text is taken for null")
    if given.get("multi_class") == "multinomial":
        as_binary_problem(mapping)
    mapping.drop("multi_class", "changes nothing for two classes")
    strength = 0.0 if given["penalty"] is None else 1 / (given["C"] * weight)
    mapping.rename("C", "regParam", strength, "Spark penalises the mean loss: 1 / (C * weight of all rows), or 0")
    mixing = {"l1": 1.0, "elasticnet": given["l1_ratio"]}.get(given["penalty"], 0.0)
    mapping.rename("penalty", "elasticNetParam", float(mixing), "the share of the L1 penalty")
    mapping.rename("max_iter", "maxIter", given["max_iter"], SAME)
    mapping.drop("solver", "Spark minimises the same function by L-BFGS, or by OWL-QN with an L1 penalty")
    mapping.drop("dual", "the primal problem has the same solution", silent=(False,))
    mapping.drop("random_state", "Spark's solver uses no randomness")
    # With standardization Spark would penalise the coefficients of scaled features, which is another model.
    return _end(mapping, params, tol=float(given["tol"]), standardization=False)


def map_gbdt(params: dict[str, Any], shape: Shape, invalid: Invalid) -> Mapped:
    mapping = _trees(params, shape, invalid, usual_features=None)
    loss, rate = params["loss"], float(params["learning_rate"])
    if loss is not None and (loss in ("squared_error", "ls")) != shape.is_regression:
        raise invalid("loss", f"{loss} is not a loss for a {_task(shape)}")
    mapping.rename("loss", "lossType", "squared" if shape.is_regression else "logistic", SAME)
    mapping.rename("n_estimators", "maxIter", params["n_estimators"], SAME)
    mapping.rename("subsample", "subsamplingRate", float(params["subsample"]), SAME)
    how = "fits twice the residual" if shape.is_regression else "steps along the gradient, without a Newton step"
    step = rate / 2 if shape.is_regression else rate
    mapping.rename("learning_rate", "stepSize", step, f"Spark does not shrink the first tree, and {how}")
    mapping.drop("criterion", "Spark splits by variance, which ranks splits in the same order")
    mapping.drop("presort", "it only changed the speed")
    mapping.drop("min_impurity_split", "up to 1e-7 it changes nothing")
    return _end(mapping, params)


def map_forest(params: dict[str, Any], shape: Shape, invalid: Invalid) -> Mapped:
    mapping = _trees(params, shape, invalid, usual_features="auto")
    criterion, drawn = params["criterion"], params["max_samples"]
    if criterion is not None and (criterion == "squared_error") != shape.is_regression:
        raise invalid("criterion", f"{criterion} is not a criterion for a {_task(shape)}")
    mapping.rename("criterion", "impurity", "variance" if shape.is_regression else criterion or "gini", SAME)
    mapping.rename("n_estimators", "numTrees", params["n_estimators"], SAME)
    if drawn is not None:
        if drawn > shape.rows:
            raise invalid("max_samples", f"is more than the {shape.rows} rows of the table")
        share = drawn if isinstance(drawn, float) and drawn <= 1 else drawn / shape.rows
        mapping.rename("max_samples", "subsamplingRate", share, "Spark draws this share of the rows on average")
    return _end(mapping, params, bootstrap=params["bootstrap"])


def map_kmeans(params: dict[str, Any], variance: float) -> Mapped:
    """`variance` is the mean variance of the features. The operator takes `n_init` out: Spark has one start."""
    mapping = _begin(params)
    _seed(mapping)
    if params["init"] == "random":
        mapping.rename("init", "initMode", "random", SAME)
    else:
        mapping.rename("init", "initMode", "k-means||", "the parallel form of k-means++")
    if params["n_init"] == "auto":
        mapping.rewrite("n_init", 10 if params["init"] == "random" else 1, "auto is 10 with random centres, else 1")
    mapping.rename("max_iter", "maxIter", params["max_iter"], SAME)
    move = math.sqrt(params["tol"] * variance / (params["k_max"] or params["n_clusters"]))
    mapping.rewrite("tol", move, "Spark bounds the movement of each centre: sqrt(tol * mean variance / clusters)")
    mapping.drop("algorithm", "all of them give the result of Lloyd's", silent=("lloyd",))
    mapping.drop("precompute_distances", "it only changed the speed")
    mapping.drop("copy_x", "the input is never changed", silent=(None, True))
    return _end(mapping, params, tol=move, n_init=mapping.kwargs["n_init"])


def _trees(params: dict[str, Any], shape: Shape, invalid: Invalid, usual_features: str | None) -> Mapping:
    mapping = _begin(params)
    _seed(mapping)
    mapping.kwargs["maxBins"] = BINS
    depth = params["max_depth"]
    mapping.rename("max_depth", "maxDepth", depth or DEEPEST, SAME if depth else "Spark grows no deeper trees")
    leaf, split = (_rows(params[name], shape) for name in ("min_samples_leaf", "min_samples_split"))
    if split > 2 * leaf:
        raise invalid("min_samples_split", "spark.ml bounds the rows of a leaf only; use min_samples_leaf")
    mapping.rename("min_samples_leaf", "minInstancesPerNode", leaf, "Spark takes a number of rows")
    mapping.drop("min_samples_split", "two leaves of min_samples_leaf rows need as many", silent=(2,))
    if share := params["min_weight_fraction_leaf"]:
        mapping.rename("min_weight_fraction_leaf", "minWeightFractionPerNode", share, SAME)
    count = _features_per_split(params["max_features"] or usual_features, shape)
    mapping.rename("max_features", "featureSubsetStrategy", str(count), "as a number, because Spark would round up")
    return mapping


def _rows(given: float, shape: Shape) -> int:
    return math.ceil(given * shape.rows) if given < 1 else int(given)


def _features_per_split(given: str | float | None, shape: Shape) -> int:
    if given is None or (given == "auto" and shape.is_regression):
        return shape.features
    if isinstance(given, str):
        return max(1, int((math.log2 if given == "log2" else math.sqrt)(shape.features)))
    is_share = isinstance(given, float) and given <= 1
    return max(1, int(given * shape.features)) if is_share else min(int(given), shape.features)


def _task(shape: Shape) -> str:
    return "regression" if shape.is_regression else "classification"


def _seed(mapping: Mapping) -> None:
    seed = mapping.kwargs["random_state"] or 0
    mapping.rename(
        "random_state",
        "seed",
        seed,
        "Spark derives different random numbers from it; null means 0, so that runs are repeatable",
    )


def _begin(params: dict[str, Any]) -> Mapping:
    mapping = Mapping(dict(params))
    mapping.drop("n_jobs", "the cluster decides how many cores are used", silent=(None, 1))
    mapping.drop("verbose", "Spark writes its own log", silent=(None, 0, False))
    mapping.drop("warm_start", "each run trains from the start", silent=(None, False))
    return mapping


def _end(mapping: Mapping, params: dict[str, Any], **more: Any) -> Mapped:
    """Spark gets what has a new name, and `more`. The operator itself reads the other parameters."""
    renamed = {name: value for name, value in mapping.kwargs.items() if name not in params}
    return Mapped(renamed | more, mapping.records)
