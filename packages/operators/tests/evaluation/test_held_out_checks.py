"""Copies, overlaps and leaks, whatever code made the split or the model. `test_corpus_rates_slow.py` has the rates."""

import json
import re
import shutil
from unittest.mock import Mock

import numpy as np
import pandas as pd
import pytest
from sklearn.metrics import r2_score, roc_auc_score
from sklearn.model_selection import GroupKFold, cross_val_score
from sklearn.neighbors import KNeighborsClassifier

from celeriac.artifacts import copies
from celeriac.artifacts.tables import SIDECAR_FILE, TableArtifact
from celeriac.errors import InvalidParams
from celeriac.storage import uris
from learning_sets import stored
from planted_faults import FAULTS, plant, train_frame, train_table
from public_tables import load_table
from verdict_trials import run, warnings_of

FEATURES = ["LIMIT_BAL", "AGE", "BILL_AMT1", "PAY_AMT1"]
PEOPLE = load_table("credit", 400)[[*FEATURES, "y"]].drop_duplicates(FEATURES)
TWICE = pd.concat([PEOPLE] * 2, ignore_index=True).assign(id=lambda rows: rows.index + 1)
NEAREST = {"task": "classification", "n_neighbors": 1}


def evaluate(workspace, training, held, between=lambda scored: scored):
    model = run(workspace, "model_knn", training, y_col="y", x_cols=FEATURES, **NEAREST)
    scored = run(workspace, "model_predict", held, model.out(), keep_cols=["y", "AGE", "BILL_AMT1"])
    return run(workspace, "model_eval", between(scored.out()), y_col="y")


def split(workspace, frame, **params):
    parts = run(workspace, "split_data", stored(workspace, frame), **params)
    return parts.out(0), parts.out(1)


def read(table):
    return TableArtifact(table["uri"]).read().to_pandas()


@pytest.mark.parametrize("fault", ["overlap", "one_column", "two_columns", "tripled", None])
def test_own_code_gets_one_warning_for_its_fault(workspace, fault):
    found = train_table(workspace, "diabetes", "own", fault, seed=1).warnings
    assert list(found) == ([FAULTS[fault][0]] if fault else [])


def test_a_column_that_separates_the_classes_of_a_small_table_is_named(workspace):
    assert train_table(workspace, "iris", "built_in", "one_column").warnings["leaking_feature"]["columns"] == [
        "planted"
    ]


@pytest.mark.parametrize("sign", [1, -1])
def test_a_label_that_is_a_price_with_tax_or_discount_is_named(workspace, sign):
    price, rate, other = np.random.default_rng(0).uniform((1, 0, 0), (100, 0.9, 1), (300, 3)).T
    frame = pd.DataFrame({"price": price, "other": other, "rate": rate, "y": price * (1 + sign * rate)})
    model = run(workspace, "model_linear", stored(workspace, frame), y_col="y")
    assert warnings_of(model)["leaking_feature"]["columns"] == ["price", "rate"]


def test_unseen_rows_get_the_score_of_scikit_learn_although_the_id_is_a_scaled_feature(workspace):
    frame = plant(load_table("diabetes"), "other_ids", 0, is_regression=True)
    found = train_frame(workspace, frame, "built_in", is_regression=True)
    training, held = (read(each).drop(columns="id") for each in split(workspace, frame))
    is_unseen = ~held.apply(tuple, axis=1).isin(set(training.apply(tuple, axis=1)))
    expected = r2_score(held.y[is_unseen], read(found.scored.out()).predict_result[is_unseen])
    assert found.report.metrics["unseen_r2"] == pytest.approx(expected)
    assert f"R² {expected:.3f}, not {found.score:.3f}" in found.warnings["copied_rows"]["message"]


