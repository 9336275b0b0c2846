"""Python steps that a model repeats when it predicts."""

from __future__ import annotations

import datetime
import hashlib
import json
import shutil

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from celeriac.artifacts.transforms import read_transform
from celeriac.errors import InvalidInput, InvalidParams, OperatorError
from celeriac.sdk.models import Model
from celeriac.serving.deployments import Deployment
from celeriac.serving.loaded_deployments import LoadedDeployments
from celeriac.steps.probing import probe_step
from celeriac.storage import uris
from celeriac.transforms import KINDS
from celeriac.values.forms import encode

STEP = "algo_local_python"
ROWS = 120
RATIO = """
def run(inputs, params):
    rows = inputs[0]
    return rows.assign(ratio=rows.amount / rows.visits, odd=rows.visits.astype(str).str[-1].astype(int) % 2,
                       weekday=[day.weekday() for day in rows.day])
"""
CITY_RATES = """
class CityRate:
    def fit(self, rows, labels):
        self.rates, self.mean = labels.groupby(rows.city).mean(), labels.mean()
    def transform(self, rows):
        return rows.assign(rate=rows.city.map(self.rates).fillna(self.mean))
"""


def orders():
    random = np.random.default_rng(1)
    amount, visits = random.uniform(1, 100, ROWS), random.integers(1, 9, ROWS)
    return pa.table(
        {
            "id": np.arange(ROWS),
            "amount": amount,
            "visits": visits,
            "city": random.choice(["Bonn", "Graz", "Bern"], ROWS),
            "day": [datetime.date(2026, 1, 1) + datetime.timedelta(int(n)) for n in range(ROWS)],
            "y": (amount / visits + random.normal(0, 5, ROWS) > 12).astype(int),
        }
    )


def train(workspace, params, features, table=None, target="y", **deploy):
    """The step's result, the model, its scores in training, and the deployment."""
    made = workspace.run(
        STEP, params, workspace.table(orders() if table is None else table), operator_id=deploy.pop("id", "mine")
    )
    model = workspace.run("algo_local_model_2c_l", {"x_cols": features, "y_col": target}, made.out()).out()
    deployed = workspace.run("algo_local_model_deploy", {"name": "m", "sample_rows": 3, **deploy}, model)
    return made, model, score(workspace, made.out(), model), deployed


def score(workspace, table, model):
    result = workspace.run("algo_local_model_predict", {}, table, model)
    assert "warnings" not in result.raw
    return result.columns()["predict_probability"]


def inputs_of(deployed):
    return [spec["name"] for spec in deployed.raw["deployment"]["signature"]["inputs"]]


def serve(deployments, uri, rows):
    requests = json.loads(json.dumps(rows.to_pylist(), default=str))
    return [answer["predict_probability"] for answer in deployments.predict(uri, requests, None)["predictions"]]


def store_bundle(workspace, files):
    content = json.dumps({"files": files}).encode()
    digest = hashlib.sha256(content).hexdigest()
    (workspace.root / "bundles").mkdir(exist_ok=True)
    (workspace.root / "bundles" / f"{digest}.json").write_bytes(content)
    return digest


@pytest.mark.parametrize(
    ("params", "features", "inputs"),
    [
        ({"code": RATIO, "row_wise": True}, ["ratio", "odd", "weekday"], ["amount", "visits", "day"]),
        ({"code": CITY_RATES, "function": "CityRate", "target": "y"}, ["rate", "amount"], ["amount", "city"]),
    ],
)
def test_raw_rows_get_the_scores_of_training(workspace, tmp_path_factory, params, features, inputs):
    _, model, trained, deployed = train(workspace, params, features)
    assert deployed.raw["deployment"]["serving_check"]["status"] == "passed"
    assert (inputs_of(deployed), deployed.sidecar()["isolated"]) == (inputs, True)
    raw = workspace.table(orders().select(inputs))
    assert score(workspace, raw, model) == pytest.approx(trained)
    data_id = workspace.dataset("new.csv", orders().select(inputs).to_pandas().to_csv(index=False))
    batch = workspace.run("algo_local_model_batch_predict", {"deployment": deployed.out()["uri"], "data_id": data_id})
    assert batch.columns()["predict_probability"] == pytest.approx(trained)
    # A restored copy of the deployment serves without any of the runs.
    copy = tmp_path_factory.mktemp("restored") / "deploy"
    shutil.move(uris.to_path(deployed.out()["uri"]).parent, copy)
    shutil.rmtree(workspace.root / "runs")
    assert serve(LoadedDeployments(), uris.from_path(copy / "0"), orders()) == pytest.approx(trained)


