"""Models pass between local and Spark operators in both directions."""

from __future__ import annotations

import pytest

from celeriac.serving.deployments import Deployment
from model_tables import FEATURES, close_to, training_table
from spark_workspace import SparkWorkspace

TABLE = training_table()


def test_a_model_of_spark_answers_alike_wherever_it_is_scored_or_deployed(workspace: SparkWorkspace) -> None:
    table = workspace.table(TABLE)
    params = {"x_cols": FEATURES, "y_col": "label", "pre_value": "bad", "n_estimators": 2, "max_depth": 2}
    model = workspace.run("algo_dc_model_gbdt", params, table).out()
    dc, local = workspace.twins("model_predict", {"threshold": 0.2, "score_col": "p.q", "batch_rows": 7}, table, model)
    assert dc.columns() == close_to(local.columns())
    for fact in ("score_column", "prediction_column", "positive", "classes", "task", "model"):
        assert dc.sidecar()[fact] == local.sidecar()[fact]
    deployments = workspace.twins("model_deploy", {"runtime": "native"}, model)
    for key in ("name", "signature", "score_histogram", "library_versions"):
        assert deployments[0].sidecar()[key] == deployments[1].sidecar()[key]
    for deployed in deployments:
        assert len(deployed.json("sample.json")["rows"]) == TABLE.num_rows
        served = Deployment.load(deployed.out()["uri"]).predict(TABLE.to_pylist())
        assert [answer["predict_probability"] for answer in served] == close_to(dc.columns()["p.q"])


@pytest.mark.parametrize("params", [{}, {"threshold": 0.2}])
def test_a_logistic_regression_gives_the_local_answers(workspace: SparkWorkspace, params: dict) -> None:
    table = workspace.table(TABLE)
    model = workspace.run("algo_dc_model_2c_l", {"x_cols": FEATURES, "y_col": "label", "pre_value": "bad"}, table).out()
    dc, local = workspace.twins("model_predict", params, table, model)
    assert dc.columns() == close_to(local.columns())


@pytest.mark.parametrize(("name", "params"), [("model_forest", {"y_col": "kind", "n_estimators": 5}), ("kmeans", {})])
def test_a_local_model_scores_on_spark(workspace: SparkWorkspace, name: str, params: dict) -> None:
    table = workspace.table(TABLE)
    model = workspace.run(f"algo_local_{name}", {"x_cols": FEATURES, **params}, table).out()
    dc, local = workspace.twins("model_predict", {"keep_cols": ["kind", "a.b"], "result_col": "a.b"}, table, model)
    assert dc.table().column_names == local.table().column_names
    assert dc.table().schema.types == local.table().schema.types
    assert dc.columns() == close_to(local.columns())


def test_one_hot_fits_the_local_transform_and_gives_the_same_table(workspace: SparkWorkspace) -> None:
    table = workspace.table({"a.`b": ["红", None, "it's", "a"], "n": [2.5, -0.0, 0.0, 1], "id": [1, 2, 3, 4]})
    dc, local = workspace.twins("one_hot", {"columns": ["a.`b", "n"], "drop_first": True, "keep_original": True}, table)
    assert dc.json("transform.json", 1) == local.json("transform.json", 1)
    assert list(dc.columns().items()) == list(local.columns().items())


def test_raw_rows_go_through_the_preparation_of_the_model(workspace: SparkWorkspace) -> None:
    raw = table = workspace.table({"a.b": [1.0, None, 3, 4, 9, 7], "c": list("xyxyxy"), "y": list("nnynyy")})
    for name, params in [
        ("fill_missing", {"strategy": "drop"}),
        ("select_columns", {"rename": {"c": "d"}}),
        ("standardize", {}),
        ("one_hot", {"columns": ["d"]}),
        ("label_encode", {"columns": ["y"]}),
    ]:
        table = workspace.run(f"algo_local_{name}", params, table).out()
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, table).out()
    dc, local = workspace.twins("model_predict", {}, raw, model)
    assert dc.table().column_names == local.table().column_names
    assert dc.columns() == close_to(local.columns())
    assert dc.metrics == local.metrics == {"rows": 5, "rows_dropped": 1}