@pytest.mark.parametrize("screened_from", [0, copies.SCREENED_FROM])
def test_copies_are_found_behind_a_sort_and_gaps_in_the_label(workspace, monkeypatch, screened_from):
    monkeypatch.setattr(copies, "SCREENED_FROM", screened_from)
    training, held = split(workspace, TWICE.assign(y=TWICE.y.mask(TWICE.AGE == 30)), ext1=0.6)
    report = evaluate(
        workspace, training, held, lambda scored: run(workspace, "sort", scored, by=[{"column": "AGE"}]).out()
    )
    training, held = read(training).dropna(), read(held).dropna()
    unseen = held.merge(training[FEATURES].drop_duplicates(), how="left_anti")
    answers = KNeighborsClassifier(1).fit(training[FEATURES], training.y).predict(unseen[FEATURES])
    assert "copied_rows" in warnings_of(report)
    assert report.metrics["unseen_auc"] == pytest.approx(roc_auc_score(unseen.y, answers))


def test_copies_are_found_if_own_code_applies_the_model(workspace):
    training, held = split(workspace, TWICE)
    model = run(workspace, "model_knn", training, y_col="y", x_cols=FEATURES, **NEAREST)
    code = "def score(rows, model):\n    return rows.assign(p=model.predict(rows).predict_result.to_numpy())"
    ports = {"inputs": ["rows", {"name": "model", "type": "Model"}], "outputs": ["scored"]}
    scored = run(workspace, "python", held, model.out(), code=code, function="score", **ports)
    assert list(warnings_of(run(workspace, "model_eval", scored.out(), y_col="y", pre_col="p"))) == ["copied_rows"]


def test_a_perfect_score_on_nothing_but_copies_is_not_taken_for_a_good_one(workspace):
    (warning,) = warnings_of(evaluate(workspace, *split(workspace, pd.concat([PEOPLE] * 8)))).values()
    assert "too few to tell" in warning["message"]


def test_a_split_keeps_copies_together_and_leaves_other_tables_as_they_were(workspace):
    training, held = map(read, split(workspace, TWICE, keep_copies=True, stratify="y"))
    assert held.merge(training, on=FEATURES).empty
    assert (len(held) / len(TWICE), held.y.mean()) == pytest.approx((0.2, TWICE.y.mean()), abs=0.01)
    for frame in (PEOPLE, load_table("passengers"), PEOPLE.head(0)):
        assert read(split(workspace, frame, keep_copies=True)[1]).equals(read(split(workspace, frame)[1]))
    with pytest.raises(InvalidParams, match="keep_copies"):
        split(workspace, TWICE, keep_copies=True, group_col="AGE")


def test_few_distinct_rows_by_nature_get_no_warning_unless_the_parts_overlap(workspace):
    assert not train_table(workspace, "passengers", "own").warnings
    assert list(train_table(workspace, "passengers", "own", "overlap").warnings) == ["evaluated_on_training_rows"]


def test_folds_give_the_score_of_group_folds_and_withhold_a_ranking_that_rests_on_copies(workspace):
    rows = TWICE.sort_values("y", kind="stable")
    groups = rows.groupby(FEATURES, sort=False).ngroup()
    scores = cross_val_score(
        KNeighborsClassifier(1), rows[FEATURES], rows.y, groups=groups, cv=GroupKFold(3), scoring="roc_auc"
    )
    table, given = stored(workspace, rows), {"y_col": "y", "x_cols": FEATURES, "folds": 3, "n_jobs": 1}
    rivals = {"algorithms": ["knn", "naive_bayes"], "params": {"knn": {"n_neighbors": 1}}}
    plain = run(workspace, "compare_models", table, **given, **rivals)
    assert plain.metrics["unseen_auc"] == pytest.approx(scores.mean())
    assert plain.raw["values"]["ranking"]["withheld"]
    assert [each["code"] for each in plain.sidecar()["warnings"]] == ["copied_rows"]
    kept = run(workspace, "compare_models", table, keep_copies=True, **given, **rivals)
    ranking = kept.raw["values"]["ranking"]
    assert {each["algorithm"]: each["score"] for each in ranking["entries"]}["knn"] == pytest.approx(scores.mean())
    assert "withheld" not in ranking
    assert "copied_rows" not in warnings_of(kept)


