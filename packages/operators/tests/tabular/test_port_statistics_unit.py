"""The statistics of a large table: whatever is not labelled as approximate is exact."""

from __future__ import annotations

import datetime
import math
from decimal import Decimal

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from celeriac.artifacts import tables
from celeriac.artifacts.table_writer import TableWriter
from celeriac.storage import uris
from celeriac.tabular import port_statistics, row_groups, statistics
from celeriac.tabular.column_summary import _estimate_distinct
from celeriac.tabular.port_statistics import PortStatistics, estimate, sample_rows, summarise

ROWS = 20_000
RANDOM = np.random.default_rng(1)
ROW = np.arange(ROWS)
LARGEST = 1.7976931348623157e308


def repeat(values: list, kind: pa.DataType | None = None) -> pa.Array:
    return pa.array(values, kind).take(ROW % len(values))


COLUMNS = {
    "measured": pa.array(RANDOM.normal(1e9, 1, ROWS), mask=RANDOM.random(ROWS) < 0.1),
    "id": pa.array(ROW + 3544790567247868101),
    "rare label": pa.array((ROW == 12_345).astype(np.int8)),
    "wide late": pa.array(np.where(ROW < 15_000, ROW % 3, ROW)),
    "int8": repeat([-128, 127, 127, None], pa.int8()),
    "uint64": repeat([2**64 - 1, 2**64 - 2], pa.uint64()),
    "flag": repeat([True, True, False, None]),
    "constant": repeat([0.5]),
    "extreme": repeat([-LARGEST, LARGEST, LARGEST, float("inf")]),
    "infinite": repeat([float("inf")]),
    "neighbours": repeat([0.3, 0.30000000000000004]),
    "missing": pa.nulls(ROWS, pa.float64()),
    "no text": pa.nulls(ROWS, pa.string()),
    "late": pa.array(ROW / 2, mask=ROW < 15_000),
    "price": repeat([Decimal("1.25"), Decimal("-3.50"), None]),
    "long number": repeat([Decimal(10**30), Decimal(1)]),
    "periodic": repeat(["a", "a", "a", "名名"]),
    "one long": pa.array(["名" * 9 if row == 17_001 else "abcdefgh" for row in ROW]),
    "name": pa.array([f"n{row}" for row in ROW]),
    "coded": repeat(["x", "yy", None]).dictionary_encode(),
    "time": pa.array(ROW * 10**9, pa.timestamp("us", "Asia/Shanghai")),
    "day": repeat([datetime.date(2020, 1, 1), None, datetime.date(1990, 1, 1)]),
    "far": repeat([0, 2**62], pa.timestamp("us")),
    "list": repeat([[1], None]),
}
TABLE = pa.table(COLUMNS)


@pytest.fixture(autouse=True)
def low_thresholds(monkeypatch):
    monkeypatch.setattr(port_statistics, "EXACT_ROWS", 1_000)
    monkeypatch.setattr(port_statistics, "SAMPLE_ROWS", 4_096)
    monkeypatch.setattr(row_groups, "MOST_ROWS", 4_500)


def describe_both(name: str) -> tuple[dict, dict]:
    return summarise(TABLE.select([name]))[0], statistics.describe(TABLE.select([name]))[0]


@pytest.mark.parametrize("name", COLUMNS)
def test_a_figure_without_the_label_is_exact(name):
    found, exact = describe_both(name)
    approximate = found.pop("approximate", [])
    assert set(approximate) <= {"distinct", "top", "histogram"}
    assert exact.keys() - {"top"} <= found.keys() <= exact.keys()
    for key in found.keys() - set(approximate):
        if key in ("mean", "std") and exact[key] is not None:
            # Sums in another order round differently, by as much as the values themselves do.
            assert found[key] == pytest.approx(exact[key], rel=1e-9, abs=2 * math.ulp(exact["mean"])), key
        else:
            assert found[key] == exact[key], key


