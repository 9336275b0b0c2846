"""The declared signature: what a version records, and how tables and lists follow it."""

from __future__ import annotations

from datetime import UTC
from types import SimpleNamespace
from zoneinfo import ZoneInfo

import pandas as pd
import pyarrow as pa
import pytest
from sklearn.linear_model import Ridge

from celeriac.algorithms import algo_dc_model_predict
from celeriac.artifacts.models import ModelArtifact
from celeriac.errors import InvalidInput, InvalidParams
from celeriac.serving.deployments import Deployment
from celeriac.serving.table_inputs import apply_zone
from celeriac.storage import storage
from returned_models import ROWS, STEP, deploy, list_warnings, store, train
from uploads import CODES, X, imported

pytestmark = pytest.mark.usefixtures("check_in_process")

LENIENT = "Own(lambda f: f.amount.fillna(0) + f.cost.fillna(0) + f.city.isin(['Bonn']))"
HOUR = "Own(lambda f: f.seen.dt.hour * 1.0)"


def list_inputs(version):
    return {spec["name"]: spec for spec in version.raw["deployment"]["signature"]["inputs"]}


def read(workspace, text):
    return workspace.run("algo_local_read_file", {"data_id": workspace.dataset(f"d{hash(text)}", text)}).out()


def score_batch(workspace, version, content, **params):
    params |= {"deployment": version.out()["uri"], "data_id": workspace.dataset("batch", content)}
    return workspace.run("algo_local_model_batch_predict", params).columns()["predict_result"]


def load(workspace, version):
    workspace.datasets["model:m"] = {"uri": version.out()["uri"], "name": "m", "version": 1}
    return workspace.run("algo_local_load_model", {"model": "m"}).out()


def score_table(workspace, version, text):
    scored = workspace.run("algo_local_model_predict", {}, read(workspace, text), load(workspace, version))
    return scored.columns()["predict_result"]


def score_in_code(workspace, version, text):
    ports = ["rows", {"name": "model", "type": "Model"}]
    params = {"code": "def run(inputs, params): return inputs[1].predict(inputs[0])", "inputs": ports}
    return workspace.run(STEP, params, read(workspace, text), load(workspace, version)).columns()["predict_result"]


SCORERS = (score_batch, score_table, score_in_code)


def test_inputs_that_training_always_had_are_required_unless_the_author_says_otherwise(workspace):
    trained = train(workspace, LENIENT, store(workspace, ROWS.assign(cost=ROWS.cost.mask(ROWS.index == 77))))
    plain = list_inputs(deploy(workspace, trained))
    assert [(each.get("required"), each["observed"]["missing"]) for each in plain.values()] == [
        (None, False),
        (None, False),
        (None, True),
    ]
    strict = list_inputs(deploy(workspace, trained, require_inputs=True, inputs={"city": {"required": False}}))
    assert [name for name, each in strict.items() if each.get("required")] == ["amount"]


def test_tables_obey_the_rules_of_the_object_and_of_deploy(workspace):
    inputs = {"city": {"categories": ["Bonn"], "required": True}, "amount": {"nullable": False}}
    trained = train(workspace, f"Model.from_object({LENIENT}, inputs={inputs})")
    version = deploy(workspace, trained, inputs={"city": {"categories": ["Bonn", "Graz"]}})
    assert {"categories": ["Bonn", "Graz"], "required": True}.items() <= list_inputs(version)["city"].items()
    text = "amount,cost,city\n1,1,Bonn\n"
    for score in SCORERS:
        assert score(workspace, version, f"{text}1,1,Graz\n1,1,\n") == [3, 2, 2]
        for row, problem in (("1,1,bonn", 'city: expected one of "Bonn", "Graz"'), (",1,Bonn", "amount: expected")):
            with pytest.raises(InvalidInput, match=rf"rows\[1\].{problem}"):
                score(workspace, version, f"{text}{row}\n")


def test_a_declaration_that_does_not_fit_the_model_is_refused(workspace):
    trained = train(workspace, "Ridge().fit(rows[NUMBERS], rows.cost)")
    for inputs, message in (
        ({"amuont": {}}, 'no input "amuont".*did you mean'),
        ({"amount": {"requierd": True}}, "requierd"),
        ({"amount": {"nullable": True}}, "cannot answer without it"),
        ({"amount": {"required": False}}, "cannot answer without it"),
        ({"amount": {"categories": ["1"]}}, "must be of the type number"),
        ({"amount": {"zone": "UTC"}}, "only a datetime"),
        ({"amount": {"zone": "Berlin"}}, "such as Europe/Berlin"),
        ({"amount": {"list": True}}, "takes single values"),
    ):
        with pytest.raises(InvalidParams, match=message):
            deploy(workspace, trained, inputs=inputs)


