"""The ranking of algorithms beside plain scikit-learn, and what a version records of its model."""

from __future__ import annotations

import numpy as np
import pandas as pd
import pytest
from scipy import stats
from sklearn.compose import make_column_transformer
from sklearn.dummy import DummyClassifier
from sklearn.linear_model import LinearRegression, LogisticRegression
from sklearn.model_selection import KFold, StratifiedKFold, cross_val_score
from sklearn.naive_bayes import GaussianNB
from sklearn.neighbors import KNeighborsClassifier, KNeighborsRegressor
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

from celeriac.drift import model_review
from celeriac.errors import InvalidParams
from celeriac.validation import measures
from learning_sets import stored

DRAWN = {"n_splits": 5, "shuffle": True, "random_state": 0}
NUMBERS = ["wind", "noise"]


def trips(rows=400, seed=3):
    random = np.random.default_rng(seed)
    frame = pd.DataFrame({"wind": random.normal(size=rows), "noise": random.normal(size=rows) * 100})
    frame["port"] = random.choice(["north", "south", "east"], rows)
    frame["delay"] = frame.wind + 3 * (frame.port == "north") + random.normal(size=rows) / 2
    return frame.assign(y=np.where(frame.delay > 1.5, "late", "on time"))


def compare(workspace, table, *algorithms, **params):
    given = {"algorithms": list(algorithms), "y_col": "y", "n_jobs": 1} | params
    return workspace.run("algo_local_compare_models", given, table)


def entries(result):
    return {entry["algorithm"]: entry for entry in result.raw["values"]["ranking"]["entries"]}


def test_the_ranking_equals_cross_val_score_of_pipelines(workspace):
    frame = trips(900).query("port != 'north'")[[*NUMBERS, "delay"]]
    frame["y"] = (frame.pop("delay") > 0.3).astype(int)
    scaled = workspace.run("algo_local_standardize", {"exclude": ["y"], "ddof": 0}, stored(workspace, frame))
    peers = {
        "knn": KNeighborsClassifier(1),
        "naive_bayes": GaussianNB(),
        "logistic_regression": LogisticRegression(solver="liblinear"),
    }
    result = compare(workspace, scaled.out(), *peers, params={"knn": {"n_neighbors": 1}})
    scale, folds = make_column_transformer((StandardScaler(), NUMBERS)), StratifiedKFold(**DRAWN)
    scores = {
        name: cross_val_score(make_pipeline(scale, peer), frame, frame.y, cv=folds, scoring="roc_auc")
        for name, peer in (peers | {"baseline": DummyClassifier()}).items()
    }
    found = entries(result)
    assert list(found) == sorted(scores, key=lambda name: -scores[name].mean())
    for name, expected in scores.items():
        # With five folds, the correction for overlapping training rows widens the usual interval by half.
        margin = 1.5 * stats.t.ppf(0.975, 4) * stats.sem(expected)
        assert (found[name]["score"], found[name]["margin"]) == pytest.approx((expected.mean(), margin))
    assert [entry["standing"] for entry in found.values()] == ["best", "within_noise", "worse", "worse"]
    assert "warnings" not in result.raw


def test_the_lowest_loss_wins_and_a_classifier_of_numbers_is_listed_as_failed(workspace):
    frame = trips()
    names = ("naive_bayes", "knn", "linear_regression")
    result = compare(workspace, stored(workspace, frame), *names, y_col="delay", x_cols=NUMBERS, metric="mae")
    found = entries(result)
    peers = {"linear_regression": LinearRegression(), "knn": KNeighborsRegressor()}
    for name, peer in peers.items():
        scores = cross_val_score(
            peer, frame[NUMBERS], frame.delay, cv=KFold(**DRAWN), scoring="neg_mean_absolute_error"
        )
        assert found[name]["score"] == pytest.approx(-scores.mean())
    assert list(found) == ["linear_regression", "baseline", "knn", "naive_bayes"]
    assert found["naive_bayes"]["standing"] == "failed"
    assert result.sidecar()["algorithm"] == "algo_local_model_linear"


