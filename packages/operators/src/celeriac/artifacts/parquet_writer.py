"""Chooses the encodings of Parquet files."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from .hashed_file import HashedFile

SAMPLE_ROWS = 4_096


def write_parquet(file: HashedFile, table: pa.Table) -> None:
    """Measurements are stored as they are: a dictionary and compression cost much time on them and save little."""
    packed = [name for name, column in zip(table.column_names, table.columns, strict=True) if not _is_measured(column)]
    if len(packed) == table.num_columns:
        pq.write_table(table, file)
    else:
        pq.write_table(table, file, use_dictionary=packed, compression=dict.fromkeys(packed, "snappy"))


def choose_encodings(sample: pa.Table) -> dict[str, Any]:
    """Options for a file that is written in small parts. Arrow would try a dictionary for every column of each."""
    columns = dict(zip(sample.column_names, sample.slice(0, SAMPLE_ROWS).columns, strict=True))
    repeating = [name for name, column in columns.items() if pc.count_distinct(column).as_py() < SAMPLE_ROWS / 2]
    compression = {name: "none" if _is_measured(column) else "snappy" for name, column in columns.items()}
    return {"use_dictionary": repeating, "compression": compression}


def _is_measured(column: pa.ChunkedArray) -> bool:
    if not pa.types.is_floating(column.type) or len(column) < SAMPLE_ROWS:
        return False
    return pc.count_distinct(column.slice(0, SAMPLE_ROWS)).as_py() > 0.95 * SAMPLE_ROWS
