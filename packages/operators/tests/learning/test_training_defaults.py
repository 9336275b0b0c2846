"""What a DAG does for its trainer when no option is set. `Dag.test` pins the same defaults as the server."""

import numpy as np
import pandas as pd
import pytest

from celeriac import dag, ops
from celeriac.artifacts import copies
from celeriac.artifacts.tables import TableArtifact
from celeriac.errors import InvalidInput
from learning_sets import stored
from public_tables import load_table
from verdict_trials import run, warnings_of

ROWS = 300
RANDOM = np.random.default_rng(0)
HOUSES = pd.DataFrame({"area": RANDOM.uniform(40, 200, ROWS), "town": RANDOM.choice(["Ayr", "Ely", "Rye"], ROWS)})
HOUSES["price"] = 3_000 * HOUSES.area + 90_000 * (HOUSES.town == "Ely") + RANDOM.normal(0, 20_000, ROWS)
NOISE = pd.DataFrame(RANDOM.normal(size=(ROWS, 4)), columns=list("abcd")).assign(y=RANDOM.integers(0, 2, ROWS))
TRIPLED = pd.concat([NOISE] * 3, ignore_index=True)


def run_dag(body, frame):
    @dag
    def tested():
        body(ops.read_file(dataset="rows"))

    return tested.test(inputs={"rows": frame})


def judge(rows, train):
    training, held = ops.split(rows)
    return ops.evaluate(ops.predict(held, train(training).model, id="scored"), id="judged")


def run_pinned(workspace, name, *inputs, defaults, **params):
    return workspace.run(f"algo_local_{name}", params, *inputs, datasets={"defaults": defaults})


@pytest.mark.parametrize("step", ["standardize", "scale", "fill_missing"])
def test_scaling_and_filling_leave_the_label_alone(step):
    houses = HOUSES[["area", "price"]].assign(price=HOUSES.price.mask(HOUSES.index < 5))

    def body(rows):
        renamed = ops.select_columns(getattr(ops, step)(rows, id="step").table, rename={"price": "worth"})
        ops.linear_regression(renamed, target="worth")

    pd.testing.assert_series_equal(run_dag(body, houses).output("step").to_pandas().price, houses.price)


def test_a_label_that_is_named_in_columns_is_scaled():
    def body(rows):
        ops.linear_regression(ops.standardize(rows, columns=["price"], id="step").table, target="price")

    assert run_dag(body, HOUSES[["area", "price"]]).output("step").to_pandas().price.mean() == pytest.approx(0)


def test_copies_of_noise_do_not_score():
    def body(rows):
        judge(rows, lambda training: ops.knn(training, target="y", n_neighbors=1))
        ops.cross_validate(rows, algorithm="knn", params={"n_neighbors": 1}, target="y", id="folds")

    result = run_dag(body, TRIPLED)
    assert max(result.metrics["judged"]["auc"], result.metrics["folds"]["auc"]) < 0.65


def test_copies_of_a_rare_class_stay_together(workspace):
    rows = load_table("credit", 1_500).assign(y=lambda each: (each.index < 15).astype(int))
    table = stored(workspace, pd.concat([rows, rows.head(15)]))
    parts = run_pinned(workspace, "split_data", table, defaults={"keeps_copies": True, "labels": ["y"]})
    training, held = (pd.DataFrame(parts.columns(port)) for port in (0, 1))
    assert held.merge(training).empty


@pytest.mark.parametrize("name", ["credit", "passengers", "iris"])
def test_a_few_copies_and_natural_repeats_leave_the_split_as_it_was(workspace, name):
    table = stored(workspace, load_table(name, 30_000))
    pinned = run_pinned(workspace, "split_data", table, defaults={"keeps_copies": True, "labels": ["y"]})
    assert pinned.columns(1) == run(workspace, "split_data", table).columns(1)


def test_unseen_rows_are_no_copies_of_the_others(workspace):
    rows = TRIPLED.assign(id=TRIPLED.index)
    model = run(workspace, "model_knn", stored(workspace, rows.head(100)), y_col="y")
    parts = run_pinned(workspace, "split_unseen", stored(workspace, rows), model.out(), defaults={"keeps_copies": True})
    training, held = (set(parts.columns(port)["a"]) for port in (0, 1))
    assert held.isdisjoint({*training, *rows.head(100).a})


@pytest.mark.parametrize("op", ["!=", "not_in"])
def test_a_negated_condition_keeps_blank_cells(op):
    condition = {"column": "status", "op": op, "value": "refunded" if op == "!=" else ["refunded"]}
    orders = pd.DataFrame({"n": [1, 2, 3], "status": ["paid", None, "refunded"]})
    kept = run_dag(lambda rows: ops.filter(rows, conditions=[condition], id="kept"), orders).output("kept").to_pandas()
    assert kept.n.tolist() == [1, 2]


@pytest.mark.parametrize(
    "train",
    [
        lambda rows: ops.linear_regression(rows, target="price"),
        lambda rows: ops.compare_models(rows, algorithms=["linear_regression", "knn"], target="price", folds=2),
    ],
)
def test_a_trainer_prepares_text_and_gaps(train):
    houses = HOUSES.assign(area=HOUSES.area.mask(HOUSES.index % 100 == 7), deed=[f"D-{n}" for n in range(ROWS)])
    assert run_dag(lambda rows: judge(rows, train), houses).metrics["judged"]["r2"] > 0.9


