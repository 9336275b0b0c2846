"""Reads a long column of a Parquet file, with the same result as Arrow's own reader in about half the time."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from .batches import MOST_BATCH_ROWS, find_categories

MOST_TEXT_BYTES = 2**31 - 2  # The limit of one array.


def find_coded_text(file: pq.ParquetFile, names: list[str]) -> list[str]:
    """The columns among `names` that are categories in every row group."""
    found = {field.name for field in file.schema_arrow if field.type == pa.string()}.intersection(names)
    for group in range(file.num_row_groups):
        if found:
            found.intersection_update(find_categories(file, group))
    return sorted(found)


def read_long_column(file: pq.ParquetFile, field: pa.Field) -> pa.ChunkedArray:
    """`file` may have been opened to read the columns of `find_coded_text` as codes."""
    kind = field.type
    if pa.types.is_integer(kind) or pa.types.is_floating(kind) or pa.types.is_timestamp(kind):
        return _read_numbers(file, field)
    column = file.read([field.name], use_threads=False)[field.name]
    return column if column.type == kind else _expand_codes(column)


def _read_numbers(file: pq.ParquetFile, field: pa.Field) -> pa.ChunkedArray:
    """Fills one buffer from NumPy, which asks for huge pages. Arrow would grow its own, and fault in every page."""
    groups, width = range(file.num_row_groups), field.type.bit_width // 8
    values = np.empty(sum(file.metadata.row_group(group).num_rows for group in groups), f"u{width}")
    rows, nulls, flags = 0, 0, []
    for group in groups:
        for batch in file.iter_batches(MOST_BATCH_ROWS, [group], [field.name], use_threads=False):
            part = batch[field.name]
            stored = np.frombuffer(part.buffers()[1], values.dtype, len(part), part.offset * width)
            values[rows : rows + len(part)] = stored
            rows, nulls = rows + len(part), nulls + part.null_count
            flags.append(part.is_valid())
    validity = pa.concat_arrays(flags).buffers()[1] if nulls else None
    return pa.chunked_array([pa.Array.from_buffers(field.type, rows, [validity, pa.py_buffer(values)], nulls)])


def _expand_codes(column: pa.ChunkedArray) -> pa.ChunkedArray:
    column = column.unify_dictionaries()
    texts, codes = column.chunk(0).dictionary, pa.concat_arrays([chunk.indices for chunk in column.chunks])
    rows = max(1, MOST_TEXT_BYTES // (pc.max(pc.binary_length(texts)).as_py() or 1))
    return pa.chunked_array([texts.take(codes.slice(start, rows)) for start in range(0, len(codes), rows)])