def test_a_perfect_score_that_nothing_explains_gets_one_warning(workspace):
    frame = PEOPLE.assign(y=PEOPLE.AGE * 5_000 + PEOPLE.LIMIT_BAL + PEOPLE.BILL_AMT1)
    training, held = split(workspace, frame, ext1=0.45)
    scored = run(workspace, "model_predict", held, run(workspace, "model_linear", training, y_col="y").out())
    assert list(warnings_of(run(workspace, "model_eval", scored.out()))) == ["nearly_perfect"]


@pytest.mark.parametrize("as_text", [False, True])
def test_only_a_random_split_of_similar_neighbours_gets_a_hint(workspace, as_text):
    days, random = pd.date_range("2020-01-13", periods=300), np.random.default_rng(0)
    frame = pd.DataFrame({"when": days.strftime("%d/%m/%Y") if as_text else days, "x": random.random(300)})

    def is_hinted(y, **params):
        training, held = split(workspace, frame.assign(y=y), **params)
        model = run(workspace, "model_linear", training, y_col="y", x_cols=["x"])
        report = run(workspace, "model_eval", run(workspace, "model_predict", held, model.out()).out())
        return "split_ignores_time" in warnings_of(report)

    wave = np.sin(np.arange(300) / 9)
    assert (is_hinted(wave), is_hinted(wave, shuffle=False), is_hinted(random.permutation(wave))) == (1, 0, 0)
    # Each date has ten hours, whose labels resemble each other only in their order.
    frame["when"] = frame["when"].iloc[:30].repeat(10).to_numpy()
    hourly, by_label = np.sin(np.arange(300) / 1.6), np.sort(random.random((30, 10))).ravel()
    assert (is_hinted(hourly), is_hinted(by_label)) == (1, 0)


def test_a_version_records_that_its_split_flattered_it(workspace):
    table = stored(workspace, PEOPLE)
    model = run(workspace, "model_naive_bayes", table, y_col="y")
    report = run(workspace, "model_eval", run(workspace, "model_predict", table, model.out()).out())
    deployed = workspace.run("algo_local_model_deploy", {"name": "m"}, model.out(), report.out())
    assert deployed.raw["deployment"]["is_optimistic"]


def test_an_evaluation_says_what_it_could_not_check(workspace, monkeypatch):
    training, held = split(workspace, PEOPLE)
    model = run(workspace, "model_naive_bayes", training, y_col="y")
    scored = run(workspace, "model_predict", held, model.out())

    def describe():
        return run(workspace, "model_eval", scored.out()).raw["values"]["checked"]

    assert describe().startswith("Checked: baseline, leaks, overlap, copies. Not checked: time (no ")
    with monkeypatch.context() as patch:
        patch.setattr(copies, "MOST_CELLS", 10)
        assert "Not checked: overlap, copies (too many cells)" in describe()
        patch.setattr(copies.ComparedRows, "may_repeat", Mock(side_effect=ValueError))
        assert "Not checked: overlap, copies, time (failed, see the log)" in describe()
    shutil.rmtree(uris.to_path(training["uri"]))
    assert "Not checked: overlap, copies, time (the training rows were deleted)" in describe()
    sidecar = uris.to_path(model.out()["uri"]) / SIDECAR_FILE
    facts = json.loads(sidecar.read_text())
    del facts["leak_check"]
    for origin, reason in [
        ({}, "not recorded in training"),
        ({"algorithm": "algo_dc_kmeans"}, "on Spark"),
        ({"imported": {}}, "imported model"),
    ]:
        sidecar.write_text(json.dumps(facts | origin))
        assert re.search(rf"Not checked: leaks[a-z, ]* \({reason}\)", describe())
