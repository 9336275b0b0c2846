"""What describes a table never ends the run that made it, whatever a column holds."""

from __future__ import annotations

import datetime
import decimal
import json
import math

import numpy as np
import pyarrow as pa
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from celeriac.artifacts import table_writer
from celeriac.artifacts.reports import thin
from celeriac.evaluation import regression_metrics
from celeriac.storage import storage, uris
from celeriac.tabular import statistics
from celeriac.tabular.column_summary import ColumnSummary
from celeriac.tabular.columns import normalised
from celeriac.tabular.distribution import histogram, moments

LARGEST = 1.7976931348623157e308
any_float = st.floats(allow_nan=False, allow_infinity=False, allow_subnormal=True)
# Neighbours: numbers that differ in their last bits only.
close = st.builds(
    lambda start, steps: [float(np.nextafter(start, 0)) if next_one else start for next_one in steps],
    any_float,
    st.lists(st.booleans(), min_size=1, max_size=30),
)


def described(column: pa.Array) -> dict:
    """The description of one column, as a reader of the sidecar gets it."""
    table = normalised(pa.table({"a": column}))
    sidecar = {"columns": statistics.describe(table), "preview": statistics.preview(table)}
    return json.loads(statistics.fit(sidecar))["columns"][0]


def test_the_range_of_long_ids_keeps_its_digits():
    ids = pa.array([3544790567247868102, 7, None, 3544790567247868101])
    assert [described(ids)[end] for end in ("min", "max")] == [7, "3544790567247868102"]
    in_parts = ColumnSummary(pa.field("a", pa.int64()))
    for part in (ids[:2], ids[2:3], ids[3:]):
        in_parts.add(pa.chunked_array([part]), pa.array([0]))
    assert [in_parts.describe()[end] for end in ("min", "max")] == [7, "3544790567247868102"]


def test_numbers_a_rounding_error_apart_are_counted():
    found = described(pa.array([0.3, 0.30000000000000004, 0.30000000000000004]))
    assert found["histogram"]["counts"] == [1, *[0] * 18, 2]
    assert found["distinct"] == 2


def test_card_numbers_are_described():
    found = described(pa.array([9007199254740993, 9007199254740995]))
    assert sum(found["histogram"]["counts"]) == 2


def test_numbers_as_large_as_they_get_have_a_mean_and_a_histogram():
    found = described(pa.array([-LARGEST, LARGEST, LARGEST]))
    assert found["mean"] == pytest.approx(LARGEST / 3)
    assert found["histogram"]["counts"] == [1, *[0] * 18, 2]
    assert described(pa.array([1e308, 1e308]))["mean"] == 1e308


def test_ordinary_numbers_are_counted_as_numpy_counts_them():
    values = np.random.default_rng(1).normal(size=1000)
    counts, edges = histogram(values, 20)
    expected_counts, expected_edges = np.histogram(values, bins=20)
    assert counts.tolist() == expected_counts.tolist()
    assert edges.tolist() == expected_edges.tolist()
    assert moments(values) == (values.mean(), values.std(ddof=1))


@settings(deadline=None)
@given(st.one_of(st.lists(any_float, min_size=1, max_size=30), close), st.integers(1, 40))
def test_every_number_is_counted_once(numbers, bins):
    values = np.array(numbers)
    counts, edges = histogram(values, bins)
    assert (counts.sum(), len(counts), len(edges)) == (len(values), bins, bins + 1)
    mean, deviation = moments(values)
    scale = float(np.abs(values).max()) or 1.0  # the mean of the largest numbers may be off by their last bits
    assert values.min() / scale - 1e-9 <= mean / scale <= values.max() / scale + 1e-9
    assert deviation is None or deviation >= 0


