"""algo_local_collect, on lists as the scheduler writes them."""

import json
from decimal import Decimal

import pyarrow as pa
import pytest

from celeriac.algorithms import algo_local_collect
from celeriac.errors import InvalidInput, InvalidParams
from celeriac.storage import storage, uris


@pytest.fixture
def collect(workspace):
    def collect(*items, ports=(0,)):
        listed = [{"index": 2 * n, "item": n, "outputs": {}, "values": {}, **item} for n, item in enumerate(items)]
        uri = uris.join(workspace.uri, "runs", "run-1", "list.json")
        storage.write_bytes(uri, json.dumps({"ports": ports, "items": listed}).encode())
        return workspace.run("algo_local_collect", {"list_uri": uri})

    return collect


@pytest.fixture
def item(workspace):
    return lambda columns, **facts: {"outputs": {"0": workspace.table(columns, **facts)}}


def test_tables_are_appended_in_order_with_their_types_promoted(collect, item):
    result = collect(
        item({"other": pa.array([], pa.int8())}),
        item({"x": [1], "late": [None]}, score_column="x", positive=1),
        item({"late": [True], "x": [0.5]}, score_column="x", positive=0),
    )
    assert result.columns() == {"x": [1.0, 0.5], "late": [None, True]}
    assert (result.sidecar()["score_column"], "positive" in result.sidecar()) == ("x", False)


@pytest.mark.parametrize(
    ("columns", "message"),
    [
        ({"x": ["a"]}, 'column "x" is string in item 2, but double in item 0'),
        ({"y": [1]}, 'item 2 has no column "x", but item 0 has'),
        ({"x": [1], "y": [1]}, 'item 0 has no column "y", but item 2 has'),
        ({"x": [2**60 + 1]}, 'column "x" is int64 in item 2, and does not fit'),
    ],
)
def test_a_mismatch_names_the_item_and_the_column(collect, item, columns, message):
    with pytest.raises(InvalidInput, match=message):
        collect(item({"x": [0.5]}), item(columns))


@pytest.mark.parametrize(
    "cells",
    [
        [pa.array([1], pa.int32()), [Decimal("2.5")], [Decimal("100000.125")]],
        [pa.array([2**64 - 1], pa.uint64()), [Decimal("0.5")], pa.array([-128], pa.int8())],
        [[1], [Decimal("1e-30")], pa.array([Decimal(5)], pa.decimal128(38, 0))],
        [[1], [Decimal("1.1")], pa.array([0.5], pa.float32())],
    ],
)
def test_numbers_of_any_width_are_appended(collect, item, cells):
    found = collect(*(item({"x": each}) for each in cells)).columns()["x"]
    assert [Decimal(str(each)) for each in found] == [pa.array(each)[0].as_py() for each in cells]


def test_each_listed_port_is_written_in_parts(collect, workspace, monkeypatch):
    monkeypatch.setattr(algo_local_collect, "PART_BATCHES", 2)
    monkeypatch.setattr("celeriac.data.table_parts.HELD_BYTES", 1)
    monkeypatch.delattr("celeriac.context.outputs.OutputContext.write_table")
    items = [{"outputs": {"1": workspace.table({"x": [n]}), "2": workspace.table({"y": ["a"]})}} for n in range(4)]
    result = collect(*items, ports=[1, 2])
    assert (result.columns(1), result.out(2)["rows"]) == ({"x": [0, 1, 2, 3]}, 4)


def test_items_without_tables_give_a_row_each(collect):
    result = collect(
        {"item": {"id": 1, "tags": ["a"]}, "values": {"auc": 1, "id": "r", "list": [1]}},
        {"item": {"id": 2}, "values": {"auc": 0.5}},
    )
    assert result.columns() == {"id": [1, 2], "tags": ['["a"]', None], "auc": [1.0, 0.5], "id_value": ["r", None]}
    assert collect({"item": "a"}).columns() == {"item": ["a"]}


def test_a_long_integer_makes_its_column_text(collect):
    result = collect({"item": 7, "values": {"n": 1}}, {"item": "9007199254740993", "values": {"n": 2}})
    assert result.columns() == {"item": ["7", "9007199254740993"], "n": [1, 2]}


def test_nothing_to_append_gives_an_empty_table(collect, item):
    assert collect().columns() == {"item": []}
    assert collect(*[item({"x": pa.array([], pa.int8())})] * 2).columns() == {"x": []}


def test_the_list_must_belong_to_a_run(workspace):
    for path in ("datasets/list.json", "runs/%2e%2e/list.json"):
        with pytest.raises(InvalidParams, match="file of a run"):
            workspace.run("algo_local_collect", {"list_uri": f"{workspace.uri}/{path}"})
