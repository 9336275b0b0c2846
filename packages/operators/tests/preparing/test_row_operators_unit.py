"""Filter, join, append, group by, sample and describe against pandas."""

from __future__ import annotations

import datetime
from typing import Any

import numpy as np
import pandas as pd
import pytest

from celeriac.errors import InvalidInput, InvalidParams
from credit_rows import assert_table, credit, parts, stored
from workspace import Workspace


def where(*conditions: tuple[str, str, Any], **more: Any) -> dict[str, Any]:
    return {"conditions": [{"column": name, "op": op, "value": value} for name, op, value in conditions], **more}


@pytest.mark.parametrize(
    ("params", "query"),
    [
        (where(("age", ">=", 30.5), ("paid", "!=", 2000)), "age >= 30.5 and paid != 2000 and paid.notna()"),
        (where(("school", "not_in", ["graduate", "高中"])), "school == 'university'"),
        (where(("paid", ">", 5000), ("school", "missing", None), match="any"), "paid > 5000 or school.isna()"),
        (
            where(("opened", "<", "2005-06-01"), expression="bill > credit / 2"),
            "opened < '2005-06' and bill > credit / 2",
        ),
        (where(("history", "contains", "late")), "history.str.contains('late')"),
        ({"expression": "paid < 900 OR age BETWEEN 30 AND 32"}, "paid < 900 or 30 <= age <= 32"),
    ],
)
def test_filter(workspace: Workspace, params: dict[str, Any], query: str) -> None:
    result = workspace.run("algo_local_filter", params, stored(workspace, credit()))
    assert_table(result, credit().query(query))
    assert 0 < result.metrics["rows_dropped"] < len(credit())


@pytest.mark.parametrize(
    ("params", "kept"),
    [
        (where(("note", "!=", "a")), [2]),
        (where(("note", "not_in", ["a"]), ("n", "<", 3)), [2]),
        (where(("note", "!=", "a"), ("n", "=", 1), match="any"), [1, 2]),
        (where(("note", "!=", "a"), ("note", "present", None)), [2]),
        (where(("note", "=", "b")), [2]),
        (where(("note", "not_in", ["a"]), keep_missing=True), [1, 2, 3]),
    ],
)
def test_a_negated_condition_keeps_gaps_unless_its_plan_is_older(workspace, params, kept):
    result = workspace.run(
        "algo_local_filter", params, workspace.table({"n": range(4), "note": ["a", None, "b", None]})
    )
    assert result.columns()["n"] == kept


def test_an_expression_does_not_ignore_keep_missing(workspace):
    params = {"expression": "note != 'a'", "keep_missing": True}
    with pytest.raises(InvalidParams, match="OR column IS NULL"):
        workspace.run("algo_local_filter", params, workspace.table({"note": ["a", None]}))


@pytest.mark.parametrize("how", ["inner", "left", "right", "full", "semi", "anti"])
def test_join(workspace: Workspace, how: str) -> None:
    left, right = (part[["age", "y"]][:40].reset_index(names="row") for part in parts())
    tables = stored(workspace, left), stored(workspace, right.astype({"age": float}).rename(columns={"age": "years"}))
    result = workspace.run("algo_local_join", {"keys": ["age"], "right_keys": ["years"], "how": how}, *tables)
    if how in ("semi", "anti"):
        assert_table(result, left[left.age.isin(right.age) == (how == "semi")])
    else:
        merged = left.merge(right, how.replace("full", "outer"), "age", suffixes=("", "_right"))
        assert_table(result, merged.sort_values(["row", "row_right"]))


def test_hashes_of_64_bits_are_compared_and_encoded(workspace: Workspace) -> None:
    table = workspace.table({"h": np.array([2**64 - 1, 1], np.uint64)})
    assert workspace.run("algo_local_filter", where(("h", ">", 1)), table).columns() == {"h": [2**64 - 1]}
    assert workspace.run("algo_local_one_hot", {"columns": ["h"]}, table).columns()["h_1"] == [0, 1]


def test_missing_keys_match_nothing(workspace: Workspace) -> None:
    table = workspace.table({"k": ["a", None]})
    assert workspace.run("algo_local_join", {"keys": ["k"]}, table, table).columns() == {"k": ["a"]}
    assert workspace.run("algo_local_join", {"keys": ["k"], "how": "anti"}, table, table).columns() == {"k": [None]}


@pytest.mark.parametrize(("unmatched", "join"), [("fill", "outer"), ("drop", "inner")])
def test_append(workspace: Workspace, unmatched: str, join: str) -> None:
    first, second = parts()[0][["age", "school", "y"]], parts()[1][["y", "opened", "age"]].eval("age = age + 0.5")
    params = {"unmatched": unmatched, "source_col": "from"}
    result = workspace.run("algo_local_append", params, stored(workspace, first), stored(workspace, second))
    assert_table(result, pd.concat([first, second], join=join).assign(**{"from": ["t1"] * 300 + ["t2"] * 100}))


