"""Values keep their types and order on their way through JavaScript and jsonb."""

import collections
import datetime as dt
import json
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import pytest

from celeriac import DagError
from celeriac.manifests import params, registry
from celeriac.sdk.inputs.arguments import ArgumentWriter, write_parameters
from celeriac.values.forms import decode, encode
from celeriac.values.messages import restore_task

VECTORS = json.loads((Path(__file__).parents[4] / "test/data/value-forms.json").read_text())
BERLIN, DAY = ZoneInfo("Europe/Berlin"), dt.date(2026, 1, 31)
TYPED = [
    {2: "a", 1.5: "b", None: "c", True: "d", (1, "x"): "e", DAY: "f", 2**70: "g", "3": "h"},
    [(1, 2.0), (), [(DAY,)], -0.0, 10**400],
    [dt.datetime(2026, 10, 25, 2, 30, tzinfo=BERLIN, fold=1), dt.datetime(2026, 3, 29, 2, 30, tzinfo=BERLIN)],
    [dt.datetime(2026, 1, 1, 0, 0, 0, 1), dt.datetime(2026, 1, 1, tzinfo=dt.UTC), dt.timedelta(1, 0, 1), Path("a/b")],
    pd.Timestamp("2026-01-31 00:00:00.000000001", tz="Asia/Tokyo"),
    [DAY, DAY, DAY, str(DAY)],
    {"type": "tuple", "python_types": {".0": "date"}},
]


def relay(value):
    """Does to JSON what the scheduler and its database do."""

    def read_number(text):
        return int(float(text)) if float(text).is_integer() else float(text)

    return json.loads(json.dumps(value, sort_keys=True), parse_int=read_number, parse_float=read_number)


def run_code(workspace, body, value, schema=None, **fields):
    code = f"def run(inputs, params, ctx):\n    {body}"
    given = {"code": code, "params": {"v": value}, "schema": schema, "outputs": [{"name": "r", "type": "Report"}]}
    plain, form = relay(encode(given))
    result = relay(workspace.run("algo_local_python", plain, params_form=form, **fields).raw)
    return result | {"read": decode(result["metrics"] | result.get("values", {}), result.get("values_form"))}


@pytest.mark.parametrize("vector", VECTORS, ids=lambda vector: vector["json"])
def test_json_has_the_form_that_typescript_gives_it(vector):
    assert encode(json.loads(vector["json"])) == (vector["plain"], vector["form"])
    assert json.dumps(decode(vector["plain"], vector["form"]), separators=(",", ":")) == vector["json"]


@pytest.mark.parametrize("value", TYPED)
def test_an_argument_reaches_the_code_as_written(workspace, value):
    writer = ArgumentWriter([])
    written = decode(*writer.write_call("f", {"v": value}, {"v": Any}))["v"]
    result = run_code(workspace, "ctx.value('seen', repr(params['v'])); return {}", written)
    assert (result["read"]["seen"], writer.changes) == (repr(value), [])


def test_values_and_metrics_keep_their_numbers_and_keys_also_in_the_cache(workspace):
    body = "ctx.value('v', params['v']); return {'whole': 2.0, 'count': 2, 'id': 2**60 + 1}"
    values = [{2: 1.0, 1: 2**70}, {1: 2**70, 2: 1.0}, {2: 1, 1: 2**70}, {"2": 1.0, "1": 2**70}]
    for kind in ("miss", "hit"):
        for value in values:
            result = run_code(workspace, body, value, cache={"dag": "d", "refresh": False})
            assert result["reuse"]["kind"] == kind
            assert repr([result["read"][name] for name in ("v", "whole", "count", "id")]) == repr(
                [value, 2.0, 2, 2**60 + 1]
            )


def test_the_metrics_of_a_built_in_algorithm_keep_their_types(workspace):
    query = "SELECT range % 2 AS y, y AS predict_result, y::DOUBLE AS predict_probability FROM range(8)"
    scored = workspace.run("algo_local_sql", {"query": query}).out()
    result = relay(workspace.run("algo_local_model_2c_eval", {"y_col": "y", "pre_value": 1}, scored).raw)
    read = decode(result["metrics"], result.get("values_form"))
    assert repr([read[name] for name in ("accuracy", "rows", "tp")]) == "[1.0, 8, 4]"


def test_a_whole_float_is_an_integer_where_the_schema_asks_for_one(workspace):
    schema = {"properties": {"v": {"type": "array", "items": {"type": "integer"}}}}
    assert run_code(workspace, "ctx.value('v', repr(params['v'])); return {}", [3.0], schema)["read"]["v"] == "[3]"


