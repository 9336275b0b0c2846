"""Cuts a stream of parts into row groups, so that files and statistics depend on the rows and not on how they came."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import pyarrow as pa

MOST_ROWS = 262_144
# Each column of each group has an entry in the file's footer, which every reader parses.
LEAST_ROWS = 16_384
GROUP_CELLS = 4 << 20
HELD_BYTES = 48 << 20


class RowGroups:
    """Groups have a fixed number of rows. Only rows so long that a group exceeds HELD_BYTES end one early."""

    def __init__(self, schema: pa.Schema) -> None:
        self._size = min(MOST_ROWS, max(LEAST_ROWS, GROUP_CELLS // max(1, len(schema))))
        self._held: list[pa.Table] = []
        self._rows = self._bytes = 0

    def add(self, part: pa.Table) -> Iterator[pa.Table]:
        """Yields the groups that this part completes."""
        start = 0
        while start < part.num_rows:
            piece = part.slice(start, min(self._size - self._rows, part.num_rows - start))
            start += piece.num_rows
            self._held.append(piece)
            self._rows += piece.num_rows
            self._bytes += piece.nbytes
            if self._rows == self._size or self._bytes > HELD_BYTES:
                yield from self.flush()

    def flush(self) -> Iterator[pa.Table]:
        """Yields the remaining rows, if there are any."""
        if not self._held:
            return
        group, is_small = pa.concat_tables(self._held), self._bytes <= HELD_BYTES
        self._held, self._rows, self._bytes = [], 0, 0
        if is_small and any(column.num_chunks > 1 for column in group.columns):
            group = pa.Table.from_arrays([_join_chunks(column) for column in group.columns], schema=group.schema)
        yield group


def regroup(parts: Iterable[pa.Table]) -> Iterator[pa.Table]:
    """The rows of at least one part, in groups. Without rows, it yields one empty table."""
    groups: RowGroups | None = None
    empty: list[pa.Table] = []
    for part in parts:
        if groups is None:
            groups, empty = RowGroups(part.schema), [part.slice(0, 0)]
        if part.num_rows:
            empty.clear()
        yield from groups.add(part)
    yield from empty or (groups.flush() if groups else ())


def _join_chunks(column: pa.ChunkedArray) -> pa.ChunkedArray | pa.Array:
    """Parquet's pages end where chunks do. Dictionaries stay apart, since their union may overflow the index type."""
    is_kept = column.num_chunks < 2 or pa.types.is_dictionary(column.type) or pa.types.is_nested(column.type)
    return column if is_kept else column.combine_chunks()
