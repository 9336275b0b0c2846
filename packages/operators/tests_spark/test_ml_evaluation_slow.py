"""Evaluations on Spark give the reports of their local twins."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest

from celeriac.errors import InvalidInput
from celeriac.runtime.compat import zip
from celeriac.spark.ml import ranking
from model_tables import close_to, iris
from spark_workspace import SparkWorkspace
from workspace import Reference, Result

ROWS = 2003
GROUPED = {"y_col": "真.值", "weight_col": "key", "group_by": "value"}


def scored(workspace: SparkWorkspace, columns: dict[str, Any], **facts: Any) -> Reference:
    random = np.random.default_rng(1)
    groups = random.choice(["it's", "missing", None], ROWS, p=[0.6, 0.3, 0.1])
    return workspace.table({**columns, "key": random.integers(0, 4, ROWS), "value": groups}, **facts)


def assert_same_report(dc: Result, local: Result, but: tuple[str, ...] = ()) -> None:
    assert dc.sidecar()["metrics"] == close_to(local.sidecar()["metrics"], 1e-8)
    for ours, theirs in zip(dc.sidecar()["charts"], local.sidecar()["charts"], strict=True):
        assert ours["name"] == theirs["name"]
        if ours["name"] not in but:
            assert ours == close_to(theirs, 2e-6)


def points(result: Result, chart: str) -> np.ndarray:
    return np.array(result.chart(chart)["series"][0]["points"]).T


@pytest.mark.parametrize("one_task_rows", [0, ROWS])
def test_two_classes_with_weights_and_groups(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch, one_task_rows: int
) -> None:
    monkeypatch.setattr(ranking, "ONE_TASK_ROWS", one_task_rows)
    random = np.random.default_rng(2)
    score = np.r_[0, 1, 1e-300, random.random(ROWS - 3) ** 2]
    columns = {"真.值": (random.random(ROWS) < score) * 1, "predict_result": np.where(score > 0.4, "1", "0")}
    dc, local = workspace.twins("model_2c_eval", GROUPED, scored(workspace, columns | {"p": score}, score_column="p"))
    assert_same_report(dc, local, but=("roc", "pr", "ks"))
    at = np.linspace(0.1, 0.9, 9)
    for curve in ("roc", "pr", "ks"):
        assert np.interp(at, *points(dc, curve)) == pytest.approx(np.interp(at, *points(local, curve)), abs=0.02)


def test_rows_of_one_score_are_shared_between_the_bins_they_lie_in(workspace: SparkWorkspace) -> None:
    table = workspace.table({"y": [True, True, False, False], "p": [0.9, 0.5, 0.5, 0.1]})
    dc, local = workspace.twins("model_eval", {"y_col": "y", "score_col": "p", "bins": 2}, table)
    assert_same_report(dc, local, but=("gain", "lift", "gains"))
    assert [row[:5] for row in dc.chart("gains")["rows"]] == [[1, 2, 0.5, 0.9, 0.75], [2, 2, 0.1, 0.5, 0.25]]


def test_a_table_without_scores_or_positive_rows_is_counted(workspace: SparkWorkspace) -> None:
    table = workspace.table({"y": [0, 0], "predict_result": [0, 1]})
    assert_same_report(*workspace.twins("model_2c_eval", {"y_col": "y", "pre_value": 1}, table))


def test_scores_that_are_no_probabilities_are_refused(workspace: SparkWorkspace) -> None:
    table = workspace.table({"y": [0, 1], "p": [0.5, 7.0]})
    with pytest.raises(InvalidInput, match=r'"p" must be in \[0, 1\]; it spans 0.5 to 7'):
        workspace.run("algo_dc_model_2c_eval", {"y_col": "y", "score_col": "p"}, table)


def test_several_classes_of_which_the_model_lacks_one(workspace: SparkWorkspace) -> None:
    random = np.random.default_rng(2)
    chances = random.dirichlet([1, 1, 1], ROWS).round(2)
    predicted = chances.argmax(axis=1)
    truth = np.where(random.random(ROWS) < 0.6, predicted, random.integers(-1, 3, ROWS))
    columns = {"真.值": truth * 1.0, "predict_result": predicted, **{f"p_{i}": chances[:, i] for i in range(3)}}
    table = scored(workspace, columns, score_column="p", classes=[0, 1, 2])
    assert_same_report(*workspace.twins("model_mc_eval", GROUPED, table))


def test_a_regression_far_from_zero(workspace: SparkWorkspace) -> None:
    random = np.random.default_rng(2)
    truth = random.normal(1e6, 3, ROWS)
    table = scored(workspace, {"真.值": truth, "predict_result": truth + random.normal(0.2, 1, ROWS)})
    dc, local = workspace.twins("regression_eval", GROUPED | {"bins": 4}, table)
    by_quantiles = ("actual", "spread", "quantiles")
    assert_same_report(dc, local, but=by_quantiles)
    for name in by_quantiles:
        assert dc.chart(name) == close_to(local.chart(name), 0.05)


def test_clusters_that_a_model_gives_to_other_rows(workspace: SparkWorkspace) -> None:
    flowers = iris()
    model = workspace.run("algo_local_kmeans", {}, workspace.table(flowers[::2])).out()
    params = {"label_col": flowers.column_names[-1]}
    assert_same_report(*workspace.twins("cluster_eval", params, workspace.table(flowers), model))
