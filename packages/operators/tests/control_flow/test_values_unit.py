"""`ctx.value` and `ctx.not_yet`, in algorithms, Python steps and a stock Celery task."""

import datetime as dt
import json
from decimal import Decimal

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from celeriac.errors import InvalidInput, InvalidParams, InvalidValue, NotYet, describe
from celeriac.runner.operator_task import execute
from celeriac.steps.polling import create_not_yet
from celeriac.values import MOST_BYTES, Values

STEP = "algo_local_python"
WAITS = """
def run(inputs, params, ctx):
    print("looking")
    try:
        ctx.not_yet("no rows", after="1m30s")
    except Exception:
        pass
"""
DAY = "2026-01-31"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ([np.int64(1), np.float32(0.1), np.bool_(True), np.str_("a"), np.array(2)], [1, 0.1, True, "a", 2]),
        (np.array([[1, 2]]), [[1, 2]]),
        (np.array([DAY, "NaT"], "datetime64[ns]"), [f"{DAY}T00:00:00", None]),
        ([np.datetime64(DAY), dt.date(2026, 1, 31)], [DAY, DAY]),
        ([pd.Timestamp(DAY, tz="UTC"), pd.NaT], [f"{DAY}T00:00:00+00:00", None]),
        (pd.Series([1, None], dtype="Int64"), [1, None]),
        (pd.Series(["a", "a"]).unique(), ["a"]),
        (pd.DataFrame({"n": [1], "x": np.float32([0.1])}), [{"n": 1, "x": 0.1}]),
        ((Decimal("1.50"), Decimal("2.00"), 2**53), [1.5, 2, 2**53]),
        ([np.int64(2**53 + 1), Decimal("1e20")], [2**53 + 1, 10**20]),
        ({np.int64(1): pa.array([1, None])}, {"1": [1, None]}),
    ],
)
def test_a_value_becomes_plain_json(given, expected):
    values = Values()
    values.set("v", given)
    assert json.dumps(values.by_name) == json.dumps({"v": expected})


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"a": pd.Series([1.0, None])}, "\"v\"['a'][1] is NaN"),
        (Decimal("Infinity"), "is infinite"),
        (Decimal("12345678901234567.89"), "is a number past 2^53"),
        (np.timedelta64(1, "ns"), "type timedelta64"),
        ({1}, "use sorted"),
        ({1: 1, "1": 2}, "two keys"),
        ("a\0", "NUL"),
        (np.zeros(10**6), "1,000,000 items"),
    ],
)
def test_a_value_that_would_arrive_changed_is_refused(given, message):
    with pytest.raises(InvalidValue) as raised:
        Values().set("v", given)
    assert message in str(raised.value)


def test_the_limit_counts_the_bytes_of_all_values():
    values = Values()
    for _ in range(2):
        values.set("a", "x" * (MOST_BYTES - len('{"a":"","b":1}')))
    values.set("b", 1)
    with pytest.raises(InvalidValue, match="200,001 bytes"):
        values.set("b", 10)


@pytest.mark.parametrize("signature", ["rows, ctx", "ctx, rows", "rows, *, ctx"])
def test_a_function_gets_ctx_by_naming_it(workspace, signature):
    code = f"def shops({signature}):\n    ctx.value('shops', rows.shop)\n    return rows"
    result = workspace.run(STEP, {"code": code, "function": "shops"}, workspace.table({"shop": ["a"]}))
    assert result.raw["values"] == {"shops": ["a"]}


def test_a_row_wise_step_cannot_take_ctx(workspace):
    params = {"code": "def run(inputs, params, ctx): return inputs[0]", "row_wise": True}
    with pytest.raises(InvalidParams, match="row-wise step cannot take ctx"):
        workspace.run(STEP, params, workspace.table({"x": [1]}))


def test_large_values_survive_a_redelivery(workspace):
    code = "import uuid\ndef run(inputs, params, ctx): ctx.value('ids', [uuid.uuid4() for _ in range(4000)])"
    task = workspace.task(STEP, {"code": code, "outputs": []})
    assert execute(task)["values"] == execute(task)["values"]


def test_a_table_becomes_a_list_also_on_a_cache_hit(workspace):
    table = workspace.table({"shop": ["b", "a", "b", None], "n": [1, 2, 1, 3]})
    params, cache = {"column": "shop", "distinct": True}, {"dag": "d", "refresh": False}
    for kind in ("miss", "hit"):
        raw = workspace.run("algo_local_values", params, table, cache=cache).raw
        assert (raw["reuse"]["kind"], raw["values"]) == (kind, {"count": 3, "items": ["b", "a", None]})
    rows = workspace.run("algo_local_values", {"distinct": True}, table).raw["values"]["items"]
    assert rows == [{"shop": "b", "n": 1}, {"shop": "a", "n": 2}, {"shop": None, "n": 3}]
    with pytest.raises(InvalidInput, match='did you mean "shop"'):
        workspace.run("algo_local_values", {"column": "shpo"}, table)


def test_long_integers_of_a_table_become_exact_text(workspace):
    table = workspace.table({"id": [2**53, -(2**53) - 1], "sum": [[Decimal(10**20)], [Decimal(1)]]})
    rows = workspace.run("algo_local_values", {}, table).raw["values"]["items"]
    assert rows == [{"id": 2**53, "sum": [str(10**20)]}, {"id": "-9007199254740993", "sum": [1]}]


def test_not_yet_passes_a_broad_except_and_leaves_nothing(workspace):
    with pytest.raises(NotYet) as raised:
        workspace.run(STEP, {"code": WAITS}, cache={"dag": "d", "refresh": False})
    wire = {"code": "TASK_NOT_YET", "message": "no rows", "retryable": False, "details": {"after_ms": 90_000}}
    assert describe(raised.value).items() >= (wire | {"traceback": ""}).items()
    assert [path for path in workspace.root.rglob("*") if path.is_file()] == []


@pytest.mark.parametrize("after", [0, -1, "soon", float("nan"), True])
def test_after_must_be_a_positive_duration(after):
    with pytest.raises(InvalidParams, match="after must be"):
        create_not_yet("", after)


def test_a_celery_task_reports_a_poll_and_keeps_only_the_logs_of_failures_and_the_last_poll(workspace, monkeypatch):
    from celeriac.celery_app import run_operator

    states = []
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: states.append((state, meta)))
    for attempt, code in enumerate([WAITS, "print('not yet: no'); 1 / 0", WAITS, WAITS, WAITS], start=1):
        answer = run_operator.apply(kwargs=workspace.task(STEP, {"code": code}, operator_id="o", attempt=attempt))
    assert (answer.state, states[-1][0], states[-1][1]["details"]) == ("IGNORED", "FAILURE", {"after_ms": 90_000})
    folder = workspace.root / "runs/run-1/o"
    assert sorted(path.name for path in folder.iterdir()) == [f"{n}.log.jsonl" for n in (1, 2, 5)]
    lines = (folder / "5.log.jsonl").read_text().splitlines()
    assert [json.loads(line)["text"] for line in lines] == ["looking", "not yet: no rows"]
