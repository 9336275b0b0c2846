"""Sort, de-duplicate and pivot against pandas, on seeded tables full of ties and missing values."""

import random

import pandas as pd
import pytest

from celeriac.errors import InvalidInput, InvalidParams

VALUES = {
    "a": ["x", "X", "", "北京", "it's", None],
    "A": [-1, 0, 2, 10, None],
    'odd "name"': [0.5, -0.0, 0.0, 1e300, None],
    "flag": [True, False, None],
}


def draw(workspace, seed):
    chance = random.Random(seed)
    rows = 5_000 if seed == 0 else chance.randint(30, 200)
    cells = {name: chance.choices(values, k=rows) for name, values in VALUES.items()} | {"row": list(range(rows))}
    for name, unique in zip(VALUES, ["北京", 7, 7.5, True], strict=True):
        cells[name][5] = unique
    return workspace.table(cells), pd.DataFrame(cells), chance.sample(list(VALUES), chance.randint(1, 3))


@pytest.mark.parametrize("seed", range(6))
def test_sort_keeps_the_order_of_ties(workspace, seed):
    table, frame, keys = draw(workspace, seed)
    rising, missing = [(seed + place) % 3 > 0 for place in range(len(keys))], ("first", "last")[seed % 2]
    by = [{"column": key} | ({} if up else {"order": "descending"}) for key, up in zip(keys, rising, strict=True)]
    found = workspace.run("algo_local_sort", {"by": by, "missing": missing}, table).columns()
    assert found["row"] == list(frame.sort_values(keys, ascending=rising, na_position=missing, kind="stable")["row"])


@pytest.mark.parametrize("seed", range(6))
def test_deduplicate_keeps_the_same_rows_as_pandas(workspace, seed):
    table, frame, keys = draw(workspace, seed)
    keep = ("first", "last", "none")[seed % 3]
    keys = list(dict.fromkeys([*keys, "A"]))
    found = workspace.run("algo_local_deduplicate", {"keys": keys, "keep": keep}, table).columns()
    assert 5 in found["row"]
    assert found["row"] == list(frame.drop_duplicates(keys, keep=keep != "none" and keep)["row"])


def test_deduplicate_compares_whole_rows_by_default(workspace):
    table = workspace.table({"n": [1, 1, 1], "list": [[1], [2], [1]]})
    assert workspace.run("algo_local_deduplicate", {}, table).columns() == {"n": [1, 1], "list": [[1], [2]]}


@pytest.mark.parametrize(("seed", "function"), list(enumerate(["sum", "mean", "first", "last", "count", "median"])))
def test_pivot_has_the_cells_of_pandas(workspace, seed, function):
    table, frame, _ = draw(workspace, seed)
    params = {"keys": ["A"], "names_from": "a", "values_from": "row", "aggregate": function}
    found = workspace.run("algo_local_pivot", params, table).table().to_pandas()
    frame["a"] = frame["a"].fillna("(missing)").replace({"": "(empty)", "x": "x_2"})
    gap = 0 if function == "count" else None
    wanted = frame.fillna({"A": 99}).pivot_table("row", "A", "a", function, fill_value=gap).reset_index()
    assert list(found) == ["A", "(empty)", "X", "it's", "x_2", "北京", "(missing)"]
    pd.testing.assert_frame_equal(found.fillna({"A": 99}), wanted[list(found)], check_dtype=False, check_names=False)


def test_pivot_keeps_its_columns_when_a_value_is_absent(workspace):
    table = workspace.table({"k": [1, 2], "year": [2026.0, 2024.0], "n": [5, 7], "text": ["a", "b"]})
    params = {"keys": ["k"], "names_from": "year", "values_from": "n", "expected": [2026, "2026", "2025"]}
    found = workspace.run("algo_local_pivot", params, table).columns()
    assert list(found.items()) == [("k", [1, 2]), ("2026", [5, None]), ("2025", [None, None]), ("2024", [None, 7])]
    filled = workspace.run("algo_local_pivot", params | {"fill_zero": True}, table).columns()
    assert filled == {"k": [1, 2], "2026": [5, 0], "2025": [0, 0], "2024": [0, 7]}
    with pytest.raises(InvalidParams, match="fill_zero"):
        workspace.run(
            "algo_local_pivot", params | {"fill_zero": True, "values_from": "text", "aggregate": "max"}, table
        )


def test_pivot_never_gives_a_column_the_name_of_another_value(workspace):
    table = workspace.table({"k": [1, 1, 1, 2], "v": ["k", "k_2", "k_2", "K"]})
    found = workspace.run("algo_local_pivot", {"keys": ["k"], "names_from": "v"}, table).columns()
    assert found == {"k": [1, 2], "K_3": [0, 1], "k_4": [1, 0], "k_2": [2, 0]}


@pytest.mark.parametrize(
    ("name", "params"),
    [("sort", {"by": [{"column": "k"}]}), ("deduplicate", {}), ("pivot", {"keys": ["k"], "names_from": "v"})],
)
def test_a_table_without_rows_stays_empty(workspace, name, params):
    assert workspace.run(f"algo_local_{name}", params, workspace.table({"k": [], "v": []})).columns()["k"] == []


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({"names_from": "id"}, '"id" has 1,001 different values'),
        ({"names_from": "k"}, "one of the keys"),
        ({"names_from": "text", "aggregate": "sum"}, "values_from"),
        ({"names_from": "text", "values_from": "text"}, "not a number as sum needs"),
    ],
)
def test_pivot_refusals_say_why(workspace, params, message):
    table = workspace.table({"k": [1] * 1_001, "id": list(range(1_001)), "text": ["a"] * 1_001})
    with pytest.raises((InvalidInput, InvalidParams), match=message):
        workspace.run("algo_local_pivot", {"keys": ["k"]} | params, table)


def test_a_pivot_that_would_exhaust_the_memory_is_refused(workspace, monkeypatch):
    monkeypatch.setenv("CELERIAC_SLOT_MEMORY_MIB", "128")
    table = workspace.table({"k": list(range(10_000)), "v": list(range(1_000)) * 10})
    with pytest.raises(InvalidInput, match="10,000 rows and 1,000 columns"):
        workspace.run("algo_local_pivot", {"keys": ["k"], "names_from": "v"}, table)
