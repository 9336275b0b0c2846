"""Models and measures that need numpy alone give scikit-learn's numbers."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from sklearn import metrics

import celeriac
from celeriac.artifacts.models import ModelArtifact
from celeriac.artifacts.plain_model import PlainModel, kmeans_numbers, linear_numbers
from celeriac.spark.ml import cluster_scores
from celeriac.spark.ml.conversion import NotConverted, require_same_answers
from celeriac.tabular.columns import matrix
from model_tables import FEATURES, training_table
from workspace import Workspace

WITHOUT_LIBRARIES = """
import json, sys
sys.modules.update(dict.fromkeys(["sklearn", "joblib", "scipy", "pyspark"]))
from celeriac.runner import operator_task; from celeriac.manifests import registry
for path in registry.BUILTIN_DIR.glob("algo_dc_*.json"):
    registry.find(path.stem)
operator_task.execute(json.loads(sys.argv[1]))
"""


@pytest.mark.parametrize(
    ("name", "params"),
    [
        ("model_2c_l", {"y_col": "label"}),
        ("model_mc_l", {"y_col": "kind", "scheme": "ovr"}),
        ("model_linear", {"y_col": "amount"}),
        ("model_gbdt", {"y_col": "kind", "n_estimators": 3}),
        ("model_gbdt", {"y_col": "label", "n_estimators": 3, "loss": "exponential"}),
        ("model_forest", {"y_col": "kind", "n_estimators": 5}),
        ("model_forest", {"y_col": "amount", "n_estimators": 5}),
        ("kmeans", {"n_init": 1}),
    ],
)
def test_the_plain_form_of_a_local_model_gives_its_answers(workspace: Workspace, name: str, params: dict) -> None:
    trained = workspace.run(f"algo_local_{name}", {"x_cols": FEATURES, **params}, workspace.table(training_table()))
    model, x = ModelArtifact(trained.out()["uri"]), matrix(training_table(20_000), FEATURES)
    assert [isinstance(each.estimator, PlainModel) for each in (model, model.portable())] == [False, True]
    for ours, theirs in zip(model.portable().score(x), model.score(x), strict=True):
        assert np.array_equal(ours, theirs) or np.allclose(ours, theirs, rtol=0, atol=1e-12)


def test_a_python_without_scikit_learn_loads_spark_operators_and_deploys_a_local_model(workspace: Workspace) -> None:
    params = {"x_cols": FEATURES, "y_col": "label"}
    model = workspace.run("algo_local_model_2c_l", params, workspace.table(training_table()))
    task = workspace.task("algo_local_model_deploy", {"sample_rows": 2}, model.out())
    source = Path(celeriac.__file__).parents[1]
    subprocess.run([sys.executable, "-c", WITHOUT_LIBRARIES, json.dumps(task)], cwd=source, check=True)
    assert ModelArtifact(task["output_prefix"] + "/0").sidecar["files"] == ["model.json", "sample.json", "scorer.json"]


def test_a_conversion_with_other_answers_than_spark_is_refused() -> None:
    model, x = PlainModel(linear_numbers([[2]], 1, "identity")), np.array([[0.0], [1.0]])
    require_same_answers(model, x, np.array([[1], [3]]))
    with pytest.raises(NotConverted, match="on 1 of 2 sampled rows"):
        require_same_answers(model, x, np.array([[1], [3.000001]]))


def test_only_a_row_half_way_between_centres_may_be_in_another_cluster() -> None:
    model, x = PlainModel(kmeans_numbers(np.array([[0.0], [2.0]]))), np.array([[1.0], [0.99]])
    require_same_answers(model, x, np.array([[1], [0]]))
    with pytest.raises(NotConverted):
        require_same_answers(model, x, np.array([[1], [1]]))


def test_the_silhouette_is_scikit_learns_with_a_cluster_of_one_row() -> None:
    x = np.random.default_rng(0).normal(50, 1, (2100, 2))
    clusters = np.r_[9, np.digitize(x[1:, 0], [49, 50])]
    assert cluster_scores.silhouette(x, clusters) == pytest.approx(metrics.silhouette_score(x, clusters))


@pytest.mark.parametrize(("a", "b"), [("aabbc", "xyyyz"), ("aaa", "xxx"), ("abc", "xyz"), ("aab", "xxx")])
def test_agreement_is_scikit_learns(a: str, b: str) -> None:
    pair = list(a), list(b)
    expected = {"ari": metrics.adjusted_rand_score(*pair), "nmi": metrics.normalized_mutual_info_score(*pair)}
    assert cluster_scores.agreement(metrics.cluster.contingency_matrix(*pair)) == pytest.approx(expected)
