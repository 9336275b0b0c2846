"""Fitted transforms against pandas and scikit-learn, on training rows and on held-out rows."""

from __future__ import annotations

import datetime
from random import Random
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from sklearn import feature_selection
from sklearn.metrics import roc_auc_score
from sklearn.preprocessing import TargetEncoder

import library_steps
from celeriac.artifacts.transforms import read_transform
from celeriac.errors import InvalidInput, InvalidParams
from celeriac.runner.operator_task import execute
from celeriac.serving.deployments import Deployment
from credit_rows import assert_table, credit, parts, stored
from model_tables import iris
from workspace import Workspace


@pytest.mark.parametrize(
    ("name", "options"),
    [
        *(("scale", {"method": method}) for method in ("min_max", "robust", "log")),
        *(("binning", {"method": method}) for method in ("quantile", "width", "tree")),
        ("date_parts", {"count": 11, "zone": "America/New_York"}),
        ("derive", {}),
        ("one_hot", {}),
        ("target_encode", {}),
        ("target_encode", {"smoothing": 10}),
        ("pca", {"whiten": True}),
        ("pca", {"count": 0.9, "with_std": False}),
        ("select_features", {}),
        ("tfidf", {"sublinear_tf": True, "stop_words": ["in"], "max_df": 0.5}),
        ("tfidf", {"analyzer": "char", "lowercase": False, "min_df": 3}),
    ],
)
def test_an_operator_equals_the_library(workspace: Workspace, name: str, options: dict[str, Any]) -> None:
    train, held_out = parts()
    step = getattr(library_steps, name)(Random(1), train, **options)
    fitted = workspace.run(f"algo_local_{name}", step.params, stored(workspace, train))
    assert_table(fitted, step.apply(train) if step.trained is None else step.trained)
    unlabelled = held_out.drop(columns="y")
    applied = workspace.run(f"algo_local_{name}", {}, stored(workspace, unlabelled), fitted.out(1))
    assert_table(applied, step.apply(unlabelled))
    transform, rows = read_transform(fitted.out(1)["uri"]), pa.Table.from_pandas(unlabelled)
    for count in (0, 1):
        assert transform.apply(rows[:count], serving=True).to_pydict() == applied.table()[:count].to_pydict()


def test_binning_reports_the_information_value_with_missing_values_as_a_bin(workspace: Workspace) -> None:
    rows = credit().assign(flag=credit().age > 22)
    params = {"y_col": "y", "columns": ["school", "paid", "flag"], "edges": {"paid": [2000]}, "output": "index"}
    result = workspace.run("algo_local_binning", params, stored(workspace, rows))
    bins = {"school": rows.school.fillna("none"), "paid": (rows.paid > 2000) + 2 * rows.paid.isna(), "flag": rows.flag}
    assert result.columns()["paid"] == bins["paid"].tolist()
    for name, found in bins.items():
        counts = pd.crosstab(found, rows.y) + 0.5
        good, bad = (counts / counts.sum()).to_numpy().T
        assert dict(result.chart("iv", 2)["bars"])[name] == pytest.approx(((bad - good) * np.log(bad / good)).sum())


def test_edges_without_a_label_give_the_bands_of_pandas_as_text_that_sorts(workspace: Workspace) -> None:
    rows = pd.DataFrame({"pay": [-5, 3000, 3000.5, 6000, 1e9, None], "age": range(6)})
    params = {"edges": {"pay": [6000, 3000]}, "keep_original": True}
    fitted = workspace.run("algo_local_binning", params, stored(workspace, rows))
    names = ["1: up to 3000", "2: over 3000 to 6000", "3: over 6000"]
    bands = pd.cut(rows.pay, [-np.inf, 3000, 6000, np.inf], labels=names).astype(object).fillna("(missing)").tolist()
    assert list(fitted.columns()) == ["pay", "age", "pay_bin"]
    assert fitted.columns()["pay_bin"] == bands
    assert fitted.chart("bins", 2)["rows"] == [["pay", band, bands.count(band)] for band in dict.fromkeys(bands)]
    later = workspace.run("algo_local_binning", {}, workspace.table({"pay": [4000]}), fitted.out(1))
    assert later.columns()["pay_bin"] == [names[1]]
    numbered = workspace.run("algo_local_binning", params | {"output": "index"}, stored(workspace, rows))
    assert numbered.columns()["pay_bin"] == [0, 0, 1, 1, 2, 3]
    many = workspace.run(
        "algo_local_binning", {"edges": {"x": list(range(11))}}, workspace.table({"x": list(range(12))})
    ).columns()["x"]
    assert many == sorted(set(many))


def test_an_encoded_identifier_says_nothing_about_the_label_of_its_row(workspace: Workspace) -> None:
    table = workspace.table({"id": [str(row) for row in credit().index], "y": credit().y.tolist()})
    fitted = workspace.run("algo_local_target_encode", {"y_col": "y"}, table)
    leaking = workspace.run("algo_local_target_encode", {}, table, fitted.out(1))
    assert roc_auc_score(credit().y, fitted.columns()["id"]) < 0.55
    assert roc_auc_score(credit().y, leaking.columns()["id"]) == 1