def test_a_step_between_transforms_is_applied_once_and_in_order(workspace):
    table = orders()
    table = table.set_column(1, "amount", pa.array([None, *table["amount"].to_pylist()[1:]]))
    filled = workspace.run(
        "algo_local_fill_missing", {"columns": ["amount"], "strategy": "mean"}, workspace.table(table)
    )
    params = {
        "code": "def run(inputs, params):\n    return inputs[0].assign(amount=inputs[0].amount ** 0.5)",
        "row_wise": True,
    }
    made = workspace.run(STEP, params, filled.out())
    scaled = workspace.run("algo_local_standardize", {"columns": ["amount"]}, made.out())
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["amount", "visits"], "y_col": "y"}, scaled.out()).out()
    trained = score(workspace, scaled.out(), model)
    for rows in (workspace.table(table), filled.out(), made.out(), workspace.run(STEP, params, filled.out()).out()):
        assert score(workspace, rows, model) == pytest.approx(trained)


@pytest.mark.usefixtures("check_in_process", "no_drift_refit")
def test_versions_with_modules_of_one_name_and_other_requirements_do_not_affect_each_other(workspace, wheels):
    main = "import helper\ndef run(inputs, params):\n    return inputs[0].assign(made=helper.make(inputs[0].amount))"
    served = []
    for number, (factor, requirements) in enumerate(
        [("1", []), ("5", []), ("RATE", ["rates==2.0"]), ("RATE", ["rates==3.0"])]
    ):
        helper = f"{'from rates import RATE' * bool(requirements)}\ndef make(x): return x % (7 * {factor})"
        bundle = store_bundle(workspace, {"main.py": main, "helper.py": helper})
        params = {"file": "main.py", "bundle": bundle, "requirements": requirements, "row_wise": True}
        _, _, trained, deployed = train(workspace, params, ["made"], id=f"step-{number}")
        served.append((deployed.out()["uri"], trained))
    assert deployed.raw["deployment"]["library_versions"]["rates"] == "3.0"
    assert len({tuple(trained) for _, trained in served}) == 4
    shutil.rmtree(workspace.root / "bundles")
    deployments = LoadedDeployments()
    for uri, trained in served * 2:
        assert serve(deployments, uri, orders()) == pytest.approx(trained)


@pytest.mark.parametrize(
    ("body", "target", "inputs"),
    [
        ("rows[['amount', 'y']].assign(made=rows.amount * 2)", "y", ["amount"]),
        ("rows.assign(made=rows.amount * 2, y=rows.y.astype(int) + 1)", "y", ["amount"]),
        (
            "rows.assign(made=rows.amount * 2, lost=rows.city.map({'Bonn': 1, 'Graz': 0, 'Bern': 0}).astype(int))",
            "lost",
            ["amount"],
        ),
        # No training row shows what the city is read for.
        ("rows.assign(made=rows.amount.where(rows.city != 'Wien', 0))", "y", ["amount", "city"]),
    ],
)
@pytest.mark.usefixtures("no_drift_refit")
def test_requests_bring_every_column_that_the_code_reads_except_for_the_label(workspace, body, target, inputs):
    params = {"code": f"def make(rows):\n    return {body}", "function": "make", "row_wise": True}
    _, model, trained, deployed = train(workspace, params, ["made"], target=target)
    assert inputs_of(deployed) == inputs
    assert serve(LoadedDeployments(), deployed.out()["uri"], orders().select(inputs)) == pytest.approx(trained)
    assert score(workspace, workspace.table(orders().select(inputs)), model) == pytest.approx(trained)


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        ("rows.assign(made=rows.amount - rows.amount.mean())", 'another "made" alone'),
        ("rows.assign(made=rows.amount).sort_values('id')", 'another "id" alone'),
        ("rows.assign(made=rows.amount).head(100)", "returns 100 rows for 120"),
        ("rows.assign(made=rows.amount + rows.y)", "reads the label column"),
    ],
)
@pytest.mark.usefixtures("no_drift_refit")
def test_the_serving_check_holds_back_a_step_that_is_not_what_it_claims(workspace, body, cause):
    params = {"code": f"def make(rows):\n    return {body}", "function": "make", "row_wise": True}
    version = train(workspace, params, ["made"], alias="champion")[3].raw["deployment"]
    assert (version["serving_check"]["status"], version["alias"]) == ("mismatch", None)
    (finding,) = version["serving_check"]["findings"]
    assert finding["operator_id"] == "mine"
    assert cause in finding["message"]