def test_the_deployed_model_takes_the_raw_columns(workspace):
    houses = HOUSES.assign(area=HOUSES.area.mask(HOUSES.index < 3), price=HOUSES.price.mask(HOUSES.index == 9))
    table = stored(workspace, houses)
    model = run_pinned(workspace, "model_linear", table, defaults={"prepares": True}, y_col="price")
    version = run(workspace, "model_deploy", model.out()).raw["deployment"]
    assert {each["name"]: each["type"] for each in version["signature"]["inputs"]} == {
        "area": "number",
        "town": "string",
    }
    assert version["serving_check"]["status"] == "passed"
    assert version["score_histogram"] is not None
    with pytest.raises(InvalidInput):
        run(workspace, "model_linear", table, y_col="price")  # A stored plan has no such default.


def test_numbers_with_a_stray_cell_are_not_taken_for_categories(workspace):
    table = stored(workspace, HOUSES.assign(area=["?", *map(str, HOUSES.area[1:])]))
    with pytest.raises(InvalidInput, match="null_tokens"):
        run_pinned(workspace, "model_linear", table, defaults={"prepares": True}, y_col="price")


@pytest.mark.parametrize("trainer", ["logistic_regression", "hist_gbdt"])
def test_a_trainer_learns_from_text_if_there_is_nothing_else(trainer):
    words = np.where(NOISE.y == 1, "win a free prize", "see you at lunch")
    messages = pd.DataFrame({"y": NOISE.y, "text": [f"{each} number {n}" for n, each in enumerate(words)]})
    result = run_dag(lambda rows: judge(rows, lambda part: getattr(ops, trainer)(part, target="y")), messages)
    assert result.metrics["judged"]["auc"] > 0.99


def find_codes(workspace, **columns):
    table = stored(workspace, pd.DataFrame({"x": NOISE.a, "y": NOISE.b} | columns))
    scaled = run(workspace, "standardize", table, exclude=["y"])
    return warnings_of(run(workspace, "model_linear", scaled.out(), y_col="y")).get("far_value", {})


@pytest.mark.parametrize(
    ("column", "values", "code"),
    [
        ("y", RANDOM.uniform(0, 12, ROWS).round(1), -200),
        ("x", RANDOM.integers(2, 1_400, ROWS), -200),
        ("x", RANDOM.integers(1, 6, ROWS), 99),
        ("x", RANDOM.normal(15, 8, ROWS), 9999),
    ],
)
def test_a_repeated_value_far_from_all_others_is_named(workspace, column, values, code):
    warning = find_codes(workspace, **{column: np.where(np.arange(ROWS) % 9 == 0, code, values)})
    assert warning["columns"] == [column]
    assert f"--null-tokens={code}" in warning["message"]


@pytest.mark.parametrize(
    "values",
    [
        np.where(NOISE.y == 1, 0, RANDOM.normal(5_000, 100, ROWS)),
        RANDOM.poisson(0.5, ROWS),
        RANDOM.pareto(0.7, ROWS).round(),
        np.minimum(RANDOM.lognormal(3, 2, ROWS), 999),
        RANDOM.choice([10, 12, 15, 100], ROWS),
    ],
    ids=["zeros", "counts", "long tail", "capped", "tariffs"],
)
def test_an_honest_column_has_no_far_value(workspace, values):
    assert not find_codes(workspace, x=values)


def test_a_blank_first_date_does_not_turn_off_the_time_check(workspace):
    days = [None, *pd.date_range("2024-01-01", periods=ROWS - 1).strftime("%d/%m/%Y")]
    table = stored(workspace, pd.DataFrame({"day": days, "x": NOISE.a, "y": NOISE.b.cumsum()}))
    folds = run(workspace, "cross_validate", table, algorithm="linear_regression", y_col="y", x_cols=["x"])
    assert "split_ignores_time" in warnings_of(folds)


def test_a_model_of_all_rows_takes_its_drift_reference_from_the_judged_one(workspace):
    table = stored(
        workspace, pd.concat([HOUSES] * 2, ignore_index=True).assign(day=range(600), area=RANDOM.random(600))
    )
    given = {"y_col": "price", "x_cols": ["area"]}
    parts = run(workspace, "split_data", table, time_col="day")
    judged, final = (run(workspace, "model_linear", each, **given) for each in (parts.out(0), table))
    report = run(workspace, "model_eval", run(workspace, "model_predict", parts.out(1), judged.out()).out())
    deployed = run(workspace, "model_deploy", final.out(), report.out())
    assert deployed.raw["deployment"]["score_histogram"]["source"] == "held_out"
    assert not warnings_of(deployed, report).keys() & {"evaluated_on_training_rows", "leakage"}


@pytest.mark.parametrize(("values", "has_copies"), [(4, False), (40, True)])
def test_only_a_large_table_of_few_distinct_rows_is_judged_by_its_head(workspace, monkeypatch, values, has_copies):
    monkeypatch.setattr(copies, "SCREENED_FROM", 500)
    monkeypatch.setattr(copies, "SCREENED_ROWS", 100)
    rows = pd.DataFrame(np.random.default_rng(0).integers(0, values, (1_500, 5)), columns=list("abcdy"))
    table = TableArtifact(stored(workspace, pd.concat([rows, rows.tail(500)]) if has_copies else rows)["uri"])
    compared = copies.ComparedRows([(table, slice(None))], None, "y")
    if not has_copies:
        monkeypatch.delattr(copies.ComparedRows, "find_copies")
    assert (compared.find_inflating_copies() is not None) == has_copies
