"""Row-wise Spark operators commit views, which Spark and Arrow evaluate to the table that would have been written."""

from __future__ import annotations

import shutil
from typing import Any

import pyarrow.parquet as pq
import pytest

from celeriac.artifacts.tables import materialize
from celeriac.errors import InvalidInput
from celeriac.spark import port_statistics
from celeriac.storage import uris
from spark_workspace import SparkWorkspace

ROWS = 600
TABLE = {
    "a.b": [None if i % 7 == 0 else i % 30 for i in range(ROWS)],
    "城市": [["沪", "京", None, "it's"][i % 4] for i in range(ROWS)],
    "x": [None if i % 5 == 0 else i / 4 for i in range(ROWS)],
    "unused": [i % 2 == 0 for i in range(ROWS)],
}
CONDITIONS = [{"column": "x", "op": ">", "value": 40}, {"column": "城市", "op": "not_in", "value": ["沪", "京"]}]
CHAIN: list[tuple[str, dict[str, Any]]] = [
    ("select_columns", {"exclude": ["unused"], "rename": {"a.b": "n`"}}),
    ("filter", {"conditions": CONDITIONS, "match": "any"}),
    ("cast", {"types": {"n`": "float"}}),
    ("fill_missing", {"columns": ["n`"], "indicator": True}),
    ("standardize", {"columns": ["x"]}),
    ("one_hot", {"columns": ["城市"]}),
]


@pytest.fixture(params=["whole", "sampled"])
def base_size(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    if request.param == "sampled":
        monkeypatch.setattr(port_statistics, "READ_CELLS", 400)


@pytest.mark.usefixtures("base_size")
def test_a_chain_of_views_gives_the_local_table_and_outlives_its_input(workspace: SparkWorkspace) -> None:
    given = ours = workspace.table_in_parts(TABLE, 100, 450)
    theirs = workspace.table(TABLE)
    for name, params in CHAIN:
        view = workspace.run(f"algo_dc_{name}", params, ours, view_ports=[0])
        local = workspace.run(f"algo_local_{name}", params, theirs)
        ours, theirs = view.out(), local.out()
        assert (ours.get("view"), ours["rows"]) == (True, theirs["rows"]), name
        for column, twin in zip(view.sidecar()["columns"], local.sidecar()["columns"]):
            assert all(column[key] == twin[key] for key in ("name", "dtype", "nulls")), name
    shutil.rmtree(uris.to_path(given["uri"]))
    written = workspace.run("algo_dc_select_columns", {}, ours)
    assert "view" not in written.out()
    assert written.columns() == {name: pytest.approx(values) for name, values in local.columns().items()}
    assert view.sidecar()["preview"] == written.sidecar()["preview"]
    [file] = materialize(ours["uri"])
    assert pq.read_table(uris.to_path(file)).to_pydict() == written.columns()


@pytest.mark.usefixtures("base_size")
def test_a_bad_value_fails_the_step_that_cannot_take_it(workspace: SparkWorkspace) -> None:
    table = workspace.table({"c": [*["a"] * ROWS, "rare"]})
    params = {"columns": ["c"], "template": {"c": ["a"]}, "unknown": "error"}
    with pytest.raises(InvalidInput, match=r'column "c" has .* the template does not know.*rare'):
        workspace.run("algo_dc_label_encode", params, table, view_ports=[0])


@pytest.mark.parametrize(
    ("name", "params"),
    [
        ("filter", {"conditions": [{"column": "x", "op": "<", "value": 10}]}),
        ("cast", {"types": {"x": "string"}}),
        ("fill_missing", {"columns": ["x"], "strategy": "drop"}),
    ],
)
def test_other_steps_write_their_table(workspace: SparkWorkspace, name: str, params: dict[str, Any]) -> None:
    assert "view" not in workspace.run(f"algo_dc_{name}", params, workspace.table(TABLE), view_ports=[0]).out()


def test_a_table_is_written_where_files_cannot_be_linked(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object) -> None:
        raise PermissionError("the file belongs to another user")

    table = workspace.table(TABLE)
    monkeypatch.setattr("os.link", refuse)
    result = workspace.run("algo_dc_select_columns", {}, table, view_ports=[0])
    assert ("view" in result.out(), result.columns()) == (False, TABLE)


def test_the_cache_gives_a_view_only_where_one_is_allowed(workspace: SparkWorkspace) -> None:
    table, cache = workspace.table(TABLE), {"dag": "views", "refresh": False}
    results = [
        workspace.run("algo_dc_select_columns", {}, table, cache=cache, view_ports=ports) for ports in ([0], [0], [])
    ]
    found = [(each.raw["reuse"]["kind"], "view" in each.out()) for each in results]
    assert found == [("miss", True), ("hit", True), ("miss", False)]
    assert all(each.columns() == TABLE for each in results)


def test_a_model_whose_raw_table_is_a_view_is_deployed(workspace: SparkWorkspace) -> None:
    table = workspace.table_in_parts(TABLE, 100)
    table = workspace.run("algo_dc_filter", {"conditions": CONDITIONS[:1]}, table, view_ports=[0]).out()
    assert table["view"]
    table = workspace.run("algo_dc_fill_missing", {"columns": ["a.b"]}, table).out()
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["a.b", "x"], "y_col": "unused"}, table).out()
    for deployed in workspace.twins("model_deploy", {}, model):
        rows = deployed.json("sample.json")["rows"]
        assert [row["input"]["x"] > 40 for row in rows] == [True] * 50
