"""Split, filter, cast and join, against the local twin or pandas."""

from __future__ import annotations

import datetime
from collections import Counter
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest

from celeriac.algorithms import algo_dc_split_data
from celeriac.errors import InvalidInput, InvalidParams
from spark_workspace import SparkWorkspace

TABLE = {
    "row": list(range(70)),
    "a.b": [None if i % 9 == 0 else i - 30 for i in range(70)],
    "stratum": ["it's", "b", "b", None, "b", "it's", "b"] * 10,
    "day": [datetime.date(2020, 1, 1) + datetime.timedelta(days=i) for i in range(70)],
}


@pytest.mark.parametrize(
    "params",
    [
        {"ext1": 0.6, "seed": 7},
        {"ext1": 0.35, "shuffle": False},
        {"split_type": 2, "ext1": "day", "ext2": "2020-02-01"},
        {"split_type": 3, "ext1": "a.b", "ext2": 3, "remainder": 1},
    ],
)
def test_a_split_has_the_rows_of_its_twin(workspace: SparkWorkspace, params: dict[str, Any]) -> None:
    ours, local = workspace.twins("split_data", params, workspace.table_in_parts(TABLE, 5))
    assert (ours.columns(0), ours.columns(1), ours.metrics) == (local.columns(0), local.columns(1), local.metrics)


@pytest.mark.parametrize("stratify", ["stratum", None])
def test_a_draw_by_lot_has_the_sizes_of_its_twin(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch, stratify: str | None
) -> None:
    monkeypatch.setattr(algo_dc_split_data, "LOCAL_DRAW_UP_TO", 10)
    monkeypatch.setattr(algo_dc_split_data.draws, "BUCKET_BITS", 2)
    ours, local = workspace.twins("split_data", {"ext1": 0.65, "stratify": stratify}, workspace.table(TABLE))
    first = ours.columns(0)["row"]
    assert first == sorted(first) != TABLE["row"][: len(first)]
    assert ours.columns(1)["row"] == [row for row in TABLE["row"] if row not in first]
    assert ours.metrics == local.metrics
    assert Counter(ours.columns().get(stratify)) == Counter(local.columns().get(stratify))


@pytest.mark.parametrize(
    ("match", "conditions", "rows"),
    [
        ("all", [("a.b", "<", -10.5), ("stratum", "not_in", ["b"]), ("day", ">=", "2020-01-07")], [7, 12, 14, 19]),
        ("any", [("a.b", "missing", None), ("row", "in", [1, "2"])], [0, 1, 2, *range(9, 70, 9)]),
        ("any", [("stratum", "=", "' OR ''='"), ("stratum", "contains", "%")], []),
    ],
)
def test_a_filter_keeps_what_meets_its_conditions(
    workspace: SparkWorkspace, match: str, conditions: list, rows: list[int]
) -> None:
    listed = [{"column": name, "op": op, "value": value} for name, op, value in conditions]
    result = workspace.run("algo_dc_filter", {"conditions": listed, "match": match}, workspace.table(TABLE))
    assert result.columns()["row"] == rows
    assert result.metrics == {"rows": len(rows), "rows_dropped": 70 - len(rows)}
    assert result.sidecar()["files"] == ["table.parquet"]


def test_a_negated_condition_keeps_gaps_unless_its_plan_is_older(workspace):
    table = workspace.table({"n": [0, 1, 2, 3], "note": ["a", None, "b", None]})
    params = {"conditions": [{"column": "note", "op": "not_in", "value": ["a"]}]}
    assert workspace.run("algo_dc_filter", params, table).columns()["n"] == [2]
    assert workspace.run("algo_dc_filter", params | {"keep_missing": True}, table).columns()["n"] == [1, 2, 3]


def test_a_cast_neither_rounds_nor_guesses(workspace: SparkWorkspace) -> None:
    cases = {
        "code": ("int", [" 007", "1.5", ""], [7, None, None]),
        "a.b": ("int", [2.0, 2.5, 1e30], [2, None, None]),
        "amount": ("float", ["1e3", "3d", "NaN"], [1000.0, None, None]),
        "flag": ("bool", [0, 1, 2], [False, True, None]),
        "when": (
            "datetime",
            ["2020-01-02T10:00+08:00", "10:30", "2020-02-30"],
            [datetime.datetime(2020, 1, 2, 2), None, None],
        ),
        "id": ("string", [1, None, 2**60], ["1", None, str(2**60)]),
    }
    types, given, expected = ({name: case[i] for name, case in cases.items()} for i in range(3))
    table = workspace.table(given)
    assert workspace.run("algo_dc_cast", {"types": types, "invalid": "missing"}, table).columns() == expected
    with pytest.raises(InvalidInput, match=r'column "a.b": "2.5" is not int'):
        workspace.run("algo_dc_cast", {"types": {"a.b": "int"}}, table)


@pytest.mark.parametrize(("how", "in_pandas"), [("inner", "inner"), ("full", "outer")])
def test_a_join_agrees_with_pandas(workspace: SparkWorkspace, how: str, in_pandas: str) -> None:
    left, right = {"k.1": [1, 2, 2, 3], "v": list("abcd")}, {"k.1": [2, 2, 4], "v": list("xyz")}
    result = workspace.run("algo_dc_join", {"keys": ["k.1"], "how": how}, workspace.table(left), workspace.table(right))
    expected = pd.DataFrame(left).merge(pd.DataFrame(right), on="k.1", how=in_pandas, suffixes=("", "_right"))
    assert sorted(result.table().to_pylist(), key=str) == sorted(pa.table(expected).to_pylist(), key=str)


def test_a_table_is_joined_with_itself_and_missing_keys_match_nothing(workspace: SparkWorkspace) -> None:
    table = workspace.table({"id": [1, 2, None], "boss": [None, 1, 2]})
    result = workspace.run("algo_dc_join", {"keys": ["boss"], "right_keys": ["id"], "how": "anti"}, table, table)
    assert result.columns() == {"id": [1], "boss": [None]}


@pytest.mark.parametrize(
    ("name", "params", "message"),
    [
        ("filter", {"conditions": [{"column": "stratum", "op": ">", "value": 3}]}, "cannot be compared with 3"),
        ("cast", {"types": {"row": "datetime"}}, "int64, which cannot be converted to datetime"),
        ("join", {"keys": ["row"], "right_keys": ["stratum"]}, 'is numeric, the right key "stratum" is string'),
        ("split_data", {"stratify": "Stratum"}, 'did you mean "stratum"'),
    ],
)
def test_parameters_that_do_not_fit_the_table_are_named(
    workspace: SparkWorkspace, name: str, params: dict[str, Any], message: str
) -> None:
    table = workspace.table(TABLE)
    with pytest.raises((InvalidParams, InvalidInput), match=message):
        workspace.run(f"algo_dc_{name}", params, table, table)