@pytest.mark.parametrize(("label", "kind"), [(-1, "multiclass"), (-2, "continuous")])
def test_classes_and_numbers_are_targets_too(workspace: Workspace, label: int, kind: str) -> None:
    rows = pa.table({"x": iris().column(-3), "y": iris().column(label)}).to_pandas()
    fitted = workspace.run("algo_local_target_encode", {"y_col": "y", "columns": ["x"]}, stored(workspace, rows))
    asked = pd.DataFrame({"x": [1.4, 4.8, 99, None]})
    encoder = TargetEncoder(target_type=kind).set_output(transform="pandas").fit(rows[["x"]], rows.y)
    applied = workspace.run("algo_local_target_encode", {}, stored(workspace, asked), fitted.out(1))
    assert_table(applied, encoder.transform(asked))


@pytest.mark.parametrize(
    ("method", "label", "measure"),
    [
        ("f_test", "bill", lambda x, y: feature_selection.f_regression(x, y)[0]),
        ("mutual_info", "bill", lambda x, y: feature_selection.mutual_info_regression(x, y, random_state=0)),
        ("variance", "y", lambda x, y: feature_selection.VarianceThreshold(1).fit(x).variances_),
    ],
)
def test_features_are_scored_where_they_have_values(
    workspace: Workspace, method: str, label: str, measure: Any
) -> None:
    rows = credit()[["paid", label]].assign(again=credit().paid, same=1)
    params = {"method": method, "y_col": label, "max_correlation": 0.9}
    found = workspace.run("algo_local_select_features", params, stored(workspace, rows)).chart("scores", 2)["rows"]
    score = pytest.approx(measure(rows.dropna()[["paid"]], rows.dropna()[label])[0])
    assert found == [["paid", score, "kept"], ["again", score, "correlated with paid"], ["same", None, "constant"]]


def test_a_served_time_is_read_in_the_zone_of_the_training_table(workspace: Workspace) -> None:
    times = pa.array([datetime.datetime(2024, 1, 1, hour) for hour in (1, 2, 3)], pa.timestamp("ms", "Asia/Taipei"))
    hours = workspace.run("algo_local_date_parts", {"parts": ["hour"]}, workspace.table({"t": times, "y": [9, 10, 11]}))
    model = workspace.run("algo_local_model_linear", {"y_col": "y"}, hours.out())
    served = Deployment.load(workspace.run("algo_local_model_deploy", {}, model.out()).out()["uri"])
    assert served.predict([{"t": "2024-05-01T05:00:00+08:00"}]) == [{"predict_result": pytest.approx(5)}]


@pytest.mark.parametrize(
    ("name", "params", "message"),
    [
        ("binning", {}, "edges: is needed, unless a fitted transform is wired to input 1 or a label"),
        ("binning", {"edges": {"txet": [1]}}, 'did you mean "text"'),
        ("binning", {"edges": {"n": [1]}, "columns": ["n", "y"]}, 'has none for "y"'),
        ("binning", {"edges": {"text": [1]}}, '"text" is string, not a number'),
        ("binning", {"y_col": "n"}, "exactly 2 distinct values"),
        ("binning", {"y_col": "y", "columns": ["y"]}, "contains the label"),
        ("binning", {"y_col": "y", "edges": {"m": [1]}}, "not among the columns"),
        ("scale", {"columns": ["text"]}, '"text" is string, not a number'),
        ("scale", {"columns": ["endless"]}, "infinite values"),
        ("date_parts", {"columns": ["text"]}, "not a date; convert it first"),
        ("date_parts", {"time_zone": "Taipei"}, '"Taipei" is not known'),
        ("date_parts", {}, 'already has a column "at_day"'),
        ("target_encode", {"y_col": "y"}, "more than the 3 rows"),
        ("pca", {"columns": ["n"], "n_components": 2}, "at most 1"),
        ("pca", {"n_components": 1.5}, "whole number"),
        ("pca", {"columns": ["at_day"]}, "do not vary"),
        ("select_features", {"method": "variance", "columns": ["n"], "threshold": 9}, "no feature is left"),
        ("tfidf", {}, "leaves no terms"),
    ],
)
def test_what_cannot_be_fitted_is_refused(
    workspace: Workspace, name: str, params: dict[str, Any], message: str
) -> None:
    columns = {"n": [1, 2, 3], "y": [0, 1, 0], "text": [*"abc"], "endless": [1e308, -1e308, 2], "at_day": [1] * 3}
    with pytest.raises((InvalidInput, InvalidParams), match=message):
        workspace.run(
            f"algo_local_{name}", params, workspace.table(columns | {"at": [datetime.datetime(2024, 1, 1)] * 3})
        )


def test_the_transform_of_another_operator_is_refused(workspace: Workspace) -> None:
    scaled = workspace.run("algo_local_scale", {"method": "log"}, workspace.table({"n": [1]}))
    with pytest.raises(InvalidInput, match="input 1 is a log_scale transform"):
        workspace.run("algo_local_pca", {}, scaled.out(), scaled.out(1))


def test_progress_goes_forward_through_the_stages(workspace: Workspace) -> None:
    told: list[tuple[float, str]] = []
    task = workspace.task("algo_local_scale", {}, workspace.table({"a": [1, 2], "b": [3, 5]}))
    execute(task, report=lambda done, total, message: told.append((done / total, message)))
    assert told[-3:] == [(1 / 3, "transforming"), (2 / 3, "writing"), (1, "written")]
    assert all(share < 1 / 3 for share, _ in told[:-3])