@pytest.mark.parametrize(
    ("trainer", "params"),
    [
        ("compare_models", {"algorithms": ["logistic_regression"], "folds": 2, "n_jobs": 1}),
        ("model_2c_l", {}),
        ("model_forest", {"n_estimators": 5, "random_state": 0}),
    ],
)
def test_a_version_names_the_columns_that_matter_as_they_were_before_encoding(workspace, trainer, params):
    rows, held = (stored(workspace, trips(seed=seed).drop(columns="delay")) for seed in (1, 2))
    encoded = workspace.run("algo_local_one_hot", {"columns": ["port"]}, rows)
    model = workspace.run(f"algo_local_{trainer}", {"y_col": "y"} | params, encoded.out()).out()
    scored = workspace.run("algo_local_model_predict", {}, held, model)
    report = workspace.run("algo_local_model_eval", {"y_col": "y"}, scored.out())
    version = workspace.run("algo_local_model_deploy", {}, model, report.out()).raw["deployment"]
    assert [each["column"] for each in version["important_columns"]][:2] == ["port", "wind"]
    assert "doubts" not in version


@pytest.mark.parametrize(("feature", "code"), [("delay", "leaking_feature"), ("noise", "no_better_than_baseline")])
def test_a_version_keeps_the_doubts_of_its_training(workspace, feature, code):
    result = compare(workspace, stored(workspace, trips(1000)), "naive_bayes", x_cols=[feature])
    version = workspace.run("algo_local_model_deploy", {}, result.out(), result.out(1)).raw["deployment"]
    assert [(doubt["code"], "is_minor" in doubt) for doubt in version["doubts"]] == [(code, False)]


@pytest.mark.parametrize(
    ("names", "params", "message"),
    [
        (["knn", "kmeans"], {}, '"kmeans" is not a local trainer that predicts'),
        (["knn", "algo_local_model_knn"], {}, "twice"),
        (["knn"], {"svm": {"C": 1}}, '"svm" is not among'),
    ],
)
def test_a_wrong_list_is_refused(workspace, names, params, message):
    with pytest.raises(InvalidParams, match=message):
        compare(workspace, stored(workspace, trips(20)), *names, params=params)


def test_a_regression_among_classifiers_is_left_out_of_the_ranking(workspace):
    table = stored(workspace, trips(80).eval("y = (delay > 1.5) * 1"))
    result = compare(workspace, table, "linear_regression", "knn", x_cols=["wind"], pre_value="1", folds=2)
    assert entries(result)["linear_regression"]["error"] == "it cannot do a classification"
    assert [warning["code"] for warning in result.raw["warnings"]] == ["algorithm_not_ranked"]


def test_shuffling_is_bounded_and_never_fails_a_deployment(workspace, monkeypatch):
    frame = pd.DataFrame(np.random.default_rng(0).normal(size=(2400, 30))).add_prefix("x").eval("y = x0 + x1")
    model = workspace.run("algo_local_model_linear", {"y_col": "y"}, stored(workspace, frame[:200])).out()
    scored = workspace.run("algo_local_model_predict", {}, stored(workspace, frame[200:]), model)
    report = workspace.run("algo_local_model_eval", {"y_col": "y"}, scored.out()).out()

    def deploy(measure=measures.measured):
        sizes = []
        monkeypatch.setattr(measures, "measured", lambda *given: sizes.append(len(given[1])) or measure(*given))
        version = workspace.run("algo_local_model_deploy", {}, model, report).raw["deployment"]
        assert sum(sizes) <= 20_000
        return len(sizes), len(version.get("important_columns", []))

    assert deploy() == (31, 2)
    assert deploy(lambda *_: 1 / 0) == (1, 0)
    monkeypatch.setattr(model_review, "SHUFFLING_SECONDS", -1)
    assert deploy() == (1, 0)
    monkeypatch.setattr(model_review.registry, "is_builtin", lambda name: name != "algo_local_model_linear")
    assert deploy() == (0, 0)
