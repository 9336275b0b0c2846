"""The threshold of a version decides the label wherever the version is used."""

from __future__ import annotations

import pyarrow as pa
import pytest
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.svm import LinearSVC

from artifact_store.test_cache import Run
from celeriac.artifacts.transforms import parse
from celeriac.errors import InvalidParams
from celeriac.serving.deployments import Deployment
from celeriac.storage import uris
from uploads import IS_WIDE, SPECIES, X, imported

TABLE = X.drop(columns="petal_width").assign(y=IS_WIDE)
ROWS = TABLE.to_dict("records")


def pin(uri):
    return {"datasets": {"model:m": {"name": "m", "version": 1, "uri": uri}}}


@pytest.mark.parametrize("origin", ["trained", "imported"])
def test_every_path_decides_by_the_stored_threshold(workspace, origin):
    table = workspace.table(pa.table(TABLE))
    if origin == "trained":
        model = workspace.run("algo_local_model_2c_l", {"y_col": "y", "pre_value": 0}, table).out()
        uri = workspace.run("algo_local_model_deploy", {"threshold": 0.2, "sample_rows": 2}, model).out()["uri"]
    else:
        estimator = LogisticRegression().fit(TABLE.drop(columns="y"), IS_WIDE)
        sample = TABLE.assign(y=estimator.predict(TABLE.drop(columns="y")))
        uri = imported(workspace, estimator, sample, expected_col="y", positive="0", threshold=0.2).model.uri
    answers = Deployment.load(uri).predict(ROWS)
    chances = [answer["predict_probability"] for answer in answers]
    expected = [0 if chance >= 0.2 else 1 for chance in chances]
    assert any(0.2 <= chance < 0.5 for chance in chances)
    assert [answer["predict_result"] for answer in answers] == expected

    batch = {"data_id": workspace.dataset("d.csv", TABLE.to_csv(index=False)), "deployment": uri}
    loaded = workspace.run("algo_local_load_model", {"model": "m"}, **pin(uri)).out()
    for scored in (
        workspace.run("algo_local_model_batch_predict", batch),
        workspace.run("algo_local_model_predict", {}, table, loaded),
    ):
        assert scored.columns()["predict_result"] == expected
        for column in ("predict_result", None):
            report = workspace.run("algo_local_model_2c_eval", {"y_col": "y", "pre_col": column}, scored.out())
            assert report.metrics["accuracy"] == pytest.approx((expected == IS_WIDE).mean())
    overridden = workspace.run("algo_local_model_predict", {"threshold": 0}, table, loaded)
    assert set(overridden.columns()["predict_result"]) == {0}

    # Earlier releases parse every file of the chain, so they fail instead of ignoring the threshold.
    last = Deployment.load(uri).model.sidecar["chain"][-1]
    with pytest.raises(ValueError, match="decision_threshold"):
        parse((uris.to_path(uri) / last).read_bytes())


def test_a_loaded_version_is_deployed_again_with_another_threshold(workspace):
    table = workspace.table(pa.table(TABLE))
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, table).out()
    positives = []
    for night, given in enumerate([None, 0.1, 0.9, None]):
        deployed = workspace.run("algo_local_model_deploy", {"threshold": given, "sample_rows": 2}, model)
        stored = [None, 0.1, 0.9, 0.9][night]
        assert deployed.raw["deployment"].get("threshold") == stored
        assert deployed.json("scorer.json").get("threshold") == stored
        run = Run(workspace, f"night-{night}")
        model = run("load_model", {"model": "m"}, **pin(deployed.out()["uri"])).out()
        positives.append(sum(run("model_predict", {}, table, model).columns()["predict_result"]))
    assert positives[1] > positives[0] > positives[2] == positives[3]


def test_deploy_warns_of_a_report_that_was_measured_at_another_threshold(workspace):
    table = workspace.table(pa.table(TABLE))
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, table).out()
    for measured in (None, 0.3):
        scored = workspace.run("algo_local_model_predict", {"threshold": measured}, table, model).out()
        report = workspace.run("algo_local_model_eval", {"y_col": "y"}, scored).out()
        deployed = workspace.run("algo_local_model_deploy", {"threshold": 0.3, "sample_rows": 2}, model, report)
        codes = [warning["code"] for warning in deployed.raw.get("warnings", [])]
        assert ("threshold_differs" in codes) == (measured is None)


@pytest.mark.parametrize(
    ("estimator", "target", "reason"),
    [
        (LogisticRegression(max_iter=500), SPECIES, "two classes, and this one has 3"),
        (LinearRegression(), IS_WIDE, "two classes, and this one is a regression model"),
        (LinearSVC(), IS_WIDE, "gives only labels"),
    ],
)
def test_a_threshold_needs_the_probabilities_of_two_classes(workspace, estimator, target, reason):
    with pytest.raises(InvalidParams, match=reason):
        imported(workspace, estimator.fit(X, target), threshold=0.3)
