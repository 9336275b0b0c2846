"""Finds the columns whose values an operator changed, by comparing its output with its inputs.

SQL and custom code may drop, repeat or reorder rows, so rows are matched by a hash of their cells.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..tabular.columns import decoded, is_numeric, logical_type, numbers
from .partial_reads import GROUP_CELLS
from .tables import TableArtifact

_NULL = np.uint64(0x9E3779B97F4A7C15)
_MIXER = np.uint64(0x100000001B3)


class Change(NamedTuple):
    """Rewritten columns. `after` and `before` index the same changed rows in the output and in the input."""

    columns: list[str]
    after: np.ndarray  # Empty if the rows cannot be paired.
    before: np.ndarray


class HashedTable:
    """Hashes a table column by column. Equal values have equal hashes, whatever their width or encoding."""

    def __init__(self, table: TableArtifact) -> None:
        self.table, self.rows = table, table.rows
        self._whole = table.read() if table.rows * len(table.schema) <= GROUP_CELLS else None
        self._hashes: dict[str, np.ndarray] = {}  # Kept only for a table that is small enough to hold.

    def hash_column(self, name: str) -> np.ndarray:
        if self._whole is None:
            return hash_cells(self.table.read([name]).column(0))
        if name not in self._hashes:
            self._hashes[name] = hash_cells(self._whole.column(name))
        return self._hashes[name]

    def hash_rows(self, names: Iterable[str]) -> np.ndarray:
        key = np.zeros(self.rows, np.uint64)
        for name in names:
            key = _extend(key, self.hash_column(name))
        return key


def find_change(
    output: HashedTable, source: HashedTable, needed: list[str], others: list[str], *, is_joined: bool
) -> Change | None:
    """How the `needed` columns differ from those of the source, or None if they only passed through.

    `others` are further shared columns, which help to match rows. `is_joined`: an outer join may add empty rows.
    """
    compared = np.ones(output.rows, bool)
    if is_joined:
        compared = output.hash_rows(needed) != _hash_of_nulls(len(needed))
    after, before = output.hash_rows([*needed, *others]), source.hash_rows([*needed, *others])
    # An operator that keeps every row and adds more, as synthetic oversampling does, rewrites nothing.
    if _is_in(after[compared], before).all() or (output.rows > source.rows and _is_in(before, after).all()):
        return None
    # When two columns no longer fit together, either could be the one that changed. Blame as few as possible.
    others = sorted(others, key=lambda name: -pc.count_distinct(source.hash_column(name)).as_py())
    orders = [[*needed, *others], [*others, *needed]]
    changed, after, before = min((_match(output, source, names, compared) for names in orders), key=lambda m: len(m[0]))
    rewritten = [name for name in needed if name in changed]
    if not rewritten:
        return None
    partners = _pair(after, before)
    if partners is None:
        return Change(rewritten, np.empty(0, int), np.empty(0, int))
    differs = (output.hash_rows(rewritten) != source.hash_rows(rewritten)[partners]) & compared & (partners >= 0)
    return Change(rewritten, np.flatnonzero(differs), partners[differs])


def has_foreign_values(output: HashedTable, sources: list[HashedTable], name: str) -> bool:
    """Whether the column holds a value that none of the sources has in its column of this name."""
    known = np.concatenate([[_NULL], *(source.hash_column(name) for source in sources)])
    return not _is_in(output.hash_column(name), known).all()


def _match(
    output: HashedTable, source: HashedTable, names: list[str], compared: np.ndarray
) -> tuple[set[str], np.ndarray, np.ndarray]:
    """Adds each column to the row key unless rows stop matching. Returns the rejected columns and both keys."""
    changed, after, before = set(), np.zeros(output.rows, np.uint64), np.zeros(source.rows, np.uint64)
    for name in names:
        ours, theirs = _extend(after, output.hash_column(name)), _extend(before, source.hash_column(name))
        if _is_in(ours[compared], theirs).all():
            after, before = ours, theirs
        else:
            changed.add(name)
    return changed, after, before


def _pair(after: np.ndarray, before: np.ndarray) -> np.ndarray | None:
    """The input row of each output row, or None if the keys do not tell."""
    if np.array_equal(after, before):
        return np.arange(len(after))
    if pc.count_distinct(before).as_py() < len(before):
        return None
    return pc.index_in(after, value_set=pa.array(before)).fill_null(-1).to_numpy()


def hash_cells(column: pa.ChunkedArray) -> np.ndarray:
    from pandas.util import hash_array

    column = decoded(column)
    if is_numeric(column.type):
        values = numbers(column) + 0.0  # Turns -0.0 into 0.0.
    elif logical_type(column.type) == "datetime":
        values = column.cast(pa.timestamp("us"), safe=False).cast(pa.int64()).fill_null(0).to_numpy()
    else:
        values = column.to_numpy().astype(object)
    return np.where(column.is_null().to_numpy(), _NULL, hash_array(values))


def _extend(key: np.ndarray, hashes: np.ndarray) -> np.ndarray:
    return (key * _MIXER) ^ hashes


def _hash_of_nulls(columns: int) -> np.ndarray:
    key = np.zeros(1, np.uint64)
    for _ in range(columns):
        key = _extend(key, np.array([_NULL]))
    return key


def _is_in(values: np.ndarray, known: np.ndarray) -> np.ndarray:
    return pc.is_in(values, value_set=pa.array(known)).to_numpy(zero_copy_only=False)
