"""What a deployment finds when it is compared with the serving version."""

from functools import partial

import numpy as np
import pandas as pd
import pytest

from celeriac.takeover import comparison
from learning_sets import stored
from planted_faults import fit_model
from takeover_trials import deploy, deploy_frame
from verdict_trials import run
from workspace import Workspace


def cars(start, end):
    """Row n is the same in every export."""
    random = np.random.default_rng(7)
    year, km, noise = random.integers(2003, 2020, 2_000), random.uniform(5e3, 2e5, 2_000), random.normal(0, 2, 2_000)
    frame = pd.DataFrame({"year": year, "km": km.round(), "month": 1 + np.arange(2_000) // 100 % 12})
    return frame.assign(y=(20 + 1.5 * (year - 2003) - km / 2e4 + noise).round(2))[start:end]


def change(frame, column, value, start=0):
    return frame.assign(**{column: frame[column].where(frame.index < start, value)})


def classify(frame):
    return frame.assign(y=np.where(frame.y > 27, "dear", "cheap"))


WEEK = cars(0, 700)
SHUFFLED = WEEK.y.sample(frac=1, random_state=0).to_numpy()


@pytest.fixture(scope="module")
def retrain(tmp_path_factory):
    """Compares a forest with one that was trained on the first 600 cars."""
    train = partial(deploy_frame, Workspace(tmp_path_factory.mktemp("cars")), learner="forest", is_regression=True)
    return partial(train, serving=train(cars(0, 600)))


def object_to(workspace, first, second, **options):
    options = {"is_regression": first.y.dtype.kind == "f"} | options
    version = deploy_frame(workspace, second, deploy_frame(workspace, first, **options), **options)
    assert version.deployment["comparisons"][0]["is_scored"]
    return "; ".join(version.objections)


@pytest.mark.parametrize(
    ("rows", "objection"),
    [
        (change(WEEK, "y", WEEK.y * 1e5, 600), 'in the 100 new rows, the column "y" has changed its scale'),
        (change(WEEK, "y", WEEK.y * 1e5, 699), 'the label "y" has values over 10 times as large'),
        (change(WEEK, "km", WEEK.km / 1e3), 'the column "km" has changed its scale'),
        (change(WEEK, "year", 0), 'the column "year" has become constant'),
        (change(WEEK, "year", 0, 600), 'in the 100 new rows, the column "year" has become constant'),
        (change(WEEK, "y", SHUFFLED, 600), "v1 collapses on the 100 new rows"),
        (change(WEEK, "y", 0.0), "no_better_than_baseline"),
        (change(WEEK, "y", -20.0, 670), '"y" has the value -20 in 30 rows'),
        (change(WEEK, "km", WEEK.km / 4 + 3.2e5, 600), "all its values are far above the earlier ones"),
        (WEEK[:300], "cut short: it lacks 50% of the rows of v1"),
        (WEEK.drop(columns="year"), "it is clearly worse than v1"),
    ],
)
def test_spoilt_rows_are_named(retrain, rows, objection):
    assert objection in "; ".join(retrain(rows).objections)


@pytest.mark.parametrize("code", ["built_in", "own"])
def test_new_rows_with_a_default_label_are_named(workspace, code):
    spoilt = change(classify(WEEK), "y", "cheap", 600)
    assert "all 100 new rows have the same label" in object_to(workspace, classify(cars(0, 600)), spoilt, code=code)


@pytest.mark.parametrize(
    "rows",
    [
        pytest.param(WEEK, id="growth with a new month"),
        pytest.param(cars(100, 700)[::-1], id="a moving window in another order"),
        pytest.param(cars(600, 1_200), id="only new rows"),
        pytest.param(cars(0, 600), id="the same rows"),
        pytest.param(change(WEEK, "y", WEEK.y * 1.08, 600), id="higher prices"),
    ],
)
def test_honest_rows_get_no_objection_although_a_forest_knows_its_own_by_heart(retrain, rows):
    assert retrain(rows).deployment["comparisons"] == [{"version": 1, "findings": [], "is_scored": True}]


def test_corrected_labels_are_no_collapse(workspace):
    right = classify(cars(0, 600))
    wrong = right.assign(y=right.y.where(right.index % 20 > 0, right.y.map({"dear": "cheap", "cheap": "dear"})))
    assert object_to(workspace, wrong, right, learner="forest") == ""


def test_a_corrected_file_is_not_doubted_for_differing_from_a_spoilt_one(workspace):
    assert object_to(workspace, change(cars(0, 600), "y", WEEK.y[:600] * 1e3, 500), WEEK) == ""


@pytest.mark.parametrize(("noise", "objection"), [(0.5, ""), (0.01, "leaking_feature")])
def test_a_strong_feature_is_a_leak_only_if_it_has_become_much_stronger(workspace, noise, objection):
    def weigh(rows, noise):
        return rows[["year"]].assign(y=rows.year + noise * np.sin(rows.km))

    assert object_to(workspace, weigh(cars(0, 600), 1.2), weigh(cars(600, 1_200), noise)) == objection


def test_a_final_fit_is_judged_by_the_fit_before_it(workspace):
    timed = cars(0, 700).assign(when=lambda rows: rows.index, y=lambda rows: rows.y + rows.index / 20)
    options = {"learner": "forest", "is_timed": True, "is_regression": True}
    first = deploy_frame(workspace, timed[:600], **options)
    assert deploy_frame(workspace, timed, first, **options).objections == []
    # The fit on the earlier rows beats that of the week before, which says nothing about the latest rows.
    spoilt = change(timed, "km", timed.km * 1_000, 600)
    assert "has changed its scale" in deploy_frame(workspace, spoilt, first, **options).objections[0]


def test_rows_are_judged_without_an_evaluation_and_behind_transforms(workspace):
    def train(frame, serving=None):
        scaled = run(workspace, "standardize", stored(workspace, frame), exclude=["y"]).out()
        model = run(workspace, "model_linear", run(workspace, "split_data", scaled).out(), y_col="y")
        return deploy(workspace, model.out(), None, serving)

    first = train(cars(0, 600))
    assert train(WEEK, first).objections == []
    assert "collapses on the 100 new rows" in train(change(WEEK, "y", SHUFFLED, 600), first).objections[0]


def test_rows_are_judged_without_a_split(workspace):
    def train(frame, serving=None):
        model = fit_model(workspace, frame, stored(workspace, frame), "built_in", "linear", is_regression=True)
        return deploy(workspace, model.out(), None, serving)

    first = train(cars(0, 600))
    assert train(WEEK, first).objections == []
    assert "collapses" in train(change(cars(0, 900), "y", cars(300, 1_200).y.to_numpy(), 600), first).objections[0]


def test_a_serving_version_whose_files_are_gone_does_not_stop_the_deployment(workspace):
    first = deploy_frame(workspace, cars(0, 600), is_regression=True)
    first.deployment["model_uri"] += "0"
    compared = deploy_frame(workspace, WEEK, first, is_regression=True).deployment["comparisons"]
    assert compared == [{"version": 1, "findings": [], "is_scored": False}]


def test_large_tables_are_matched_only_if_their_models_differ(workspace, monkeypatch):
    monkeypatch.setattr(comparison, "LARGE_CELLS", 100)
    first = deploy_frame(workspace, cars(0, 1_900), is_regression=True)
    spoilt = change(cars(0, 2_000), "y", 0.0, 1_900)
    assert "has become constant" in deploy_frame(workspace, spoilt, first, is_regression=True).objections[0]
    monkeypatch.delattr(comparison, "match_rows")
    compared = deploy_frame(workspace, cars(0, 2_000), first, is_regression=True).deployment["comparisons"]
    assert compared == [{"version": 1, "findings": [], "is_scored": True}]
