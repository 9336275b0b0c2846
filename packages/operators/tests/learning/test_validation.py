"""Cross-validation, parameter search and permutation importance beside those of scikit-learn."""

from __future__ import annotations

import os
import signal
from typing import Any

import numpy as np
import pytest
from sklearn import model_selection as selection
from sklearn.cluster import KMeans
from sklearn.inspection import permutation_importance
from sklearn.linear_model import LinearRegression, Ridge
from sklearn.naive_bayes import GaussianNB
from sklearn.neighbors import KNeighborsClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

from celeriac.errors import Cancelled, InvalidInput, InvalidParams, OperatorError
from celeriac.manifests import registry
from celeriac.runner.operator_task import execute
from celeriac.storage import uris
from celeriac.validation.measures import METRICS
from celeriac.validation.parallel import parallel_map
from learning_sets import credit, flowers, parts, served, stored, wine, xy
from process_table import list_children
from workspace import Reference, Result, Workspace

SMALL = {"y_col": "y", "folds": 2, "n_jobs": 1}
DRAWN = {"n_splits": 2, "shuffle": True, "random_state": 0}


def validated(workspace: Workspace, trainer: str, table: Reference, **params: Any) -> Result:
    name = "algo_local_param_search" if "space" in params else "algo_local_cross_validate"
    return workspace.run(name, {"algorithm": f"algo_local_{trainer}", **SMALL, **params}, table)


def column(chart: dict[str, Any], name: str) -> list[Any]:
    return [row[chart["columns"].index(name)] for row in chart["rows"]]


@pytest.mark.parametrize(
    ("params", "splitter"),
    [
        ({}, selection.StratifiedKFold(**DRAWN)),
        ({"splitting": "random"}, selection.KFold(**DRAWN)),
        ({"splitting": "time"}, selection.TimeSeriesSplit(2)),
        ({"group_col": "AGE"}, selection.StratifiedGroupKFold(**DRAWN)),
        ({"group_col": "AGE", "splitting": "random"}, selection.GroupKFold(2)),
    ],
)
def test_folds_measure_as_cross_val_score(workspace: Workspace, params: dict, splitter: Any) -> None:
    frame = credit().copy()
    result = validated(workspace, "model_naive_bayes", stored(workspace, frame), **params)
    groups = frame.pop("AGE") if "group_col" in params else None
    expected = selection.cross_val_score(GaussianNB(), *xy(frame), groups=groups, cv=splitter, scoring="roc_auc")
    assert column(result.chart("folds"), "auc") == pytest.approx(expected)
    assert (result.metrics["auc"], result.metrics["auc_std"]) == pytest.approx((expected.mean(), expected.std()))


def test_a_parallel_search_after_scaling_equals_a_grid_search_of_the_pipeline(workspace: Workspace) -> None:
    scaled = workspace.run("algo_local_standardize", {"exclude": ["y"], "ddof": 0}, stored(workspace, wine()))
    alphas, params = [3000, 30, 0.1], {"params": {"method": "ridge"}, "metric": "mae", "n_jobs": 2}
    result = validated(workspace, "model_linear", scaled.out(), space={"alpha": alphas}, **params)
    direct = selection.GridSearchCV(
        make_pipeline(StandardScaler(), Ridge()),
        {"ridge__alpha": alphas},
        cv=selection.KFold(**DRAWN),
        scoring="neg_mean_absolute_error",
    ).fit(*xy(wine()))
    expected = sorted(-direct.cv_results_["mean_test_score"])
    assert column(result.chart("trials", 1), "mae") == pytest.approx(expected, rel=1e-12)
    assert result.sidecar(1)["best_params"] == {"alpha": direct.best_params_["ridge__alpha"]}
    assert result.metrics["best_alpha"] == direct.best_params_["ridge__alpha"]
    answers = [answer["predict_result"] for answer in served(workspace, result, wine())]
    assert answers == pytest.approx(direct.predict(xy(wine())[0]), rel=1e-12)
    assert {path.name for path in uris.to_path(result.out()["uri"]).parent.iterdir()} == {"0", "1", "_committed.json"}


def test_a_random_search_draws_whole_numbers_and_outlives_trials_that_fail(workspace: Workspace) -> None:
    space = {"n_neighbors": {"min": 2, "max": 500, "log": True}}
    result = validated(workspace, "model_knn", stored(workspace, flowers()), space=space, method="random", trials=3)
    *good, failed = result.chart("trials", 1)["rows"]
    assert "n_neighbors: must be at most the 75 rows" in failed[-1]
    assert (len(good), result.metrics["failed_trials"]) == (2, 1)
    for _, count, accuracy, *_ in good:
        direct = selection.cross_val_score(
            KNeighborsClassifier(count), *xy(flowers()), cv=selection.StratifiedKFold(**DRAWN)
        )
        assert accuracy == pytest.approx(direct.mean())


def test_a_clustering_is_measured_against_labels_that_it_does_not_see(workspace: Workspace) -> None:
    frame = flowers().assign(y=np.repeat([0, 100, 200], 50))
    result = validated(workspace, "kmeans", stored(workspace, frame), params={"n_init": 1})
    folds, direct = selection.StratifiedKFold(**DRAWN), KMeans(3, n_init=1, random_state=0)
    expected = selection.cross_val_score(direct, *xy(frame), cv=folds, scoring="adjusted_rand_score")
    assert result.metrics["ari"] == pytest.approx(expected.mean())


