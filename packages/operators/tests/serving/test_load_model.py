"""A registered version scores raw tables in a DAG as it answers requests."""

from __future__ import annotations

import pyarrow as pa
import pytest
from sklearn.linear_model import LogisticRegression

from artifact_store.test_cache import Run
from celeriac.errors import InvalidInput
from celeriac.serving.deployments import Deployment
from uploads import IS_WIDE, X, imported
from workspace import Workspace


def test_the_cache_follows_the_version_that_the_alias_named(workspace: Workspace) -> None:
    data_id = workspace.dataset("iris", X.assign(y=IS_WIDE).to_csv(index=False))
    read = workspace.run("algo_local_read_file", {"data_id": data_id})
    scaled = workspace.run("algo_local_standardize", {"exclude": ["y"]}, read.out())
    models = [
        workspace.run("algo_local_model_2c_l", {"y_col": "y", "x_cols": [name]}, scaled.out()) for name in X.columns[:2]
    ]
    uris = [workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model.out()).out()["uri"] for model in models]
    states = []
    for night, uri in enumerate([uris[0], uris[0], uris[1]]):
        run = Run(workspace, f"night-{night}")
        loaded = run("load_model", {"model": "m"}, datasets={"model:m": {"name": "m", "version": night, "uri": uri}})
        assert loaded.metrics == {"model_version": night}
        scored = run("model_predict", {}, run("read_file", {"data_id": data_id}).out(), loaded.out())
        served = [answer["predict_probability"] for answer in Deployment.load(uri).predict(X.to_dict("records"))]
        assert scored.columns()["predict_probability"] == pytest.approx(served)
        states.append(scored.raw["reuse"]["kind"])
    assert states == ["miss", "hit", "miss"]


def test_an_imported_version_can_only_predict(workspace: Workspace) -> None:
    estimator = LogisticRegression().fit(X, IS_WIDE)
    pins = {"model:m": {"name": "m", "version": 1, "uri": imported(workspace, estimator).model.uri}}
    model = workspace.run("algo_local_load_model", {"model": "m"}, datasets=pins).out()
    table = workspace.table(pa.Table.from_pandas(X))
    scored = workspace.run("algo_local_model_predict", {}, table, model).columns()
    assert scored["predict_probability"] == pytest.approx(estimator.predict_proba(X)[:, 1])
    strict = workspace.run("algo_local_model_predict", {"threshold": 0.9}, table, model).columns()
    assert strict["predict_result"] == (estimator.predict_proba(X)[:, 1] >= 0.9).tolist()
    with pytest.raises(InvalidInput, match="only algo_local_model_predict"):
        workspace.run("algo_local_model_deploy", {}, model)


def test_a_model_that_could_not_be_resolved_fails_the_operator(workspace: Workspace) -> None:
    with pytest.raises(InvalidInput, match='"m/2" was archived when this run started'):
        workspace.run("algo_local_load_model", {"model": "m/2"}, datasets={"model:m/2": {"problem": "was archived"}})


def test_only_a_version_that_does_not_exist_can_be_skipped(workspace: Workspace) -> None:
    params = {"model": "m@champion", "if_missing": "skip"}
    result = workspace.run("algo_local_load_model", params, datasets={"model:m@champion": {"problem": "did not exist"}})
    assert "did not exist" in result.raw["skipped"]
    with pytest.raises(InvalidInput, match="was archived"):
        workspace.run("algo_local_load_model", params, datasets={"model:m@champion": {"problem": "was archived"}})


def test_rows_get_the_same_scores_raw_prepared_or_with_other_columns(workspace: Workspace) -> None:
    raw = workspace.table(pa.Table.from_pandas(X.assign(y=IS_WIDE)))
    scaled = workspace.run("algo_local_standardize", {"exclude": ["y"]}, raw)
    trained = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, scaled.out()).out()
    uri = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, trained).out()["uri"]
    pins = {"model:m": {"name": "m", "version": 1, "uri": uri}}
    model = workspace.run("algo_local_load_model", {"model": "m"}, datasets=pins).out()
    served = [answer["predict_probability"] for answer in Deployment.load(uri).predict(X.to_dict("records"))]
    ids = [2**60 + row for row in range(len(X))]
    tonight = workspace.table(pa.Table.from_pandas(X.assign(id=ids, note="new").iloc[:, ::-1]))
    prepared_tonight = workspace.run("algo_local_standardize", {}, tonight, scaled.out(1)).out()
    scored_before = workspace.run("algo_local_model_predict", {}, tonight, model).out()
    for table in (scaled.out(), tonight, prepared_tonight, scored_before):
        scored = workspace.run("algo_local_model_predict", {}, table, model).columns()
        assert scored["predict_probability"] == pytest.approx(served)
    assert scored["id"] == ids