def test_a_step_that_makes_no_claim_is_reported_like_other_unserved_steps(workspace):
    deployed = train(workspace, {"code": RATIO}, ["ratio"])[3]
    (finding,) = deployed.raw["deployment"]["serving_check"]["findings"]
    assert (finding["effect"], finding["columns"], inputs_of(deployed)) == ("makes", ["ratio"], ["ratio"])
    assert "set row_wise: true" in finding["message"]


@pytest.mark.usefixtures("check_in_process", "no_drift_refit")
def test_a_row_that_the_code_cannot_take_is_refused_with_its_line(workspace):
    code = "def make(rows):\n    return rows.assign(made=[len(city) + 'BG'.index(city[0]) for city in rows.city])"
    deployed = train(workspace, {"code": code, "function": "make", "row_wise": True}, ["made"])[3]
    deployment = Deployment.load(deployed.out()["uri"])
    with pytest.raises(InvalidInput, match=r"^<code>, line 2 .*ValueError") as caught:
        deployment.predict([{"city": "Wien"}])
    assert 'File "<code>", line 2, in make' in caught.value.user_traceback
    with pytest.raises(InvalidParams, match=r"rows\[0\].city: expected string, got null"):
        deployment.predict([{"city": None}])


@pytest.mark.parametrize(("requirements", "jobs"), [([], 1), (["rates==2.0"], 2)])
def test_cross_validation_fits_the_step_again_for_each_fold(workspace, wheels, requirements, jobs):
    noise = pa.table({"city": [f"c{n}" for n in range(ROWS)], "y": np.random.default_rng(0).integers(0, 2, ROWS)})
    params = {"code": CITY_RATES, "function": "CityRate", "target": "y", "requirements": requirements}
    made = workspace.run(STEP, params, workspace.table(noise))
    doubled = workspace.run(
        STEP, {"code": "def run(i, p): return i[0].assign(rate=i[0].rate * 2)", "row_wise": True}, made.out()
    )
    validation = {"algorithm": "algo_local_model_2c_l", "x_cols": ["rate"], "y_col": "y", "folds": 2, "n_jobs": jobs}
    assert workspace.run("algo_local_cross_validate", validation, doubled.out()).metrics["auc"] == pytest.approx(0.5)
    leaky = workspace.run("algo_local_cross_validate", validation | {"refit_steps": False}, doubled.out())
    assert leaky.metrics["auc"] == 1
    assert leaky.raw["warnings"]


def test_a_fit_can_be_wired_to_other_rows(workspace):
    port = {"name": "transform", "type": "Transform"}
    params = {"code": CITY_RATES, "function": "CityRate", "target": "y"}
    params |= {"inputs": ["table", port | {"required": False}], "outputs": ["table", port]}
    fitted = workspace.run(STEP, params, workspace.table(orders()))
    applied = workspace.run(STEP, params, workspace.table(orders().slice(0, 2)), fitted.out(1))
    assert applied.table() == fitted.table().slice(0, 2)


def test_a_served_step_has_one_table_on_each_side(workspace):
    table = workspace.table(orders())
    with pytest.raises(InvalidParams, match="inputs: a step that is row-wise"):
        workspace.run(STEP, {"code": RATIO, "row_wise": True, "inputs": ["a", "b"]}, table, table)


def test_an_error_in_a_bundle_names_its_file_and_line(workspace):
    bundle = store_bundle(workspace, {"main.py": "import helper", "helper.py": "\nraise KeyError('x')"})
    with pytest.raises(OperatorError, match=r"^helper.py, line 2 \(`raise KeyError\('x'\)`\): KeyError"):
        workspace.run(STEP, {"file": "main.py", "bundle": bundle})