@pytest.mark.parametrize(
    ("step", "params"),
    [
        ("binning", {"y_col": "y", "bins": 50, "min_share": 0.001}),
        ("sample", {"method": "oversample", "stratify": "y"}),
    ],
)
def test_a_step_that_saw_the_labels_does_not_make_noise_look_good(
    workspace: Workspace, step: str, params: dict
) -> None:
    random = np.random.default_rng(0)
    noise = workspace.table({**{name: random.random(300) for name in "abcdef"}, "y": random.random(300) < 0.2})
    prepared = workspace.run(f"algo_local_{step}", params, noise)
    table = workspace.run("algo_local_select_columns", {"rename": {"a": "z"}}, prepared.out()).out()
    trainer = {"params": {"n_neighbors": 15, "weights": "distance"}}
    honest = validated(workspace, "model_knn", table, **trainer)
    assert honest.metrics["auc"] < 0.6
    assert sum(column(honest.chart("folds"), "rows")) == 300
    assert validated(workspace, "model_knn", table, refit_steps=False, **trainer).metrics["auc"] > 0.8


def test_a_step_before_a_split_is_named_and_the_test_rows_stay_out(
    workspace: Workspace, capsys: pytest.CaptureFixture
) -> None:
    scaled = workspace.run("algo_local_standardize", {}, stored(workspace, flowers()), operator_id="scale")
    result = validated(workspace, "model_naive_bayes", workspace.run("algo_local_split_data", {}, scaled.out()).out())
    assert "may be too good: scale" in capsys.readouterr().out
    assert (result.metrics["steps_not_refitted"], column(result.chart("folds"), "rows")) == (1, [60, 60])


@pytest.mark.parametrize(
    ("trainer", "params", "said"),
    [
        ("model_kn", {}, 'did you mean "algo_local_model_knn"'),
        ("read_file", {}, "is no local trainer"),
        ("model_knn", {"params": {"y_col": "y"}}, "move it there"),
        ("model_knn", {"folds": 4, "group_col": "y"}, "at most the 3 groups"),
        ("model_knn", {"space": {"n_neighbours": [1]}}, 'did you mean "n_neighbors"'),
        ("model_knn", {"space": {"n_neighbors": {"min": 1, "max": 5}}}, "needs method random"),
        ("model_knn", {"space": {"n_neighbors": list(range(1, 1002))}}, "1001 combinations"),
        ("model_knn", {"space": {"n_neighbors": [1]}, "metric": "r2"}, "r2 is not defined .* accuracy"),
        (
            "model_2c_l",
            {"space": {"C": [1]}, "params": {"multi_class": "ovr", "class_weight": {"1": 2}}},
            "all 1 trials failed, the first in fold 1: .* no weights",
        ),
    ],
)
def test_a_refusal_has_its_cause(workspace: Workspace, trainer: str, params: dict, said: str) -> None:
    with pytest.raises((InvalidParams, InvalidInput), match=said):
        validated(workspace, trainer, stored(workspace, flowers()), **params)


def test_a_cancelled_search_leaves_no_file(workspace: Workspace) -> None:
    def cancel(current: float, _total: float, _message: str) -> None:
        if current > 0:
            raise Cancelled

    params = {**SMALL, "algorithm": "algo_local_model_knn", "space": {"n_neighbors": [1]}, "n_jobs": 2}
    task = workspace.task("algo_local_param_search", params, stored(workspace, flowers()))
    with pytest.raises(Cancelled):
        execute(task, cancel)
    assert list(uris.to_path(task["output_prefix"]).parent.iterdir()) == []


def test_a_cancel_ends_work_that_would_never_end() -> None:
    before = list_children(os.getpid())

    def cancel(_: Any) -> None:
        raise Cancelled

    with pytest.raises(Cancelled):
        parallel_map(lambda work: work(), [signal.pause, os.getpid], 2, cancel)
    assert list_children(os.getpid()) == before


def test_a_process_that_dies_fails_the_work() -> None:
    with pytest.raises(OperatorError, match="died"):
        parallel_map(os._exit, [1, 1], 2, print)


@pytest.mark.parametrize(
    ("rows", "trainer", "direct", "metric", "scoring"),
    [
        (credit, "naive_bayes", GaussianNB(), None, "roc_auc"),
        (wine, "linear", LinearRegression(), "rmse", "neg_root_mean_squared_error"),
    ],
)
def test_permutation_importance_equals_that_of_scikit_learn(
    workspace: Workspace, rows: Any, trainer: str, direct: Any, metric: str | None, scoring: str
) -> None:
    training, held = parts(rows())
    model = workspace.run(f"algo_local_model_{trainer}", {"y_col": "y"}, stored(workspace, training))
    params = {"n_repeats": 2, "metric": metric}
    result = workspace.run("algo_local_permutation_importance", params, stored(workspace, held), model.out())
    expected = permutation_importance(
        direct.fit(*xy(training)), *xy(held), scoring=scoring, n_repeats=2, random_state=0
    )
    assert dict(result.chart("importances")["bars"]) == pytest.approx(
        dict(zip(held.columns[:-1], expected.importances_mean, strict=True))
    )


@pytest.mark.parametrize("name", ["algo_local_param_search", "algo_local_permutation_importance"])
def test_a_manifest_offers_the_metrics_that_are_measured(name: str) -> None:
    assert set(registry.find(name).manifest["params"]["properties"]["metric"]["enum"]) == {*METRICS, None}
