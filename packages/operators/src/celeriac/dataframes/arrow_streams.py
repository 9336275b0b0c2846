"""Stores one column as an Arrow stream, for `frame_codec`.

The index of a filtered frame takes longer to compress and expand than several of its columns. So its stream also has a
bit for each row number in the metadata. Release 0.4 ignores that mask and reads the column.
"""

from __future__ import annotations

import numpy as np
import pyarrow as pa

LONG_ROWS = 10_000
_MASK = b"row_mask"
_MOST_BITS_PER_ROW = 8

# The latest stream with a mask, by that mask. The outputs of an operator mostly have the index of its input.
_latest: dict[bytes, bytes] = {}


def write_stream(column: pa.ChunkedArray) -> bytes:
    mask = _build_mask(column)
    if mask and (known := _latest.get(mask)):
        return known
    table, sink = pa.table({"": column}, metadata={_MASK: mask} if mask else None), pa.BufferOutputStream()
    options = pa.ipc.IpcWriteOptions(compression="zstd" if len(column) > LONG_ROWS else None, use_threads=False)
    with pa.ipc.new_stream(sink, table.schema, options=options) as writer:
        writer.write_table(table)
    content: bytes = sink.getvalue().to_pybytes()
    if mask:
        _remember(mask, content)
    return content


def read_stream(content: bytes) -> pa.ChunkedArray:
    stream = pa.ipc.open_stream(content, options=pa.ipc.IpcReadOptions(use_threads=False))
    if not (mask := (stream.schema.metadata or {}).get(_MASK)):
        return stream.read_all().column(0)
    _remember(mask, content)
    return pa.chunked_array([np.flatnonzero(np.unpackbits(np.frombuffer(mask, np.uint8)).view(bool))], pa.int64())


def _build_mask(column: pa.ChunkedArray) -> bytes | None:
    """None unless the column has many row numbers that ascend with few gaps."""
    if len(column) <= LONG_ROWS or column.type != pa.int64() or column.null_count or column.num_chunks > 1:
        return None
    rows = column.chunk(0).to_numpy()
    if rows[0] < 0 or rows[-1] >= _MOST_BITS_PER_ROW * len(rows) or not (rows[1:] > rows[:-1]).all():
        return None
    flags = np.zeros(rows[-1] + 1, bool)
    flags[rows] = True
    return np.packbits(flags).tobytes()


def _remember(mask: bytes, content: bytes) -> None:
    _latest.clear()
    _latest[mask] = content
