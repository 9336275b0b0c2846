"""Trainers beside their libraries called directly, and served as they were trained."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

import numpy as np
import pandas as pd
import pytest
from sklearn import ensemble, metrics, naive_bayes, neighbors, svm
from sklearn.calibration import CalibratedClassifierCV
from sklearn.cluster import DBSCAN
from sklearn.linear_model import LogisticRegression
from sklearn.model_selection import train_test_split
from sklearn.utils.class_weight import compute_sample_weight

from celeriac.algorithms import algo_local_dbscan
from celeriac.artifacts import partial_reads
from celeriac.errors import AlgorithmNotFound, InvalidInput, InvalidParams
from celeriac.runner.operator_task import execute
from learning_sets import credit, flowers, parts, raw_credit, scored_as_served, served, stored, wine, xy
from workspace import Result, Workspace

BOOSTERS = ["hist_gbdt", "lightgbm", "xgboost"]
Rows = Callable[[], pd.DataFrame]


def trained(workspace: Workspace, name: str, frame: pd.DataFrame, **params: Any) -> Result:
    return workspace.run(f"algo_local_model_{name}", {"y_col": "y", **params}, stored(workspace, frame))


def booster(name: str, *, regression: bool = False, rounds: int = 5) -> Any:
    import lightgbm
    import xgboost

    kind = "Regressor" if regression else "Classifier"
    if name == "lightgbm":
        return getattr(lightgbm, f"LGBM{kind}")(n_estimators=rounds, n_jobs=1, verbose=-1)
    if name == "xgboost":
        return getattr(xgboost, f"XGB{kind}")(n_estimators=rounds, n_jobs=1, enable_categorical=True)
    return getattr(ensemble, f"HistGradientBoosting{kind}")(max_iter=rounds, random_state=0)


def assert_answers(scored: Result, direct: Any, x: Any) -> None:
    classes, columns = scored.sidecar()["classes"], scored.columns()
    if classes is None:
        np.testing.assert_allclose(columns["predict_result"], direct.predict(x), rtol=1e-12)
        return
    expected = direct.predict_proba(x)
    np.testing.assert_allclose([columns[f"predict_probability_{each}"] for each in classes], expected.T, atol=1e-12)
    assert columns["predict_result"] == [classes[index] for index in expected.argmax(axis=1)]


@pytest.mark.parametrize("name", BOOSTERS)
@pytest.mark.parametrize("rows", [raw_credit, flowers, wine])
def test_boosting_equals_its_library_on_a_frame_with_categories(workspace: Workspace, name: str, rows: Rows) -> None:
    training, held = parts(rows())
    x, params = rows().drop(columns="y"), {}
    y, weights = training["y"] if rows is wine else training["y"].astype("category").cat.codes, None
    if rows is raw_credit:
        x = x.astype({"EDUCATION": "category", "PAY_0": "category"})
        params, weights = (
            {"categorical_cols": ["PAY_0"], "class_weight": "balanced"},
            compute_sample_weight("balanced", y),
        )
    direct = booster(name, regression=rows is wine).fit(parts(x)[0], y, sample_weight=weights)
    model = trained(workspace, name, training, n_estimators=5, **params)
    assert_answers(scored_as_served(workspace, model, held), direct, parts(x)[1])


@pytest.mark.parametrize("name", BOOSTERS)
def test_boosting_reports_rounds_and_stops_early(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    monkeypatch.setattr("celeriac.context.attempt.PROGRESS_INTERVAL_S", 0)
    params = {"y_col": "y", "n_estimators": 200, "n_iter_no_change": 2}
    heard: list[str] = []
    task = workspace.task(f"algo_local_model_{name}", params, stored(workspace, credit()))
    model = Result(execute(task, lambda _current, _total, message: heard.append(message)))
    assert heard[2:4] == ["round 1 of 200", "round 2 of 200"]
    assert model.metrics["rounds"] < 200
    x, y = xy(credit().assign(y=credit()["y"] == "good"))
    direct = booster(name, rounds=model.metrics["rounds"])
    if name == "hist_gbdt":
        direct.set_params(early_stopping=True, n_iter_no_change=2, max_iter=200).fit(x, y)
    else:
        direct.fit(*train_test_split(x, y, test_size=0.1, stratify=y, random_state=0)[::2])
    assert model.metrics["train_accuracy"] == pytest.approx(direct.score(x, y))
    assert_answers(workspace.run("algo_local_model_predict", {}, model.out(), model.out()), direct, x)


def test_rare_and_unknown_categories_count_as_missing(workspace: Workspace) -> None:
    model = trained(workspace, "hist_gbdt", raw_credit(), x_cols=["EDUCATION"], max_categories=2, n_estimators=3)
    asked = pd.DataFrame({"EDUCATION": [None, "school", "never seen", "graduate"]})
    missing, rare, unknown, frequent = served(workspace, model, asked)
    assert missing == rare == unknown != frequent
    with pytest.raises(InvalidInput, match='"EDUCATION" is int64, and the model takes text'):
        workspace.run("algo_local_model_predict", {}, stored(workspace, credit()), model.out())


@pytest.mark.parametrize("name", ["lightgbm", "xgboost"])
def test_a_worker_without_the_extra_names_it(workspace: Workspace, monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    model = trained(workspace, name, wine(), n_estimators=1)
    for module in (name, f"{name}.sklearn"):
        monkeypatch.setitem(sys.modules, module, None)
    with pytest.raises(AlgorithmNotFound, match="celeriac setup --extra boosting"):
        trained(workspace, name, wine())
    with pytest.raises(AlgorithmNotFound, match="celeriac setup --extra boosting"):
        workspace.run("algo_local_model_predict", {}, model.out(), model.out())


@pytest.mark.parametrize(
    ("name", "rows", "params", "direct"),
    [
        ("naive_bayes", credit, {}, naive_bayes.GaussianNB()),
        ("naive_bayes", credit, {"distribution": "bernoulli", "binarize": 1}, naive_bayes.BernoulliNB(binarize=1)),
        ("naive_bayes", flowers, {"distribution": "multinomial", "alpha": 2}, naive_bayes.MultinomialNB(alpha=2)),
        ("naive_bayes", flowers, {"distribution": "complement"}, naive_bayes.ComplementNB()),
        ("knn", flowers, {"n_neighbors": 9}, neighbors.KNeighborsClassifier(9)),
        ("knn", wine, {"weights": "distance"}, neighbors.KNeighborsRegressor(weights="distance")),
        ("svm", flowers, {"C": 2}, CalibratedClassifierCV(svm.SVC(C=2), ensemble=False)),
        ("svm", flowers, {"kernel": "linear", "tol": 1e-4}, CalibratedClassifierCV(svm.LinearSVC(), ensemble=False)),
        ("svm", wine, {"kernel": "poly", "degree": 2}, svm.SVR(kernel="poly", degree=2)),
        ("svm", wine, {"kernel": "linear", "C": 0.01}, svm.LinearSVR(C=0.01, epsilon=0.1, tol=1e-3, random_state=0)),
    ],
)
def test_a_trainer_equals_scikit_learn(workspace: Workspace, name: str, rows: Rows, params: dict, direct: Any) -> None:
    training, held = parts(rows())
    scored = scored_as_served(workspace, trained(workspace, name, training, **params), held)
    assert_answers(scored, direct.fit(*xy(training)), xy(held)[0])


@pytest.mark.parametrize("contamination", [None, 0.05])
def test_an_isolation_forest_flags_what_scikit_learn_flags(workspace: Workspace, contamination: float | None) -> None:
    frame = credit().head(101)  # With 101 rows one score lies exactly on the threshold.
    x, y = xy(frame)
    direct = ensemble.IsolationForest(n_estimators=8, contamination=contamination or "auto", random_state=0).fit(x)
    params = {"n_estimators": 8, "contamination": contamination}
    model = workspace.run("algo_local_isolation_forest", params, stored(workspace, frame))
    scored = scored_as_served(workspace, model, frame.assign(y=(y == "bad").astype(int)))
    assert model.columns(1)["anomaly"] == scored.columns()["predict_result"] == list(direct.predict(x) == -1)
    assert model.columns(1)["anomaly_score"] == pytest.approx(-direct.score_samples(x))
    measured = workspace.run("algo_local_model_eval", {"y_col": "y"}, scored.out()).metrics
    assert measured["auc"] == pytest.approx(metrics.roc_auc_score(y == "bad", -direct.score_samples(x)))


def test_dbscan_serves_the_clusters_of_scikit_learn_and_measures_without_noise(workspace: Workspace) -> None:
    x, _ = xy(wine())
    frame, expected = wine().drop(columns="y"), DBSCAN(eps=0.1).fit_predict(x)
    model = workspace.run("algo_local_dbscan", {"eps": 0.1}, stored(workspace, frame))
    scored = scored_as_served(workspace, model, frame)
    assert model.columns(1)["cluster"] == scored.columns()["cluster"] == expected.tolist()
    kept = expected >= 0
    for result in (model, workspace.run("algo_local_cluster_eval", {}, scored.out())):
        assert result.metrics["silhouette"] == pytest.approx(metrics.silhouette_score(x[kept], expected[kept]))
    far = workspace.run("algo_local_cluster_eval", {}, stored(workspace, frame + 9), model.out()).metrics
    assert (far["noise_share"], far["clusters"]) == (1, 0)


@pytest.mark.parametrize(("eps", "said"), [(0.001, "every row is noise"), (50, "would take about")])
def test_dbscan_suggests_an_eps(workspace: Workspace, monkeypatch: pytest.MonkeyPatch, eps: float, said: str) -> None:
    monkeypatch.setattr(algo_local_dbscan, "MAX_PAIRS", 10_000)
    with pytest.raises(InvalidParams, match=f"{said}.*core points at eps 0.3"):
        workspace.run("algo_local_dbscan", {"eps": eps}, stored(workspace, flowers()))


@pytest.mark.parametrize("positive", ["bad", "good"])
def test_the_points_of_a_scorecard_are_the_sum_of_its_table(workspace: Workspace, positive: str) -> None:
    binned = workspace.run("algo_local_binning", {"y_col": "y", "bins": 4}, stored(workspace, raw_credit()))
    params = {"y_col": "y", "pre_value": positive, "base_points": 500, "base_odds": 10, "pdo": 40}
    model = workspace.run("algo_local_model_scorecard", params, binned.out())
    scored, evidence = scored_as_served(workspace, model, raw_credit(), binned.out()), binned.table().to_pandas()
    assert_answers(scored, LogisticRegression(tol=1e-6).fit(*xy(evidence)), xy(evidence)[0])
    points, risk = scored.columns()["predict_points"], np.array(scored.columns()["predict_probability"])
    np.testing.assert_allclose(points, 500 + 40 * np.log2((1 - risk) / risk / 10))
    base, *lines = model.chart("scorecard", 1)["rows"]
    worth = {(name, woe): value for name, _, _, _, woe, value in lines}
    rows = evidence.drop(columns="y").to_dict("records")
    np.testing.assert_allclose(points, [base[-1] + sum(worth[cell] for cell in row.items()) for row in rows])
    with pytest.raises(InvalidInput, match="bin it as the last step"):
        workspace.run(
            "algo_local_model_scorecard", params, workspace.run("algo_local_standardize", {}, binned.out()).out()
        )


@pytest.mark.parametrize(
    ("name", "columns", "params", "said"),
    [
        ("hist_gbdt", {"a": [1, np.inf, 2]}, {}, '"a" has 1 infinite values, the first in row 1'),
        ("hist_gbdt", {"a": [np.nan] * 3}, {}, '"a" is missing in every row'),
        ("hist_gbdt", {"a": pd.date_range("2020", periods=3)}, {}, "algo_local_date_parts"),
        ("hist_gbdt", {}, {"categorical_cols": ["A"]}, 'no categorical column "A"'),
        ("xgboost", {"a": [np.nan, 1e300, 2]}, {}, '"a" has values beyond'),
        ("naive_bayes", {"a": [-1, 1, 2]}, {"distribution": "multinomial"}, '"a" has negative values'),
        ("naive_bayes", {"a": [1, 1, 1]}, {}, "features are constant"),
        ("knn", {}, {}, "at most the 3 rows"),
        ("svm", {}, {}, 'label "0" of column "y" occurs in only one row'),
        ("svm", {}, {"max_rows": 2}, "choose kernel linear"),
        ("scorecard", {}, {}, "add algo_local_binning"),
    ],
)
@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_a_refusal_has_its_cause(workspace: Workspace, name: str, columns: dict, params: dict, said: str) -> None:
    with pytest.raises((InvalidInput, InvalidParams), match=said):
        trained(workspace, name, pd.DataFrame({"a": [1, 2, 3], "y": [0, 1, 1], **columns}), **params)


def test_a_table_read_in_groups_of_columns_gives_the_same(
    workspace: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(partial_reads, "GROUP_CELLS", 1_200)
    split = workspace.run("algo_local_split_data", {"shuffle": False}, stored(workspace, credit()))
    assert split.columns(1) == credit().tail(120).to_dict("list")
    model = workspace.run("algo_local_model_naive_bayes", {"y_col": "y"}, split.out())
    scored = workspace.run("algo_local_model_predict", {}, split.out(1), model.out())
    assert_answers(scored, naive_bayes.GaussianNB().fit(*xy(credit().head(480))), xy(credit().tail(120))[0])
