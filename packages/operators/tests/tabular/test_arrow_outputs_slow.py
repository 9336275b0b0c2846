"""The long forms of `test_arrow_outputs.py`."""

import pytest

from arrow_tables import check_kills, check_round_trip
from celeriac.artifacts import arrow_file, compaction, table_file
from celeriac.tabular import row_groups


@pytest.fixture(autouse=True)
def small_is_large(monkeypatch):
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    monkeypatch.setattr(compaction, "KEEP_ARROW_S", 0)
    monkeypatch.setattr(arrow_file, "AMPLE_FREE_BYTES", 0)
    monkeypatch.setattr(row_groups, "MOST_ROWS", 16)


def test_many_random_tables_come_back_equal(workspace, monkeypatch):
    for seed in range(200):
        monkeypatch.setattr(table_file, "MOST_JOINED_BYTES", 0 if seed % 3 else 1 << 20)
        check_round_trip(workspace, seed)


@pytest.mark.parametrize("phase", ["write", "compaction"])
def test_a_kill_before_each_line_loses_nothing(tmp_path, phase):
    assert check_kills(tmp_path, phase, every=1) > 60