@pytest.mark.parametrize(("offset", "observed", "hour"), [("", None, 10), ("+09:00", "UTC", 1)])
def test_a_declared_zone_gives_every_spelling_of_a_time_the_same_answer(workspace, offset, observed, hour):
    rows = read(workspace, "seen\n" + "".join(f"2025-03-01T0{n}:00:00{offset}\n" for n in range(9)))
    version = deploy(workspace, train(workspace, HOUR, rows), inputs={"seen": {"zone": "Asia/Tokyo"}})
    assert list_inputs(version)["seen"]["observed"]["zone"] == observed
    for time in ("10:00:00", "03:00:00+02:00"):
        assert [score(workspace, version, f"seen\n2025-05-05T{time}\n") for score in SCORERS] == [[hour]] * 3


def test_times_that_a_join_brings_in_are_still_known_to_be_in_utc(workspace):
    right = read(workspace, "id,seen\n1,2025-03-01T04:00+09:00\n")
    joined = workspace.run("algo_local_join", {"keys": ["id"]}, read(workspace, "id,n\n1,2\n"), right)
    assert joined.sidecar()["utc_columns"] == ["seen"]


TOKYO = {"seen": {"zone": "Asia/Tokyo"}}


def test_converted_times_keep_their_hour_through_a_rename_and_a_data_set(workspace):
    version = deploy(workspace, train(workspace, HOUR, read(workspace, "seen\n2025-03-01T04:00\n")), inputs=TOKYO)
    rows = read(workspace, "sent\n2025-03-01T10:00+09:00\n")
    renamed = workspace.run("algo_local_select_columns", {"rename": {"sent": "seen"}}, rows).out()
    code = "def run(inputs, params): return inputs[0].assign(n=1)"
    widened = workspace.run(STEP, {"code": code, "row_wise": True}, renamed)
    assert widened.sidecar()["utc_columns"] == ["seen"]
    uri = workspace.run("algo_local_write_dataset", {"id": 7}, renamed).raw["written_dataset"]["uri"]
    content = storage.read_bytes(uri)
    for table in (renamed, read(workspace, content), workspace.run("algo_local_read_file", {"uri": uri}).out()):
        scored = workspace.run("algo_local_model_predict", {}, table, load(workspace, version))
        assert scored.columns()["predict_result"] == [10]
    assert score_batch(workspace, version, content) == [10]


def test_converted_times_from_a_query_are_neither_shifted_nor_warned_of(workspace):
    def select(value):
        rows = read(workspace, "sent\n2025-03-01T10:00+09:00\n")
        return workspace.run("algo_local_sql", {"query": f"SELECT {value} AS seen FROM t1"}, rows).out()

    aliased = select("sent")
    trained, zoned = train(workspace, HOUR, aliased), train(workspace, HOUR, select("sent AT TIME ZONE 'UTC'"))
    assert "zone" not in list_inputs(deploy(workspace, trained))["seen"].get("observed", {})
    assert list_warnings(workspace.run("algo_local_model_predict", {}, aliased, zoned.out())) == []
    with pytest.raises(InvalidInput, match="AT TIME ZONE"):
        deploy(workspace, trained, inputs=TOKYO)
    version = deploy(workspace, zoned, inputs=TOKYO)
    assert score_table(workspace, version, "seen\n2025-03-01T10:00\n") == [1]
    with pytest.raises(InvalidInput, match="AT TIME ZONE"):
        workspace.run("algo_local_model_predict", {}, aliased, load(workspace, version))


def test_spark_refuses_the_rules_that_it_cannot_apply(workspace):
    inputs = {"city": {"required": True, "categories": ["Bonn"]}}
    model = ModelArtifact(load(workspace, deploy(workspace, train(workspace, LENIENT), inputs=inputs))["uri"])
    with pytest.raises(InvalidInput, match=r"declares inputs\.city\.categories, which"):
        algo_dc_model_predict.run(SimpleNamespace(model=lambda _: model))


@pytest.mark.parametrize(("option", "kind", "cell"), [(None, "json", "[1.5, 0.5]"), (True, "number", [1.5, 0.5])])
def test_vectors_stay_json_text_unless_lists_are_asked_for(workspace, option, kind, cell):
    model = f"Model.from_object(Own(lambda f: [[n, 0.5] for n in f.amount]), list_answers={option})"
    version = deploy(workspace, train(workspace, model, frames="pandas"))
    assert version.raw["deployment"]["signature"]["outputs"][0]["type"] == kind
    assert score_table(workspace, version, "amount\n1.5\n") == [cell]


def test_times_around_a_clock_change_are_read_as_zoneinfo_reads_them():
    times = [
        t for day in ("2025-03-30", "2025-10-26") for t in pd.date_range(day, periods=9, freq="30min").to_pydatetime()
    ]
    moved = apply_zone(pa.chunked_array([times]), {"zone": "Europe/Berlin", "observed": {"zone": "UTC"}}, is_utc=False)
    zone = ZoneInfo("Europe/Berlin")
    assert moved.to_pylist() == [t.replace(tzinfo=zone).astimezone(UTC).replace(tzinfo=None) for t in times]


