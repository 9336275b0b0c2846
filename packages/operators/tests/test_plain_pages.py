"""Plain numbers are read without Arrow's decoder, and give what it would give."""

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from celeriac.artifacts.tables import TableArtifact
from celeriac.tabular import batches, plain_pages
from celeriac.tabular.plain_pages import PlainReadingFile

ROWS = 5_000
RANDOM = np.random.default_rng(0)
TABLE = pa.table(
    {
        "real": np.r_[np.inf, -0.0, RANDOM.normal(size=ROWS - 2)],
        "gaps": pa.array(RANDOM.normal(size=ROWS), mask=np.arange(ROWS) == ROWS - 1),
        "whole": RANDOM.integers(-(2**63), 2**63 - 1, ROWS),
        "short": RANDOM.normal(size=ROWS).astype(np.float32),
        "time": pa.array(np.arange(ROWS), pa.timestamp("us")),
        "text": [str(row) for row in range(ROWS)],
    }
)
PLAIN = {"use_dictionary": False, "compression": "none", "row_group_size": 3_000, "data_page_size": 4_096}


@pytest.fixture(autouse=True)
def short_chunks(monkeypatch):
    monkeypatch.setattr(plain_pages, "LEAST_ROWS", 1)
    monkeypatch.setattr(batches, "MOST_BATCH_ROWS", 700)


@pytest.mark.parametrize(
    ("options", "direct"),
    [
        ({}, ["real", "whole"]),
        ({"write_page_index": True}, ["real", "whole"]),
        ({"compression": "snappy"}, []),
        ({"use_dictionary": True}, []),
        ({"write_statistics": False}, []),
        ({"data_page_version": "2.0"}, []),
        ({"write_page_checksum": True}, []),
        ({"column_encoding": {"real": "BYTE_STREAM_SPLIT", "whole": "DELTA_BINARY_PACKED"}}, []),
    ],
)
def test_any_encoding_gives_the_batches_of_arrow(tmp_path, options, direct):
    pq.write_table(TABLE, path := tmp_path / "table.parquet", **PLAIN | options)
    with pa.OSFile(str(path)) as source:
        file = PlainReadingFile(source)
        assert list(file.read_plain(1, TABLE.column_names)) == direct
        for names in (TABLE.column_names[::-1], ["whole", "real"], ["gaps"], []):
            expected = list(batches.iterate_parquet(pq.ParquetFile(path), names))
            assert list(batches.iterate_parquet(file, names)) == expected


def test_columns_beside_a_nested_one_are_left_to_arrow(tmp_path):
    table = pa.table({"pair": [{"a": 1.0, "b": 2.0}], "real": [3.0]})
    pq.write_table(table, path := tmp_path / "table.parquet", **PLAIN)
    with pa.OSFile(str(path)) as source:
        assert PlainReadingFile(source).read_plain(0, ["real"]) == {}


def test_a_damaged_page_header_gives_the_right_values_or_none(tmp_path):
    pq.write_table(TABLE.select(["real"]), path := tmp_path / "table.parquet", **PLAIN)
    sound = path.read_bytes()
    for at in range(4, 80):
        path.write_bytes(sound[:at] + bytes([sound[at] ^ 0x12]) + sound[at + 1 :])
        with pa.OSFile(str(path)) as source:
            found = PlainReadingFile(source).read_plain(0, ["real"])
        assert not found or found["real"][10:] == TABLE["real"].chunk(0)[10:3_000]


def test_the_varied_numbers_of_an_artifact_are_plain(workspace):
    artifact = TableArtifact(workspace.table(TABLE)["uri"])
    with artifact.open_part(artifact.parts[0]) as file:
        assert {"real", "whole"} <= file.read_plain(0, TABLE.column_names).keys()