WEEKDAY = """
def run(inputs, params):
    return inputs[0].assign(weekday=[day.weekday() for day in inputs[0].day])
"""


@pytest.mark.parametrize(("code", "source"), [(WEEKDAY, "day"), (RATIO, "weekday")], ids=["one", "several"])
@pytest.mark.usefixtures("check_in_process", "no_drift_refit")
def test_a_column_that_a_step_passes_on_is_explained_under_its_name(workspace, code, source):
    *_, deployed = train(workspace, {"code": code, "row_wise": True}, ["amount", "id", "weekday"])
    row = {"id": 3, "amount": 20.0, "visits": 2, "day": "2026-01-02"}
    (answer,) = Deployment.load(deployed.out()["uri"]).predict([row], explain=True)
    assert set(answer["explanation"]["contributions"]) == {"amount", "id", source}


@pytest.mark.usefixtures("check_in_process", "no_drift_refit")
def test_local_midnight_is_the_same_day_for_a_column_of_dates(workspace):
    _, model, trained, deployed = train(workspace, {"code": WEEKDAY, "row_wise": True}, ["weekday"])
    rows = orders().select(["day"]).to_pandas().astype("datetime64[us]")
    rows["day"] = rows["day"].dt.tz_localize("Asia/Shanghai")
    table, uri = pa.table(rows), deployed.out()["uri"]
    assert score(workspace, workspace.table(table), model) == pytest.approx(trained)
    assert serve(LoadedDeployments(), uri, table) == pytest.approx(trained)
    for name, content in (("local.parquet", rows.to_parquet()), ("local.csv", rows.to_csv(index=False))):
        params = {"deployment": uri, "data_id": workspace.dataset(name, content)}
        batch = workspace.run("algo_local_model_batch_predict", params)
        assert batch.columns()["predict_probability"] == pytest.approx(trained)


HASHED = "def run(i, p): return i[0].assign(made=[hash(f'order {n}') % 1000 for n in i[0].id])"
FORGETFUL = """
SEEN = {"mean": 0}
def fit(rows):
    SEEN["mean"] = rows.amount.mean()
    return {}
def transform(rows, state):
    return rows.assign(made=rows.amount - SEEN["mean"])
"""


@pytest.mark.parametrize(
    "params",
    [{"code": HASHED}, {"code": HASHED, "requirements": ["rates==2.0"]}, {"code": FORGETFUL}],
    ids=["hash", "hash in an environment", "global of fit"],
)
def test_an_operator_that_depends_on_its_process_is_held_back(workspace, wheels, params):
    version = train(workspace, params | {"row_wise": True}, ["made"], alias="champion")[3].raw["deployment"]
    (finding,) = version["serving_check"]["findings"]
    assert (version["alias"], finding["operator_id"], finding["columns"]) == (None, "mine", ["made"])
    assert "in a new Python process" in finding["message"]


def test_an_unstable_column_that_the_model_does_not_use_is_no_finding(workspace):
    deployed = train(workspace, {"code": HASHED, "row_wise": True}, ["amount"])[3]
    assert deployed.raw["deployment"]["serving_check"]["status"] == "passed"


def test_an_operator_that_fails_in_a_new_process_is_held_back_with_its_line(workspace, monkeypatch):
    monkeypatch.setattr(json, "left_behind", 2, raising=False)
    code = "import json\ndef run(i, p): return i[0].assign(made=i[0].amount * json.left_behind)"
    version = train(workspace, {"code": code, "row_wise": True}, ["made"], alias="champion")[3].raw["deployment"]
    assert version["alias"] is None
    assert "line 2" in version["serving_check"]["findings"][0]["message"]


def probe(workspace, cell, **params):
    """The stored state of an operator that computes `cell` from each `row` of a table with a few thousand."""
    ids = np.arange(4000)
    table = pa.table({"id": ids, "price": ids % 9, "bonus": ids + 50, "delay": pa.array(ids, pa.duration("s"))})
    code = f"def run(i, p): return i[0].assign(made=[{cell} for row in i[0].to_dict('records')])"
    made = workspace.run(STEP, {"code": code, "row_wise": True, **params}, workspace.table(table))
    return read_transform(uris.join(uris.parent(made.out()["uri"]), "transform"))


