"""Work on a table in parts gives the bits that work on the whole table gives, on any number of cores."""

import os
import threading

import numpy as np
import pyarrow as pa
import pyarrow.csv as pacsv
import pytest

from celeriac.errors import OperatorError
from celeriac.preparing import column_reader
from celeriac.runtime import processors
from celeriac.runtime.parallel import map_ahead
from celeriac.tabular import batches, streamed_numbers
from celeriac.tabular.csv_blocks import parse_blocks
from celeriac.tabular.streamed_numbers import StreamedNumbers


@pytest.fixture(autouse=True, params=[1, 3])
def cores(request, monkeypatch, tmp_path):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(4)), raising=False)
    monkeypatch.setattr(processors, "CGROUP", tmp_path)
    with processors.share_cores(reserved=request.param, taken=0):
        yield


@pytest.mark.parametrize("count", [2, 7, 1_000, 32_769, 200_003, 300_000])
@pytest.mark.parametrize("margin", [6, 0], ids=["bracketed", "missed"])
def test_streamed_numbers_equal_numpy(monkeypatch, count, margin):
    monkeypatch.setattr(streamed_numbers, "MARGIN", margin)
    random = np.random.default_rng(count)
    for values in (random.lognormal(0, 4, count), random.integers(0, 3, count) / 10, np.arange(count) % 2 * 0.7):
        parts = np.split(values, np.sort(random.integers(0, count, 5)))
        for expected in (count, count // 2, count + 9):
            streamed = StreamedNumbers(parts.copy, expected)
            mean = streamed.mean()
            assert (mean, streamed.deviation(mean, 1)) == (values.mean(), values.std(ddof=1))
            assert StreamedNumbers(parts.copy, expected).median() == np.median(values)


def make_table() -> pa.Table:
    random = np.random.default_rng(0)

    def draw(values, kind=None):
        return pa.array([values[at] for at in random.integers(0, len(values), 90)], kind)

    return pa.table(
        {
            "x": draw([*random.normal(size=40).tolist(), None, -99.0]),
            "whole": draw([1, 2, 5, -99, None]),
            "flag": draw([True, False, None]),
            "city": draw(["Bern", "Graz", "Lyon", " ", " ", " ", None]),
            "coded": draw(["b", "a", "c"]).dictionary_encode(),
            "day": draw([3, 1, 2, None], pa.date32()),
            "void": draw([None], pa.float64()),
            "huge": draw([1.0, np.inf, -np.inf]),
        }
    )


STRATEGIES = ["auto", "mean", "median", "mode", "min", "max", "ffill"]
FITS = [
    *(("fill_missing", {"strategy": each, "tokens": [-99]}) for each in STRATEGIES),
    *(("label_encode", {"order": each}) for each in ("appearance", "frequency")),
    ("one_hot", {"keep_frequent": True, "max_values": 2}),
    ("standardize", {}),
]


@pytest.mark.parametrize(("name", "params"), FITS)
@pytest.mark.filterwarnings("ignore:invalid value encountered in reduce:RuntimeWarning")  # The mean of "huge".
def test_a_streamed_fit_equals_one_in_memory(workspace, monkeypatch, name, params):
    table = make_table()
    source = workspace.table(table)

    def fit(column):
        try:
            result = workspace.run(f"algo_local_{name}", params | {"columns": [column]}, source)
        except OperatorError as problem:
            return str(problem)
        return repr(result.json("transform.json", 1)["state"])

    whole = list(map(fit, table.column_names))
    assert any("'columns'" in each for each in whole)
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    monkeypatch.setattr(batches, "MOST_BATCH_ROWS", 40)
    monkeypatch.setattr(batches, "CODE_BYTES", 100)
    monkeypatch.setattr(column_reader, "HELD_BYTES", 1_000)  # Held on one core, and read again on three.
    monkeypatch.delattr(column_reader.ColumnReader, "column")
    assert list(map(fit, table.column_names)) == whole


@pytest.mark.parametrize("stratify", [None, "whole", "city", "x", "coded"])
def test_a_split_draws_as_a_permutation_of_each_stratum(workspace, monkeypatch, stratify):
    monkeypatch.setattr(batches, "MOST_BATCH_ROWS", 7)
    table = make_table().append_column("row", pa.array(range(90)))
    values = table[stratify].to_pylist() if stratify else [0] * 90
    random, expected = np.random.default_rng(5), []
    for value in dict.fromkeys(values):
        members = random.permutation([row for row in range(90) if values[row] == value])
        expected += members[: round(0.6 * len(members))].tolist()
    params = {"ext1": 0.6, "seed": 5, "stratify": stratify}
    assert workspace.run("algo_local_split_data", params, workspace.table(table)).columns()["row"] == sorted(expected)


@pytest.mark.parametrize(
    "odd",
    ['a,"two\n1,lines"\n', '"two\nlines",b\n', 'a"b,"c\n"\r\n', "\ufeffa,b\n", "\n\n\n", '"",\n', "a,b\rc,d\r"],
)
def test_blocks_give_the_rows_of_the_file_wherever_they_are_cut(odd):
    content = ("k,v\n" + "key,value\n" * 3 + odd + "key,value\n" * 3 + odd + "key,last").encode()

    def settings(has_header, block_bytes=1_000):
        read = {"column_names": ["k", "v"], "skip_rows_after_names": int(has_header), "block_size": block_bytes}
        return {
            "read_options": pacsv.ReadOptions(use_threads=False, **read),
            "parse_options": pacsv.ParseOptions(newlines_in_values=True),
            "convert_options": pacsv.ConvertOptions(column_types={"k": pa.string(), "v": pa.string()}),
        }

    whole = pacsv.read_csv(pa.BufferReader(content), **settings(True))
    for size in range(5, len(content) + 2):
        assert pa.concat_tables(parse_blocks(pa.BufferReader(content), settings, size)) == whole, size


def test_mapping_ahead_keeps_the_order_of_results_and_errors():
    seen, threads = [], threading.active_count()
    with pytest.raises(ValueError, match="'x'"):
        seen.extend(map_ahead(int, "0123456789xy"))
    assert (seen, threading.active_count()) == (list(range(10)), threads)
