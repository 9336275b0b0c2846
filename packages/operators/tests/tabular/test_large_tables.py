"""What operators do to spare memory and time, shown on small tables."""

from __future__ import annotations

from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from celeriac.artifacts import partial_reads, tables
from celeriac.dataframes import arrow_streams, frame_codec, frames
from celeriac.dataframes.containers import build_container, pack_container
from celeriac.errors import InvalidInput
from celeriac.learning import training
from celeriac.runtime.processors import share_cores
from celeriac.storage import uris
from celeriac.tabular import long_columns
from python_operators.test_frames import ALWAYS_KEPT, DTYPES, IMPORTS, NESTED, OBJECTS, frame_of
from workspace import Workspace

TABLE = pa.table({"note": list("abcdefghij"), "x": range(10), "y": [0, 1] * 5})


def test_batches_do_not_depend_on_the_files(workspace: Workspace) -> None:
    source = tables.TableArtifact(workspace.table(TABLE)["uri"])
    parts = {"a.parquet": TABLE[:3], "b.parquet": TABLE[:0], "c.parquet": TABLE[3:]}
    for name, part in parts.items():
        pq.write_table(part, uris.to_path(source.uri) / name)
    source.sidecar["files"] = list(parts)
    wanted = TABLE.select(["y", "x"])
    assert list(partial_reads.row_batches(source, ["y", "x"], 4)) == [wanted[:4], wanted[4:8], wanted[8:]]


def test_unused_columns_are_not_read(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    table = workspace.table(TABLE)
    model = workspace.run("algo_local_kmeans", {"x_cols": ["x"], "n_clusters": 2}, table).out()
    read, seen = pq.ParquetFile.read, set()

    def noting(*arguments: Any, **options: Any) -> pa.Table:
        found = read(*arguments, **options)
        seen.update(found.column_names)
        return found

    monkeypatch.setattr(pq.ParquetFile, "read", noting)
    workspace.run("algo_local_model_predict", {"keep_cols": ["y"]}, table, model)
    assert seen == {"y"}
    workspace.run("algo_local_cluster_eval", {"label_col": "y"}, table, model)
    assert seen == {"x", "y"}


@pytest.mark.parametrize(
    ("solver", "limit", "advised"), [("liblinear", 1000, True), ("liblinear", 2000, False), ("lbfgs", 1000, False)]
)
def test_a_large_liblinear_fit_advises_lbfgs(
    workspace: Workspace,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    solver: str,
    limit: int,
    advised: bool,
) -> None:
    monkeypatch.setattr(training, "LIBLINEAR_ADVICE_BYTES", limit)
    workspace.run("algo_local_model_2c_l", {"x_cols": ["x"], "y_col": "y", "solver": solver}, workspace.table(TABLE))
    assert ("solver lbfgs makes no copy" in capsys.readouterr().out) == advised


def test_a_missing_value_is_named_by_its_row_in_the_table(workspace: Workspace) -> None:
    model = workspace.run("algo_local_kmeans", {"x_cols": ["x"], "n_clusters": 2}, workspace.table(TABLE)).out()
    gaps = workspace.table({"x": [*range(6), None, 7, 8, None]})
    with pytest.raises(InvalidInput, match=r"has 2 .* the first in row 6"):
        workspace.run("algo_local_model_predict", {"batch_rows": 4}, gaps, model)


@pytest.mark.parametrize("cores", [1, 2])
def test_long_columns_are_those_that_arrow_reads(workspace, monkeypatch, cores):
    rows = np.arange(3_000)
    kinds = [pa.int8(), pa.uint64(), pa.float32(), pa.timestamp("us", "Asia/Tokyo"), pa.bool_(), pa.string()]
    columns = {str(kind): pa.array(rows // 100, mask=rows % 7 == 3).cast(kind) for kind in kinds}
    columns |= {"a": rows - 2**62, "a.b": rows / 3, "late gap": pa.array(rows, mask=rows == 2_999)}
    columns |= {"no text": pa.nulls(3_000, pa.string()), "late variety": [f"é{max(row, 1_500)}" for row in rows]}
    columns |= {"lists": [[row] for row in rows], "codes": columns["string"].dictionary_encode()}
    uri = workspace.table(TABLE)["uri"]
    path = uris.to_path(uri) / tables.TABLE_FILE
    pq.write_table(pa.table(columns), path, row_group_size=1_001)
    monkeypatch.setattr(tables, "LARGE_ROWS", 0)
    monkeypatch.setattr(tables, "ROWS_PER_COLUMN", 0)
    monkeypatch.setattr(long_columns, "MOST_BATCH_ROWS", 333)
    monkeypatch.setattr(long_columns, "MOST_TEXT_BYTES", 3_000)
    expected = pq.ParquetFile(path).read()
    with share_cores(reserved=cores, taken=0):
        for names in (["string", "a", "string"], None):
            found = tables.TableArtifact(uri).read(names)
            found.validate(full=True)
            assert found.equals(expected if names is None else expected.select(names))
    assert [len(chunk) for chunk in found["string"].chunks] == [1_500, 1_500]


def test_a_long_frame_arrives_unchanged_and_writable(monkeypatch):
    monkeypatch.setattr(frames, "LARGE_ROWS", 0)
    names = {}
    exec(IMPORTS, names)
    for column in ALWAYS_KEPT + NESTED + DTYPES + OBJECTS:
        sent = eval(frame_of(["[1, 2, 3]", column, "[0.5, 1.5, 2.5]", "[4, 5, 6]"]), names)
        received = build_container(*pack_container(sent, "out", [], is_pandas=True), "pandas")
        pd.testing.assert_frame_equal(received, sent, check_exact=True)
        for place, dtype in enumerate(received.dtypes):
            if dtype.kind != "O" and not isinstance(dtype, pd.SparseDtype):
                received.iloc[0, place] = received.iloc[1, place]


@pytest.mark.parametrize("notes", [{}, {"b": {"parse": "float"}}])
def test_a_long_frame_of_floats_gives_its_matrix_without_a_copy(monkeypatch, notes):
    monkeypatch.setattr(frames, "LARGE_ROWS", 0)
    table = pa.table({"a": [0.5, 1.5], "b": [1, None]})
    frame = build_container(table, {"is_pandas": True, "columns": notes}, "pandas")
    assert np.shares_memory(frame.to_numpy(), frame.to_numpy())


def test_a_long_index_is_the_same_with_and_without_its_mask():
    kept = np.flatnonzero(np.random.default_rng(0).random(30_000) < 0.7)
    masked = [kept, kept, kept + 1, kept[:-1]]
    others = [kept[::-1], kept - 5, kept // 2, kept << 40, np.r_[kept, -(2**63), 7]]
    for place, rows in enumerate(masked + others):
        index = pd.Index(rows, name=place)
        pd.testing.assert_index_equal(frame_codec.decode(frame_codec.encode(index)), index, exact=True)
        as_released = pa.ipc.open_stream(arrow_streams.write_stream(pa.chunked_array([rows]))).read_all()
        assert np.array_equal(as_released.column(0), rows)
        assert bool(as_released.schema.metadata) == (place < len(masked))