@pytest.mark.parametrize(
    ("algorithm", "name", "given", "meant"),
    [
        ("model_forest", "max_features", 1.0, 1.0),
        ("model_forest", "max_features", 1, 1),
        ("model_forest", "max_features", 3.0, 3),
        ("model_forest", "max_samples", 1.0, 1.0),
        ("model_forest", "min_samples_leaf", 1.0, 1),
        ("model_forest", "n_estimators", 100.0, 100),
        ("model_forest", "class_weight", {"b": 2.0, "a": 1}, {"b": 2, "a": 1}),
        ("model_gbdt", "max_features", 1.0, 1.0),
    ],
)
def test_a_built_in_algorithm_tells_a_fraction_from_a_count(algorithm, name, given, meant):
    algo_name = f"algo_local_{algorithm}"
    plain, form = relay(encode({"y_col": "y", name: given}))
    task = restore_task({"algo_name": algo_name, "params": plain, "params_form": form})
    assert repr(params.prepare(algo_name, registry.find(algo_name).manifest["params"], task["params"])[name]) == repr(
        meant
    )


@pytest.mark.parametrize(
    ("value", "hint", "arriving", "warnings"),
    [
        ((DAY,), list[str], [str(DAY)], 0),
        ({1: dt.timedelta(minutes=1)}, dict[str, float], {"1": 60.0}, 0),
        (np.array([1.0]), list[float], [1.0], 0),
        (np.array([1.0]), Any, [1.0], 1),
        (collections.Counter("a"), dict, {"a": 1}, 1),
    ],
)
def test_a_type_changes_only_by_a_hint_or_with_a_warning(value, hint, arriving, warnings):
    writer = ArgumentWriter([])
    assert repr(decode(*writer.write_call("f", {"v": value}, {"v": hint}))["v"]) == repr(arriving)
    assert len(writer.changes) == warnings


@pytest.mark.parametrize("value", [{1: 0, "1": 0}, {frozenset(): 0}, [{1}], (float("nan"),), b"a", pd.NaT])
def test_an_argument_that_cannot_travel_is_refused(value):
    with pytest.raises(DagError, match="the parameter v of f"):
        ArgumentWriter([]).write_call("f", {"v": value}, {"v": Any})


def test_a_parameter_of_a_run_warns_if_it_loses_its_zone_and_spells_long_integers(capsys):
    written = write_parameters({"at": dt.datetime(2026, 1, 1, tzinfo=BERLIN), "ids": [2**53 + 2], "x": 1.0})
    assert written == {"at": "2026-01-01T00:00:00+01:00", "ids": "[9007199254740994]", "x": 1.0}
    assert "at arrives in UTC" in "".join(capsys.readouterr())


def test_a_form_that_no_longer_fits_is_ignored():
    _, form = encode({1: DAY, "b": (1,), "c": 1.0})
    assert decode({"1": "soon", "b": 2, "c": True, "d": 1}, form) == {1: "soon", "b": 2, "c": True, "d": 1}


@pytest.mark.parametrize(
    ("value", "hint", "arriving"),
    [
        (Path("a/b"), "str | None", "a/b"),
        (pd.Timestamp(DAY), "datetime.date", DAY),
        ((DAY,), "typing.Optional[list[str]]", [str(DAY)]),
        ({1: dt.timedelta(minutes=1)}, "dict[str, float]", {"1": 60.0}),
        ({1: (DAY, 2**70)}, "dict", {1: (DAY, 2**70)}),
        (([1], (2, 3)), "tuple[list[int], tuple[int, int]]", ([1], (2, 3))),
        ((1,), "list[int] | tuple[int]", (1,)),
    ],
)
def test_an_item_follows_the_hint_of_its_argument(workspace, value, hint, arriving):
    code = f"import datetime, typing\ndef show(ctx, v: {hint}): ctx.value('seen', repr(v))"
    plain, form = encode({"code": code, "function": "show", "params": {"v": value}, "inputs": [], "outputs": []})
    assert workspace.run("algo_local_python", plain, params_form=form).raw["values"]["seen"] == repr(arriving)


def test_a_rounded_default_gets_its_digits_back_unless_it_was_replaced():
    form = {"each": "integer 999999999999999999"}
    task = {"algo_name": "algo_local_mine", "params": {"seeds": [10**18, 1e18, 7]}, "params_form": {".seeds": form}}
    assert repr(restore_task(task)["params"]["seeds"]) == "[999999999999999999, 999999999999999999, 7]"
