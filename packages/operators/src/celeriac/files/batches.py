"""Reads Parquet in batches whose size does not depend on the size of the file."""

from __future__ import annotations

from collections.abc import Iterator

import pyarrow as pa
import pyarrow.parquet as pq

from ..artifacts.tables import TableArtifact, open_parquet

BATCH_BYTES = 8 << 20
MOST_BATCH_ROWS = 131_072


def iterate_parquet(file: pq.ParquetFile, names: list[str]) -> Iterator[pa.Table]:
    facts = file.metadata
    stored = sum(facts.row_group(index).total_byte_size for index in range(facts.num_row_groups))
    row_bytes = max(stored // max(1, facts.num_rows), 8 * facts.num_columns, 1)
    rows = max(1, min(MOST_BATCH_ROWS, BATCH_BYTES // row_bytes))
    # One row group at a time, because Arrow keeps the buffers of all groups of one call.
    for group in range(facts.num_row_groups):
        for batch in file.iter_batches(rows, row_groups=[group], columns=names, use_threads=False):
            yield pa.Table.from_batches([batch]).select(names)


def iterate_table(table: TableArtifact, names: list[str] | None = None) -> Iterator[pa.Table]:
    """The rows of an operator's input, in order."""
    for part in table.parts:
        with open_parquet(part) as file:
            for batch in iterate_parquet(file, names or table.schema.names):
                yield batch.replace_schema_metadata(None)