def test_a_table_with_other_offsets_than_the_training_gets_a_warning_or_a_refusal(workspace):
    trained, bare = train(workspace, HOUR, read(workspace, "seen\n2025-03-01T04:00Z\n")), "seen\n2025-03-01T04:00\n"
    for text, warnings in ((bare, ["time_zone"]), ("seen\n2025-03-01T04:00+01:00\n", [])):
        scored = workspace.run("algo_local_model_predict", {}, read(workspace, text), trained.out())
        assert list_warnings(scored) == warnings
    version = deploy(workspace, trained, strict=True)
    for score in SCORERS:
        with pytest.raises(InvalidInput, match="strict model"):
            score(workspace, version, bare)


def test_an_import_takes_the_same_rules(workspace):
    served = imported(workspace, Ridge().fit(X, CODES), X, rules={"sepal_width": {"categories": [3]}}, strict=True)
    assert (served.signature[1]["categories"], served.model.sidecar["signature"]["strict"]) == ([3], True)


def test_lists_are_features_and_answers(workspace):
    rows = pd.DataFrame({"sizes": [[1, 2], [3], []] * 12, "tags": [["a"], [], ["a", "b"]] * 12})
    model = "Own(lambda f: [[sum(range(9)[n] for n in s) / 2, len(t) / 1] for s, t in zip(f.sizes, f.tags)])"
    trained = train(workspace, model, store(workspace, rows), list_answers=True)
    version, expected = deploy(workspace, trained), [[1.5, 1], [1.5, 0]]
    assert [(each["type"], each["list"]) for each in list_inputs(version).values()] == [("number", 1), ("string", 1)]
    assert version.raw["deployment"]["signature"]["outputs"] == [
        {"name": "predict_result", "type": "number", "list": 2}
    ]
    served = Deployment.load(version.out()["uri"])
    assert [each["predict_result"] for each in served.predict(rows[:2].to_dict("records"))] == expected
    with pytest.raises(InvalidParams, match=r"rows\[0\].sizes: expected a list of integers"):
        served.predict([{"sizes": ["1"], "tags": []}])
    text = 'sizes,tags\n"[1, 2]","[""a""]"\n[3],[]\n'
    assert [score(workspace, version, text) for score in SCORERS] == [expected] * 3
    assert score_batch(workspace, version, rows[:2].to_parquet(), output_format="csv") == expected
    pairs = deploy(workspace, trained, inputs={"sizes": {"list": 2}})
    for score in SCORERS:
        with pytest.raises(InvalidInput, match=r"rows\[1\].sizes: expected a list of 2 integers"):
            score(workspace, pairs, text)


def test_a_row_wise_operator_may_read_a_list(workspace):
    content = pd.DataFrame({"sizes": [[0.5] * n for n in range(40)], "y": range(40)}).to_parquet()
    rows = workspace.run(
        "algo_local_read_file", {"data_id": workspace.dataset("d", content), "columns": ["sizes", "y"]}
    )
    code = "def run(inputs, params): return inputs[0].sizes.map(sum).to_frame('total')"
    summed = workspace.run(STEP, {"code": code, "row_wise": True, "target": "y"}, rows.out())
    version = deploy(workspace, workspace.run("algo_local_model_linear", {"y_col": "y"}, summed.out()))
    (answer,) = Deployment.load(version.out()["uri"]).predict([{"sizes": [1, 2.5]}])
    assert answer["predict_result"] == pytest.approx(7, abs=0.1)


def test_bounds_refuse_a_table_and_must_fit_the_input(workspace):
    trained = train(
        workspace, "Model.from_object(Ridge().fit(rows[NUMBERS], rows.cost), inputs={'amount': {'min': 0}})"
    )
    version = deploy(workspace, trained, inputs={"amount": {"max": 100}})
    assert len(score_batch(workspace, version, "visits,amount\n1,0\n1,100\n")) == 2
    with pytest.raises(InvalidInput, match=r"rows\[1\].amount: expected at most 100, got 101"):
        score_batch(workspace, version, "visits,amount\n1,5\n1,101\n")
    with pytest.raises(InvalidInput, match="expected at least 0, got -1"):
        workspace.run("algo_local_model_predict", {}, read(workspace, "visits,amount\n1,-1\n"), trained.out())
    with pytest.raises(InvalidParams, match="min 0 is above max -1"):
        deploy(workspace, trained, inputs={"amount": {"max": -1}})


def test_predict_names_far_numbers_and_filled_gaps(workspace):
    filled = workspace.run("algo_local_fill_missing", {}, store(workspace, ROWS[["visits", "amount", "cost"]]))
    model = workspace.run("algo_local_model_linear", {"y_col": "cost"}, filled.out())
    rows = read(workspace, "visits,amount\n1,50000\n,5\n2,120\n")
    far, gaps = workspace.run("algo_local_model_predict", {}, rows, model.out()).raw["warnings"]
    assert (far["code"], gaps["code"]) == ("out_of_range", "missing_input")
    assert '"amount" in 1 of 3 rows' in far["message"]
    assert '"visits" in 1 of 3 rows' in gaps["message"]
    assert len(score_batch(workspace, deploy(workspace, model, strict=True), "visits,amount\n1,50000\n")) == 1
