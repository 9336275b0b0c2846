"""Reads uncompressed numbers from a Parquet file straight into an array.

Such pages hold the values as they are in memory. Arrow still copies them twice, and decodes a level for each row to
learn that none is missing, which takes about twice as long. Every other kind of column chunk is left to Arrow, and so
is a damaged one.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

PHYSICAL_TYPES = {pa.float64(): "DOUBLE", pa.int64(): "INT64"}
# For shorter chunks, Python's work on each page outweighs the gain.
LEAST_ROWS = 32_768
HEADER_BYTES = 256
# In Thrift's compact protocol: the next field is a 32-bit integer, and the next but one is a structure.
NEXT_INTEGER, SECOND_NEXT_STRUCTURE = 0x15, 0x2C
DATA_PAGE = PLAIN = 0


class PlainReadingFile(pq.ParquetFile):  # type: ignore[misc]
    """A Parquet file that keeps its source for `read_plain`."""

    def __init__(self, source: Any, **options: Any) -> None:
        super().__init__(source, pre_buffer=False, **options)
        self._source = source

    def read_plain(self, group: int, names: list[str]) -> dict[str, pa.Array]:
        """Those of the named columns of a row group that are stored as plain numbers and have no missing values."""
        facts, schema, found = self.metadata.row_group(group), self.schema_arrow, {}
        rows = facts.num_rows
        # Seeking in a remote file costs a request, and nested columns shift the numbers of the chunks.
        if rows < LEAST_ROWS or not isinstance(self._source, pa.OSFile) or facts.num_columns != len(schema):
            return {}
        for name in names:
            index = schema.get_field_index(name)
            if index >= 0 and _is_plain(chunk := facts.column(index), kind := schema.field(index).type, rows):
                values = pa.allocate_buffer(8 * rows)
                if self._read_pages(chunk, memoryview(values)):
                    found[name] = pa.Array.from_buffers(kind, rows, [None, values], 0)
        return found

    @cached_property
    def schema_arrow(self) -> pa.Schema:
        return super().schema_arrow

    def _read_pages(self, chunk: pq.ColumnChunkMetaData, unfilled: memoryview) -> bool:
        """False unless plain pages fill the memory exactly, and end where the chunk ends."""
        position = chunk.data_page_offset
        end = position + chunk.total_compressed_size
        while position < end:
            self._source.seek(position)
            page = _parse_header(self._source.read(HEADER_BYTES))
            if page is None:
                return False
            page_bytes, value_bytes = page
            position += page_bytes
            self._source.seek(position - value_bytes)  # The levels come first.
            if value_bytes > len(unfilled) or self._source.readinto(unfilled[:value_bytes]) != value_bytes:
                return False
            unfilled = unfilled[value_bytes:]
        return bool(position == end and len(unfilled) == 0)


def _is_plain(chunk: pq.ColumnChunkMetaData, kind: pa.DataType, rows: int) -> bool:
    if PHYSICAL_TYPES.get(kind) != chunk.physical_type or chunk.compression != "UNCOMPRESSED":
        return False
    figures = chunk.statistics
    is_full = figures is not None and figures.has_null_count and figures.null_count == 0
    is_sized = chunk.total_compressed_size >= 8 * rows  # A damaged footer must not cause a huge allocation.
    return bool(is_full and is_sized and not chunk.has_dictionary_page)


def _parse_header(head: bytes) -> tuple[int, int] | None:
    """The bytes of a plain data page with its header, and those of its values. None for any other page."""
    rest = iter(head)
    try:
        kind, _, stored_bytes = _read_field(rest), _read_field(rest), _read_field(rest)
        if kind != DATA_PAGE or next(rest) != SECOND_NEXT_STRUCTURE:
            return None
        count, encoding = _read_field(rest), _read_field(rest)
        _skip_structure(rest)
        _skip_structure(rest)
    except (StopIteration, ValueError):
        return None
    if encoding != PLAIN or not 0 < 8 * count <= stored_bytes:
        return None
    return len(head) - len(bytes(rest)) + stored_bytes, 8 * count


def _read_field(rest: Iterator[int]) -> int:
    if next(rest) != NEXT_INTEGER:
        raise ValueError("another field")
    zigzag = _read_varint(rest)
    return (zigzag >> 1) ^ -(zigzag & 1)


def _read_varint(rest: Iterator[int]) -> int:
    value = shift = 0
    while (byte := next(rest)) & 0x80:
        value, shift = value | (byte & 0x7F) << shift, shift + 7
    return value | byte << shift


def _skip_structure(rest: Iterator[int]) -> None:
    """Skips the remaining fields, which have the types that page headers and their statistics use."""
    while field := next(rest):
        kind = field & 0x0F
        if field < 0x10 or kind not in (1, 2, 5, 6, 8, 12):
            raise ValueError("an unknown field")
        if kind == 12:
            _skip_structure(rest)
        elif kind in (5, 6):
            _read_varint(rest)
        elif kind == 8:
            for _ in range(_read_varint(rest)):
                next(rest)