ODD = {
    "nothing but missing": pa.array([None, None], pa.float64()),
    "no rows": pa.array([], pa.float64()),
    "infinite": pa.array([math.inf, -math.inf, math.nan, 1.0]),
    "subnormal": pa.array([5e-324, 1e-323, 0.0]),
    "half precision": pa.array(np.array([65504, -65504], np.float16)),
    "unsigned": pa.array([2**64 - 1, 2**64 - 3], pa.uint64()),
    "booleans": pa.array([True, False, None]),
    "decimals": pa.array([decimal.Decimal("1" * 38), decimal.Decimal(-1)], pa.decimal128(38)),
    "wide decimals": pa.array([decimal.Decimal("9" * 76), decimal.Decimal(-1)], pa.decimal256(76)),
    "years that Python does not have": pa.array([2**62, -(2**62), None], pa.timestamp("us")),
    "nanoseconds": pa.array([1, 2**62 + 1], pa.timestamp("ns")),
    "seconds in a zone": pa.array([1, 2**40], pa.timestamp("s", "Europe/Berlin")),
    "a zone that nobody knows": pa.array([1, 2], pa.timestamp("us", "Mars/Olympus")),
    "days": pa.array([datetime.date(1, 1, 1), datetime.date(9999, 12, 31)]),
    "days that Python does not have": pa.array([2**31 - 1, -(2**31)], pa.date32()),
    "times of day": pa.array([datetime.time(23, 59)]),
    "durations": pa.array([2**62, 1], pa.duration("ns")),
    "calendar spans": pa.array([(1, 2, 3)], pa.month_day_nano_interval()),
    "bytes": pa.array([b"\xff\x00", None]),
    "fixed bytes": pa.array([b"abcd"], pa.binary(4)),
    "text": pa.array(["\u202e\x00\ufeff", "", "x" * 100_000]),
    "large text": pa.array(["a"], pa.large_string()),
    "text in a view": pa.array(["a", "a"], pa.string_view()),
    "categories": pa.array(["a", None, "b"]).dictionary_encode(),
    "categories of numbers": pa.array([1.5, 2.5]).dictionary_encode(),
    "null": pa.nulls(3),
}


@pytest.mark.parametrize("column", ODD.values(), ids=ODD.keys())
def test_an_odd_column_is_described(column, tmp_path):
    found = described(column)
    assert found["name"] == "a"
    assert "nulls" in found


@settings(deadline=None)
@given(st.lists(st.lists(st.floats(), min_size=1, max_size=5), min_size=1, max_size=4))
def test_a_table_in_parts_is_described(tmp_path_factory, parts):
    place = uris.from_path(tmp_path_factory.mktemp("parts"))
    writer = table_writer.TableWriter(place, pa.schema([("a", pa.float64())]))
    for part in parts:
        writer.write(pa.table({"a": pa.array(part, pa.float64())}))
    writer.close({})
    column = json.loads(storage.read_bytes(uris.join(place, "sidecar.json")))["columns"][0]
    finite = [value for part in parts for value in part if math.isfinite(value)]
    assert column["min"] == (min(finite) if finite else None)


@settings(deadline=None)
@given(st.lists(st.tuples(any_float, any_float), min_size=1, max_size=20))
def test_residuals_are_charted(pairs):
    truth, predicted = np.array(pairs).T / 4  # a difference of the largest numbers is none
    charts = regression_metrics.charts(truth, predicted, 10)
    assert sum(bar[1] for bar in charts[0]["bars"]) == len(pairs)


def test_rounding_keeps_the_points_of_a_curve_finite():
    assert thin([1 / 3, 1e305], [-1e305, 2 / 3]) == [[0.333333, -1e305], [1e305, 0.666667]]


@pytest.mark.parametrize("row", [0, 9_999, 10_000, 19_999])
def test_a_nan_anywhere_in_a_long_column_becomes_null(row):
    values = np.arange(20_005.0)
    values[5 + row] = np.nan
    whole = pa.array(values)
    column = normalised(pa.table({"a": pa.chunked_array([whole[5:10_005], whole[10_005:]])})).column("a")
    assert np.flatnonzero(column.is_null()).tolist() == [row]