@pytest.mark.parametrize("read", ["row['bonus']", "row.get('bon' + 'us', 0)"])
@pytest.mark.parametrize("rare", [1001, 2002, 3003])
def test_a_column_that_is_read_for_one_row_is_found(workspace, read, rare):
    step = probe(workspace, f"{read} if row['id'] == {rare} else row['price']")
    assert (step.columns, step.state["fault"]) == (["id", "price", "bonus"], None)


def test_probing_passes_over_a_table_about_once_however_many_columns_are_rarely_read():
    ids, sizes = np.arange(200_000), []
    table = pa.table(dict.fromkeys(["id", "a", "b", "c", "unread"], ids))

    def step(rows):
        sizes.append(rows.num_rows)
        own = rows["id"].to_numpy() if "id" in rows.column_names else np.zeros(rows.num_rows)
        rare = [row for name, row in {"a": 70_001, "b": 70_002, "c": 199_998}.items() if name in rows.column_names]
        return rows.append_column("made", pa.array(own + np.isin(own, rare) / 2))

    findings = probe_step(step, table, step(table), "rows.unread")
    assert [read["name"] for read in findings["reads"]] == ["id", "a", "b", "c"]
    assert sum(sizes[1:]) < 1.5 * len(ids)


def test_a_column_that_no_training_row_needs_can_be_declared(workspace):
    cell = "row['bonus'] if row['id'] < 0 else 1"
    assert probe(workspace, cell, reads=["bonus"]).columns == ["id", "bonus"]
    with pytest.raises(InvalidInput, match="bonsu"):
        probe(workspace, cell, reads=["bonsu"])


def test_the_sdk_sends_nested_cells_as_json():
    class Echo:
        def send(self, method, path, body, **options):
            return {"model": {"version": 1}, "predictions": [{"got": json.loads(row[0])} for row in body["rows"]]}

    cells = [{"plan": "Büro", "trial": True, "seats": np.int64(3), "end": None}, ["a", 1.0]]
    frame, model = pd.DataFrame({"meta": cells}), Model(Echo(), "m")
    assert model.predict(frame)["got"].tolist() == cells == frame["meta"].tolist()
    assert model.predict({"meta": cells[0], "id": 1})["got"].tolist() == cells[:1]


def test_an_operator_from_the_cache_is_compared_with_its_training_too(workspace):
    table, cache = workspace.table(orders()), {"dag": "d", "refresh": False}
    made = [workspace.run(STEP, {"code": FORGETFUL}, table, cache=cache) for _ in range(2)][1]
    assert made.raw["reuse"]["kind"] == "hit"
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["made"], "y_col": "y"}, made.out()).out()
    assert (
        workspace.run("algo_local_model_deploy", {}, model).raw["deployment"]["serving_check"]["status"] == "mismatch"
    )


def test_typed_parameters_are_served_and_keep_older_workers_from_loading_the_model(workspace):
    code = "def run(i, p): return i[0].assign(made=i[0].visits.map(p['fees']).fillna(0))"
    plain, form = encode({"code": code, "row_wise": True, "params": {"fees": {1: 10.0, 2: 25.0}}})
    made = workspace.run(STEP, plain, workspace.table(orders()), params_form=form)
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["made"], "y_col": "y"}, made.out()).out()
    deployed, trained = workspace.run("algo_local_model_deploy", {}, model), score(workspace, made.out(), model)
    assert len(set(trained)) == 3
    assert serve(LoadedDeployments(), deployed.out()["uri"], orders()) == pytest.approx(trained)
    assert deployed.json(deployed.sidecar()["chain"][-1])["kind"] not in KINDS


def test_a_prediction_that_depends_on_its_batch_names_the_function_and_the_column(workspace, monkeypatch):
    # The variable hides the dependence from the probes of training.
    code = "import os\ndef shift(rows): return rows.assign(x=rows.amount + len(rows) * ('SHIFT' in os.environ))"
    _, model, _, _ = train(workspace, {"code": code, "function": "shift", "row_wise": True}, ["x"])
    monkeypatch.setenv("SHIFT", "1")
    with pytest.raises(OperatorError, match='shift computes "x" from other rows'):
        workspace.run("algo_local_model_deploy", {"name": "m"}, model)