def test_empty_columns_and_dates_take_the_type_of_the_other_table(workspace: Workspace) -> None:
    day = datetime.datetime(2024, 1, 1)
    tables = workspace.table({"n": [None], "at": [day.date()]}), workspace.table({"n": [1], "at": [day]})
    assert workspace.run("algo_local_append", {}, *tables).columns() == {"n": [None, 1], "at": [day, day]}


def test_transforms_are_passed_on_only_where_serving_can_repeat_them(workspace: Workspace, capsys: Any) -> None:
    raw = workspace.table({"n": [1, 2]})
    scaled = workspace.run("algo_local_scale", {}, raw).out()
    assert len(workspace.run("algo_local_append", {}, scaled, scaled).sidecar()["transforms"]) == 1
    for name, params in [("append", {}), ("join", {"keys": ["n"]}), ("sql", {"query": "FROM t1"})]:
        assert workspace.run(f"algo_local_{name}", params, scaled, raw).sidecar()["transforms"] == []
        assert "does not repeat the transforms upstream" in capsys.readouterr().out


def test_group_by(workspace: Workspace) -> None:
    functions = ["count", "distinct", "mean", "median", "std", "min", "max", "first", "last"]
    params = {"keys": ["school", "y"], "aggregates": {"paid": functions, "bill": ["sum"]}}
    result = workspace.run("algo_local_group_by", params, stored(workspace, credit()))
    named = {f"paid_{name}": ("paid", name.replace("distinct", "nunique")) for name in functions}
    groups = credit().groupby(["school", "y"], dropna=False, as_index=False)
    assert_table(result, groups.agg(rows=("age", "size"), bill_sum=("bill", "sum"), **named))
    assert result.table().field("bill_sum").type == "int64"


@pytest.mark.parametrize(
    ("params", "counts", "distinct"),
    [
        ({"fraction": 0.25}, [60, 15], 75),
        ({"rows": 11}, [9, 2], 11),
        ({"method": "undersample", "ratio": 0.5}, [120, 60], 180),
        ({"method": "oversample"}, [240, 240], 300),
    ],
)
def test_sample(workspace: Workspace, params: dict[str, Any], counts: list[int], distinct: int) -> None:
    rows = pd.concat([credit().query("y == 0")[:240], credit().query("y == 1")[:60]]).sort_index()[["y"]]
    table, params = stored(workspace, rows.reset_index()), params | {"stratify": "y"}
    drawn, again, other = (workspace.run("algo_local_sample", params | {"seed": s}, table).columns() for s in (1, 1, 2))
    assert drawn == again != other
    assert (np.bincount(drawn["y"]).tolist(), len(set(drawn["index"]))) == (counts, distinct)
    assert drawn["index"] == sorted(drawn["index"])


@pytest.mark.parametrize("method", ["pearson", "spearman"])
def test_describe(workspace: Workspace, method: str) -> None:
    result = workspace.run("algo_local_describe", {"correlation": method}, stored(workspace, credit()))
    numbers, summary = credit().select_dtypes("number"), result.chart("summary")
    found, expected = pd.DataFrame(summary["rows"], columns=summary["columns"]).set_index("name"), numbers.describe().T
    np.testing.assert_allclose(found.loc[expected.index, expected.columns].astype(float), expected)
    np.testing.assert_allclose([row[1:] for row in result.chart("correlations")["rows"]], numbers.corr(method))


@pytest.mark.parametrize(
    ("name", "params", "message"),
    [
        ("filter", {}, "give an expression or conditions"),
        ("filter", {"expression": "n + 1"}, "must be a condition"),
        ("filter", where(("text", "=", 1)), "cannot be compared with 1"),
        ("join", {"keys": ["n"]}, "convert them to the same type .algo_local_cast"),
        ("append", {}, 't2 has no column "text"'),
        ("append", {"unmatched": "drop"}, '"n" is int64 and string'),
        ("group_by", {"keys": ["n"], "aggregates": {"text": ["mean"]}}, "not a number as mean needs"),
        ("sample", {"rows": 1, "stratify": "list"}, "choose one of numbers"),
        ("sample", {}, "either rows or fraction"),
        ("sample", {"rows": 2}, "set replace"),
        ("sample", {"method": "oversample"}, "needs stratify"),
    ],
)
def test_refusals_say_why(workspace: Workspace, name: str, params: dict[str, Any], message: str) -> None:
    second = workspace.table({"n": ["1"]}) if name in ("join", "append") else None
    with pytest.raises((InvalidInput, InvalidParams), match=message):
        workspace.run(f"algo_local_{name}", params, workspace.table({"n": [1], "text": ["a"], "list": [[1]]}), second)
