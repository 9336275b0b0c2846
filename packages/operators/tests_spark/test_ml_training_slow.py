"""The trainers of spark.ml beside their local twins. Each run also checks its conversion against Spark's answers."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

from celeriac.artifacts.models import ModelArtifact
from celeriac.errors import InvalidInput
from celeriac.tabular.columns import matrix
from model_tables import FEATURES, close_to, iris, training_table
from spark_workspace import SparkWorkspace
from workspace import Result

TABLE = training_table()


def trained(workspace: SparkWorkspace, name: str, **params: Any) -> tuple[Result, Result]:
    dc, local = workspace.twins(name, {"x_cols": FEATURES, **params}, workspace.table(TABLE))
    assert dc.metrics.keys() == local.metrics.keys()
    # Spark does not search for leaks, so its model must not say that it did.
    assert dc.sidecar().keys() == local.sidecar().keys() - {"leak_check"}
    for key in ("task", "classes", "positive", "features", "rows"):
        assert dc.sidecar()[key] == local.sidecar()[key]
    return dc, local


def scores(result: Result) -> Any:
    return ModelArtifact(result.out()["uri"]).score(matrix(TABLE, FEATURES))


@pytest.mark.parametrize(
    ("name", "params"),
    [
        ("model_2c_l", {"y_col": "label", "intercept_scaling": 2, "weight_col": "weight", "class_weight": {"bad": 2}}),
        ("model_mc_l", {"y_col": "kind", "class_weight": "balanced"}),
        ("model_mc_l", {"y_col": "kind", "scheme": "ovr", "penalty": "l1"}),
    ],
    ids=["liblinear", "multinomial", "each against the rest"],
)
def test_logistic_regression_finds_the_local_coefficients(workspace: SparkWorkspace, name: str, params: dict) -> None:
    dc, local = trained(workspace, name, C=0.3, **params)
    assert dc.sidecar()["summary"] == close_to(local.sidecar()["summary"], 5e-3)
    assert scores(dc).probabilities == pytest.approx(scores(local).probabilities, abs=2e-3)
    assert dc.metrics["train_accuracy"] == pytest.approx(local.metrics["train_accuracy"])
    assert dc.compat["C"]["action"] == "renamed"


def test_boosted_classes_report_the_loss_of_the_stored_model(workspace: SparkWorkspace) -> None:
    dc, _ = trained(workspace, "model_gbdt", y_col="label", pre_value="bad", n_estimators=3, max_depth=2)
    truth = TABLE["label"].to_numpy()
    likelihood = np.where(truth == "bad", *scores(dc).probabilities.T)
    assert dc.metrics["train_loss"] == pytest.approx(-2 * np.log(likelihood).mean())
    assert dc.metrics["train_accuracy"] == (scores(dc).labels == truth).mean() > 0.8


def test_a_boosted_regression_of_whole_steps_is_the_local_one(workspace: SparkWorkspace) -> None:
    params = {"n_estimators": 3, "max_depth": 2, "learning_rate": 1, "weight_col": "weight"}
    dc, local = trained(workspace, "model_gbdt", y_col="amount", task="auto", **params)
    assert scores(dc).labels == pytest.approx(scores(local).labels)
    for name in ("trees", "train_loss", "train_r2", "train_mae", "train_rmse"):
        assert dc.metrics[name] == pytest.approx(local.metrics[name])


def test_a_regression_forest_that_draws_nothing_is_the_local_one(workspace: SparkWorkspace) -> None:
    params = {"n_estimators": 2, "bootstrap": False, "min_samples_leaf": 0.15}
    dc, local = trained(workspace, "model_forest", y_col="amount", **params)
    assert scores(dc).labels == pytest.approx(scores(local).labels)
    assert (dc.metrics["leaves"], dc.metrics["depth"]) == (local.metrics["leaves"], local.metrics["depth"])
    assert dc.chart("importances", 1) == close_to(local.chart("importances", 1))


def test_a_forest_learns_three_classes(workspace: SparkWorkspace) -> None:
    dc, _ = trained(workspace, "model_forest", y_col="kind", n_estimators=15, max_depth=3, max_features=2)
    assert dc.metrics["train_accuracy"] == (scores(dc).labels == TABLE["kind"].to_numpy()).mean() > 0.8


def test_kmeans_finds_the_three_clusters_of_iris(workspace: SparkWorkspace) -> None:
    table = iris().rename_columns([*FEATURES, "prediction", "row"])
    dc, local = workspace.twins("kmeans", {"n_clusters": 3, "k_max": 4, "n_init": 2}, workspace.table(table))
    assert dc.compat["init"]["to"] == {"initMode": "k-means||"}
    assert dc.metrics.keys() == local.metrics.keys()
    # Iris has two optima that differ by one flower.
    assert sorted(dc.sidecar()["summary"]["sizes"]) in ([38, 50, 62], [39, 50, 61])
    for name in ("inertia", "silhouette", "calinski_harabasz", "davies_bouldin"):
        assert dc.metrics[name] == pytest.approx(local.metrics[name], rel=0.01)
    assert [count for count, _ in dc.chart("inertia_by_k", 2)["series"][0]["points"]] == [3, 4]
    predicted = workspace.run("algo_local_model_predict", {}, workspace.table(table), dc.out())
    assert dc.columns(1) == predicted.table().drop_columns("predict_result").to_pydict()


@pytest.mark.parametrize(
    ("x", "y", "message"),
    [
        ([1.0, None, np.inf], [0, 1, 1], 'feature "x" has 2 missing or infinite values'),
        ([1.0, 2.0, 1e39], [0, 1, 1], 'feature "x" has values beyond'),
        ([1.0, 2.0, 3.0], [0, 1, None], 'label column "y" has 1 missing values'),
        ([1.0, 2.0, 3.0], [0, 1, 2], "spark.ml boosts two classes only"),
    ],
)
def test_rows_that_cannot_be_learnt_from_are_refused(workspace: SparkWorkspace, x: list, y: list, message: str) -> None:
    with pytest.raises(InvalidInput, match=message):
        workspace.run("algo_dc_model_gbdt", {"y_col": "y"}, workspace.table({"x": x, "y": y}))
