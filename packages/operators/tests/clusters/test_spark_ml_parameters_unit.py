"""How the parameters of the local trainers become those of spark.ml, and which are refused."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml

from celeriac.errors import InvalidParams
from celeriac.manifests import params, registry
from celeriac.spark.ml.parameters import Mapped, Shape, map_forest, map_gbdt, map_kmeans, map_logistic


def mapped(name: str, given: dict[str, Any]) -> Mapped:
    """For 200 rows of 23 features, whose variance is 12."""
    schema = registry.find(f"algo_dc_{name}").manifest["params"]
    if name == "kmeans":
        return map_kmeans(params.prepare(name, schema, given), 12)
    prepared = params.prepare(name, schema, {"y_col": "y", **given})
    if name == "model_2c_l":
        return map_logistic(prepared, 200)
    mapper, shape = map_gbdt if name == "model_gbdt" else map_forest, Shape(200, 23, given.get("task") == "regression")
    return mapper(prepared, shape, lambda param, message: InvalidParams(f"{param}: {message}"))


def test_the_trainers_of_the_credit_document_are_mapped_and_recorded(data_sets: Path) -> None:
    details = yaml.safe_load((data_sets / "credit-default.yaml").read_bytes())["dag"]["operator_details"]
    given = {each["algo_name"]: each["params"] for each in details.values()}
    logistic, boosted = (mapped(name, given[f"algo_local_{name}"]) for name in ("model_2c_l", "model_gbdt"))
    penalty = {"regParam": 0.005, "elasticNetParam": 0, "standardization": False}
    assert logistic.arguments == penalty | {"maxIter": 100, "tol": 1e-4}
    assert {record["param"] for record in logistic.records} == {"multi_class", "C", "penalty", "max_iter", "solver"}
    assert boosted.arguments.items() >= {"maxIter": 10, "maxDepth": 5, "stepSize": 0.1, "lossType": "logistic"}.items()
    assert {record["param"] for record in boosted.records if record["action"] == "dropped"} == {"criterion", "presort"}


@pytest.mark.parametrize(
    ("name", "given", "expected"),
    [
        ("model_2c_l", {"penalty": "none", "solver": "lbfgs"}, {"regParam": 0}),
        ("model_2c_l", {"penalty": "elasticnet", "solver": "saga", "l1_ratio": 0.3}, {"elasticNetParam": 0.3}),
        ("model_2c_l", {"multi_class": "multinomial", "solver": "lbfgs"}, {"regParam": 0.0025}),
        ("model_gbdt", {"task": "regression"}, {"stepSize": 0.05, "lossType": "squared"}),
        ("model_gbdt", {"max_features": 0.5, "random_state": 7}, {"featureSubsetStrategy": "11", "seed": 7}),
        ("model_gbdt", {"min_samples_leaf": 0.011, "min_samples_split": 6}, {"minInstancesPerNode": 3}),
        ("model_forest", {}, {"featureSubsetStrategy": "4", "maxDepth": 30, "impurity": "gini", "numTrees": 100}),
        ("model_forest", {"task": "regression"}, {"featureSubsetStrategy": "23", "impurity": "variance"}),
        ("model_forest", {"max_samples": 50}, {"subsamplingRate": 0.25}),
        ("kmeans", {"tol": 1, "n_init": "auto"}, {"tol": 2, "n_init": 1, "initMode": "k-means||"}),
    ],
)
def test_a_parameter_keeps_its_meaning(name: str, given: dict, expected: dict) -> None:
    assert mapped(name, given).arguments.items() >= expected.items()


@pytest.mark.parametrize(
    ("name", "param", "value"),
    [
        ("model_gbdt", "loss", "exponential"),
        ("model_gbdt", "init", "zero"),
        ("model_gbdt", "n_iter_no_change", 5),
        ("model_gbdt", "learning_rate", 2),
        ("model_gbdt", "max_depth", 31),
        ("model_gbdt", "min_samples_split", 3),
        ("model_gbdt", "min_impurity_decrease", 0.1),
        ("model_forest", "max_leaf_nodes", 8),
        ("model_forest", "ccp_alpha", 0.1),
        ("model_forest", "oob_score", True),
        ("model_forest", "criterion", "poisson"),
        ("kmeans", "mini_batch", True),
    ],
)
def test_what_spark_cannot_do_is_refused_with_the_reason(name: str, param: str, value: Any) -> None:
    with pytest.raises(InvalidParams, match=f"{param}: .*[Ss]park"):
        mapped(name, {param: value})
