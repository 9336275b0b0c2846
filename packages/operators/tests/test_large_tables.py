"""What operators do to spare memory, shown on small tables."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from celeriac.artifacts import partial_reads, tables
from celeriac.errors import InvalidInput
from celeriac.learning import training
from celeriac.storage import uris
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