@pytest.mark.parametrize("name", ["measured", "id", "late", "periodic", "name", "coded", "time", "price"])
def test_estimates_are_close(name):
    found, exact = describe_both(name)
    assert found["distinct"] == pytest.approx(exact["distinct"], rel=0.1)
    if "histogram" in exact:
        assert found["histogram"]["counts"] == pytest.approx(exact["histogram"]["counts"], abs=ROWS / 50)
    if "top" in found:
        assert dict(found["top"]) == pytest.approx(dict(exact["top"]), rel=0.1)


def test_a_rare_label_is_counted_and_unique_text_has_no_frequent_values():
    assert describe_both("rare label")[0]["top"] == [[0, ROWS - 1], [1, 1]]
    assert "top" not in describe_both("name")[0]


@pytest.mark.parametrize("values", [ROW / 4, ROW * 5_000, ROW.astype(str), ROW.astype("datetime64[us]")])
def test_a_nearly_empty_column_is_exact(values):
    table = pa.table({"sparse": pa.array(values, mask=ROW % 1_500 != 7)})
    [found], [exact] = summarise(table), statistics.describe(table)
    assert found["distinct"] == 14 and "approximate" not in found
    assert [found.get(key) for key in ("top", "histogram")] == [exact.get(key) for key in ("top", "histogram")]


@pytest.mark.parametrize("rows", [0, 1_000])
def test_a_small_table_is_exact_also_in_parts(rows):
    table, summary = TABLE.slice(0, rows), PortStatistics(TABLE.schema)
    for batch in table.to_batches(300):
        summary.add(batch)
    assert summary.describe() == summarise(table) == statistics.describe(table)


@pytest.mark.parametrize("part_rows", [333, 7_000])
def test_file_and_sidecar_do_not_depend_on_the_parts(tmp_path, part_rows):
    table = TABLE.drop_columns(["coded", "list"])
    whole = tables.write_table(uris.from_path(tmp_path / "whole"), table, {})
    writer = TableWriter(uris.from_path(tmp_path / "parts"), table.schema)
    for start in range(0, ROWS, part_rows):
        writer.write(table.slice(start, part_rows))
    assert writer.close({"created_at": whole["created_at"]}) == whole
    file = pq.ParquetFile(tmp_path / "parts/table.parquet")
    assert file.read() == table
    stored = {name: file.metadata.row_group(0).column(at) for at, name in enumerate(table.column_names)}
    assert [stored[name].has_dictionary_page for name in ("measured", "id", "periodic")] == [False, False, True]


def test_long_texts_bound_the_groups_and_the_sample(monkeypatch):
    monkeypatch.setattr(row_groups, "HELD_BYTES", 50_000)
    monkeypatch.setattr(port_statistics, "SAMPLE_BYTES", 100_000)
    part = pa.table({"text": ["x" * 1_000] * 20})
    assert max(group.num_rows for group in row_groups.regroup([part] * 100)) == 60
    summary = PortStatistics(part.schema)
    for _ in range(100):
        summary.add(part)
        assert summary._measure_sample() <= 100_000
    assert summary.describe()[0]["top"][0][1] == 2_000


def test_from_a_sample_alone_every_figure_is_labelled():
    nulls = {name: column.null_count for name, column in COLUMNS.items()}
    found = {column["name"]: column for column in estimate(TABLE.take(sample_rows(ROWS)), ROWS, nulls)}
    assert {name: column["nulls"] for name, column in found.items()} == nulls
    assert set(found["measured"]["approximate"]) == {"distinct", "histogram", "min", "max", "mean", "std"}
    assert sum(found["measured"]["histogram"]["counts"]) == pytest.approx(ROWS - nulls["measured"], abs=10)
    assert dict(found["flag"]["top"]) == pytest.approx({True: ROWS / 2, False: ROWS / 4}, rel=0.1)


def test_the_describe_step_stays_exact(workspace):
    table = TABLE.select(["late"])
    given = workspace.table(table)
    assert "approximate" in tables.read_sidecar(given["uri"])["columns"][0]
    chart = workspace.run("algo_local_describe", {}, given).sidecar()["charts"][1]
    assert [count for _, count in chart["bars"]] == statistics.describe(table)[0]["histogram"]["counts"]


def test_one_rare_value_in_the_sample_adds_no_unseen_values() -> None:
    assert _estimate_distinct(np.array([20_000, 12_000, 767, 1]), 5_000_000) == 4
