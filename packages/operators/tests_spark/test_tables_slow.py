"""Table artifacts that Spark reads and writes."""

from __future__ import annotations

import datetime
from decimal import Decimal
from pathlib import Path

import numpy as np
import pyarrow as pa
import pytest

from celeriac.runtime.compat import zip
from celeriac.spark import data_hash, port_statistics, statistics
from celeriac.storage import uris
from spark_workspace import SparkWorkspace
from workspace import Reference


def every_kind(rows: int) -> pa.Table:
    random = np.random.default_rng(1)
    days = [datetime.datetime(2020, 1, 1, 3) + datetime.timedelta(days=i % 70) for i in range(rows)]
    return pa.table(
        {
            "a.b": pa.array(random.normal(size=rows), mask=random.random(rows) < 0.1),
            "A.B": [i % 21 / 10 if i else float("inf") for i in range(rows)],
            "it's `${x}`": random.integers(-3, 4, rows).astype("int8"),
            "城市": pa.array(random.choice(["北京", "上海", "", "x" * 300], rows)),
            "id": [2**53 + i % 40 * (10**13 + 1) for i in range(rows)],
            "number": [i % 3 == 0 for i in range(rows)],
            "moment": days,
            "zoned": pa.array(days, pa.timestamp("us", "UTC")),
            "day": [day.date() for day in days],
            "price": [Decimal(i % 7) / 4 for i in range(rows)],
            "bytes": [b"ab"] * rows,
            "nothing": pa.nulls(rows, pa.float64()),
            "*": [1] * rows,
        }
    )


def test_a_table_and_its_sidecar_are_those_of_the_local_twin(tmp_path: Path, spark_remote: str | None) -> None:
    workspace = SparkWorkspace(tmp_path / "数据 [1] {a,b} 100%41", spark_remote)
    ours, local = workspace.twins(
        "select_columns",
        {"order": ["id"], "rename": {"day": "moment", "moment": "day"}},
        workspace.table_in_parts(every_kind(200), 10, 10, 40),
    )
    assert ours.table().equals(local.table())
    found, expected = ours.sidecar(), local.sidecar()
    assert found.keys() == expected.keys()
    assert len(found["files"]) == 3
    assert {path.name for path in uris.to_path(ours.out()["uri"]).iterdir()} == {*found["files"], "sidecar.json"}
    for key in ("rows", "preview"):
        assert found[key] == expected[key]
    for column, twin in zip(found["columns"], expected["columns"], strict=True):
        assert column == twin | {key: pytest.approx(twin[key]) for key in ("mean", "std") if key in twin}


def test_types_that_spark_lacks_keep_their_values(workspace: SparkWorkspace) -> None:
    table = pa.table(
        {
            "nanoseconds": pa.array([datetime.datetime(2020, 1, 2, 3, 4, 5, 6)], pa.timestamp("ns")),
            "seconds": pa.array([datetime.datetime(1500, 1, 2)], pa.timestamp("s")),
            "byte": pa.array([255], pa.uint8()),
            "word": pa.array([2**32 - 1], pa.uint32()),
            "long": pa.array([2**64 - 1], pa.uint64()),
            "category": pa.array(["a"]).dictionary_encode(),
            "large": pa.array(["a"], pa.large_string()),
        }
    )
    assert workspace.run("algo_dc_select_columns", {}, workspace.table(table)).columns() == table.to_pydict()


def test_describe_agrees_with_pandas_and_estimates_many_distinct_values(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(statistics, "COUNTED_UP_TO", 20)
    table = pa.table(
        {"x": [*(float(i * i) for i in range(101)), None], "t": ["a", "b", "b"] * 34, "id": list(map(str, range(102)))}
    )
    result = workspace.run("algo_dc_describe", {}, workspace.table(table))
    summary = result.chart("summary")
    x, t, ids = (dict(zip(summary["columns"], row, strict=True)) for row in summary["rows"])
    expected = table.to_pandas()["x"].describe().to_dict()
    assert {key: x[key] for key in expected} == pytest.approx(expected)
    assert (t["distinct"], ids["distinct"]) == (2, pytest.approx(102, rel=0.15))
    assert [chart["name"] for chart in result.sidecar()["charts"]] == ["summary", "column:x", "column:t"]
    assert result.chart("column:t")["bars"] == [["b", 68], ["a", 34]]
    assert result.metrics == {"rows": 102, "columns": 3, "missing": 1}


def test_the_data_hash_follows_the_rows_and_not_the_parts(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hash_of(table: Reference) -> str:
        return workspace.run("algo_dc_select_columns", {}, table).sidecar()["data_hash"]

    rows = {"a": [*range(59), None], "b": list(range(60))}
    whole = hash_of(workspace.table(rows))
    assert hash_of(workspace.table_in_parts(rows, 1, 3, 6, 10)) == whole
    assert hash_of(workspace.table({"a": rows["b"], "b": rows["a"]})) != whole
    monkeypatch.setattr(data_hash.DataHash, "_await_sums", lambda _: {})
    assert hash_of(workspace.table(rows)) == whole


def test_a_large_table_has_exact_nulls_and_ranges_and_names_its_estimates(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(port_statistics, "READ_CELLS", 2000)
    table = every_kind(2000).append_column("long", pa.array([None, "y" * 5000] * 1000))
    ours, local = workspace.twins("select_columns", {}, workspace.table_in_parts(table, 700))
    for column, twin in zip(ours.sidecar()["columns"], local.sidecar()["columns"]):
        exact = {
            key: value for key, value in column.items() if key not in [*column.get("approximate", []), "approximate"]
        }
        assert exact == {key: twin[key] for key in exact}
        assert ("min" in exact) == ("min" in twin and column["name"] != "A.B"), column["name"]
    assert "mean" in ours.sidecar()["columns"][0]["approximate"]


def test_the_bounds_of_decimals_are_not_rounded(workspace: SparkWorkspace) -> None:
    ids = [Decimal(2**53 + 1), Decimal(-(2**53) - 3)]
    columns = {"id": pa.array(ids, pa.decimal128(18, 0)), "sum": pa.array(ids, pa.decimal128(30, 2))}
    table = workspace.table(pa.table(columns))
    expected = [("-9007199254740995", "9007199254740993"), ("-9007199254740995.00", "9007199254740993.00")]
    written = workspace.run("algo_dc_select_columns", {}, table).sidecar()["columns"]
    assert [(column["min"], column["max"]) for column in written] == expected
    summary = workspace.run("algo_dc_describe", {}, table).chart("summary")
    described = [dict(zip(summary["columns"], row)) for row in summary["rows"]]
    assert [(column["min"], column["max"]) for column in described] == expected


def test_many_parts_are_read_in_order_and_numbered(workspace: SparkWorkspace) -> None:
    rows = {"place": list(range(500)), "_metadata": [i % 50 * 0.5 for i in range(500)]}
    table = workspace.table_in_parts(rows, *(i * i for i in range(1, 22)))
    ours, local = workspace.twins("split_data", {"ext1": 0.7, "seed": 3}, table)
    assert (ours.columns(0), ours.columns(1)) == (local.columns(0), local.columns(1))
    ours, local = workspace.twins("label_encode", {"columns": ["_metadata"]}, table)
    assert ours.columns() == local.columns()
