"""The rows that a deployment draws of a table."""

from pathlib import Path

import numpy as np
import pytest

from celeriac.artifacts.tables import TableArtifact
from celeriac.drift import spaced_rows
from celeriac.drift.spaced_rows import SpacedRows
from celeriac.runtime import processors
from celeriac.storage import uris
from celeriac.tabular import batches


@pytest.fixture
def source(workspace, monkeypatch):
    monkeypatch.setattr(batches, "MOST_BATCH_ROWS", 16)
    monkeypatch.setattr(spaced_rows, "ROWS", 11)
    return TableArtifact(workspace.table({"n": list(range(101)), "odd": [n % 2 or None for n in range(101)]})["uri"])


@pytest.mark.parametrize(
    ("required", "most", "expected"),
    [(["n"], 3, [0, 50, 100]), (["n", "odd"], 3, [1, 49, 99]), (["odd"], 500, list(range(1, 101, 2)))],
)
def test_rows_are_evenly_spaced_among_those_with_the_required_values(source, required, most, expected):
    assert SpacedRows()(source, ["odd", "n"], required, most).column("n").to_pylist() == expected


def test_the_large_draw_after_a_small_one_reads_nothing(source):
    draw = SpacedRows()
    draw(source, ["n", "odd"], ["odd"], 4)
    Path(uris.to_path(source.parts[0])).unlink()
    assert draw(source, ["n", "odd"], [], 11).column("n").to_pylist() == np.arange(0, 101, 10).tolist()


@pytest.mark.parametrize("cores", [1, 2])
@pytest.mark.parametrize("most", [0, 7, 500])
def test_a_view_gives_the_rows_of_its_table(workspace, source, monkeypatch, most, cores):
    monkeypatch.setattr(processors, "_share", cores)
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    table = workspace.table({"n": list(range(101)), "text": [None, *"abcd" * 25]})
    for name, params in [("split_data", {}), ("fill_missing", {}), ("split_data", {}), ("label_encode", {})]:
        table = workspace.run(f"algo_local_{name}", params, table, view_ports=[0]).out()
    view = TableArtifact(table["uri"])
    assert view.is_view
    chosen = np.linspace(0, view.rows - 1, min(most, view.rows)).astype(int)
    assert SpacedRows()(view, ["text", "n"], [], most) == view.read(["text", "n"]).take(chosen)


def test_views_of_one_base_share_a_pass_if_it_took_their_rows_and_columns(workspace, source, monkeypatch):
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    table = workspace.table({"n": list(range(101)), "gaps": [None, *range(100)], "text": [None, *"abcd" * 25]})
    split = workspace.run("algo_local_split_data", {"ext1": 0.5}, table, view_ports=[0, 1])
    scaled = workspace.run("algo_local_standardize", {"columns": ["n"]}, split.out(), view_ports=[0])
    raw, other, training = (TableArtifact(each["uri"]) for each in (split.out(), split.out(1), scaled.out()))
    passes, take, draw = [], spaced_rows._take, SpacedRows()
    monkeypatch.setattr(spaced_rows, "_take", lambda *given: passes.append(1) or take(*given))
    draw(raw, ["n", "gaps"], ["gaps"], 4)
    for view, names, count in [(training, ["gaps", "n"], 1), (other, ["n"], 2), (training, ["text"], 3)]:
        assert view.is_view
        assert draw(view, names, [], 11) == view.read(names).take(np.linspace(0, view.rows - 1, 11).astype(int))
        assert len(passes) == count
