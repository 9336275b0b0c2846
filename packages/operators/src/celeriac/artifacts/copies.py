"""Tells copies of rows from rows that are equal by chance, as they are in a table with few distinct rows."""

from __future__ import annotations

import copy
from collections.abc import Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from numpy.typing import NDArray

from ..tabular.columns import AUTO_CLASSES, decoded
from .ancestry import load_ancestor, trace_ancestors
from .changes import HashedTable, hash_cells
from .partial_reads import GROUP_CELLS
from .tables import TableArtifact

Array = NDArray[Any]
# A table, and an index of the rows that are meant.
Part = tuple[TableArtifact, Any]

MOST_CELLS = 200_000_000
SCREENED_FROM, SCREENED_ROWS = 100_000, 4_200
ID_SHARE, FEWEST_DISTINCT = 0.98, 50
# A twin is usually in the other part, so about twice this share of the held-out rows would be known to the model.
INFLATING_SHARE, LEAST_SEARCHED = 0.025, 0.002
COARSE_SHARE = 0.1


def list_comparable(*tables: TableArtifact) -> list[str]:
    """The plain columns that all tables have."""
    plain = [{field.name for field in each.schema if not pa.types.is_nested(field.type)} for each in tables]
    return sorted(set.intersection(*plain))


def find_unprepared(table: TableArtifact, label: str, shared_steps: int) -> Part:
    """The table that has these rows as they were before transforms and predictions, and an index of them in it.

    It takes a pass over all cells to get behind a split, so that is not done for the first `shared_steps` transforms.
    """
    rows: Any = slice(None)
    is_scored = "prediction_column" in table.sidecar
    while sources := load_ancestor(table).sources:
        source = sources[0]
        is_prediction = table.sidecar.get("created_by", {}).get("algo_name") == "algo_local_model_predict"
        names, is_row_wise = list_comparable(table, source), len(table.transforms) > len(source.transforms)
        may_reorder = label in names and not (is_prediction or is_row_wise)
        if source.rows != table.rows or (may_reorder and table.read([label])[0] != source.read([label])[0]):
            # A split, filter or sort is crossed by value, and only to get behind a transform or a prediction.
            is_wanted = is_scored or len(source.transforms) > shared_steps
            if not (is_wanted and names and source.rows) or (table.rows + source.rows) * len(names) > MOST_CELLS:
                break
            own, theirs = (HashedTable(each).hash_rows(names) for each in (table, source))
            in_turn = pc.index_in(add_occurrence(own), pa.array(add_occurrence(theirs)))
            places = pc.coalesce(in_turn, pc.index_in(own, pa.array(theirs)))
            if places.null_count:
                break
            rows = places.to_numpy()[rows]
        table, is_scored = source, is_scored and not is_prediction
    return table, rows


def add_occurrence(keys: Array) -> Array:
    """Lets equal rows be paired in turn, because they may differ in columns that were dropped."""
    import pandas as pd

    return np.asarray(keys + pd.Series(keys).groupby(keys).cumcount().to_numpy(np.uint64))


class ComparedRows:
    """The rows of one or more tables, one after the other, compared by their features and their label."""

    def __init__(self, parts: Sequence[Part], features: Sequence[str] | None, label: str | None) -> None:
        """All shared columns stand in for `features` that are None, or that the tables do not have yet."""
        self._parts, first = parts, parts[0][0]
        self._head: pa.Table | None = None  # It stands in for all rows.
        for table, _ in parts:
            if table.rows * len(table.schema) <= GROUP_CELLS:
                table.read()  # The table keeps its rows, so that its columns are not read one by one.
        shared = list_comparable(*(table for table, _ in parts))
        self._label = [name for name in shared if name == label]
        is_known = features and set(features).issubset(shared)
        self._features = [name for name in (features if features and is_known else shared) if name != label]
        self.is_too_large = sum(table.rows for table, _ in parts) * len(self._features) > MOST_CELLS
        self._distinct = {each["name"]: each.get("distinct", 0) for each in first.sidecar["columns"]}
        unique = [name for name in self._features if self._distinct.get(name, 0) >= ID_SHARE * first.rows]
        # Scaling turns an id into fractions, so the earlier tables have a say.
        fields = [field for each in trace_ancestors(first, unique) for field in each.table.schema] if unique else []
        ids = {field.name for field in fields if not pa.types.is_floating(field.type)}.intersection(unique)
        self._without_ids = [name for name in self._features if name not in ids]

    def may_repeat(self) -> bool:
        """Clears a large table by as few columns as it takes to tell a sample of its last part from all other rows."""
        sizes = [table.rows if isinstance(rows, slice) else len(rows) for table, rows in self._parts]
        if sum(sizes) <= SCREENED_FROM:
            return True
        is_sampled, count = np.zeros(sum(sizes), bool), min(sizes[-1], SCREENED_ROWS)
        is_sampled[-1 - np.random.default_rng(0).choice(sizes[-1], count, replace=False)] = True
        for place, name in enumerate(sorted(self._without_ids + self._label, key=lambda each: -self._distinct[each])):
            cells = self._read_column(name)
            if not place:  # Hashing all rows would cost more than the rest of the check.
                is_left = np.array(pc.is_in(cells, cells.filter(is_sampled)))
                keys = np.zeros(np.count_nonzero(is_left), np.uint64)
            keys += hash_cells(cells.filter(is_left)) * _find_weight(place)
            is_left[is_left] = is_equal = np.isin(keys, keys[is_sampled[is_left]])
            if len(keys := keys[is_equal]) < 1.005 * count:
                return False
        return True

    def find_copies(self, least_share: float = 0) -> Array | None:
        """A key for each row that its copies share, or None if no more rows repeat than chance explains."""
        for features in dict.fromkeys(map(tuple, (self._without_ids, self._features))):
            names = [*features, *self._label]
            if len(names) > 1 and self._repeats_beyond_chance(names, whole := self._hash_rows(names), least_share):
                # If the features have few values, only the label tells a copy from a similar row.
                keys = self._hash_rows(features)
                return keys if 2 * pc.count_distinct(keys).as_py() >= pc.count_distinct(whole).as_py() else whole
        return None

    def find_inflating_copies(self) -> Array | None:
        """As `find_copies`, but None unless there are enough to move a score, among all rows or those of one label."""
        if self._is_coarse() or not self.may_repeat() or (keys := self.find_copies(LEAST_SEARCHED)) is None:
            return None
        is_copy = np.ones(len(keys), bool)
        is_copy[np.unique(keys, return_index=True)[1]] = False
        shares = [is_copy.mean()]
        if self._label and self._distinct.get(self._label[0], 0) <= AUTO_CLASSES:
            classes = number_keys(self._hash_column(self._label[0]))
            shares += list(np.bincount(classes, is_copy) / np.bincount(classes))
        return keys if max(shares) > INFLATING_SHARE else None

    def _is_coarse(self) -> bool:
        """Whether the first rows of a large table show that chance repeats much of it. That spares a search of all."""
        (table, rows), names = self._parts[0], [*self._without_ids, *self._label]
        is_large = len(self._parts) == 1 and isinstance(rows, slice) and table.rows > 2 * SCREENED_FROM
        # A column with many values makes most rows differ.
        if not is_large or not names or max(self._distinct[name] for name in names) > SCREENED_FROM / 10:
            return False
        head = copy.copy(self)
        head._head = next(table.batches(names, SCREENED_FROM))
        keys = head._hash_rows(names)
        # The share of rows that are equal by chance grows with their number.
        expected = (1 - len(np.unique(keys)) / len(keys)) * table.rows / len(keys)
        return expected >= COARSE_SHARE and not head._repeats_beyond_chance(names, keys, 0)

    def _repeats_beyond_chance(self, names: list[str], keys: Array, least_share: float) -> bool:
        """Where rows are equal by chance, many others differ in just one cell. Copies have no such neighbours."""
        distinct, first, counts = np.unique(keys, return_index=True, return_counts=True)
        if len(distinct) < max(2, min(FEWEST_DISTINCT, len(keys) / 10)) or 1 - len(distinct) / len(keys) <= least_share:
            return False
        # A file that was repeated as a whole earns a warning, even if a split cannot tell its copies from chance.
        if least_share and len(np.unique(counts)) > 4 and np.gcd.reduce(counts) > 1:
            return True
        for place, name in enumerate(names):
            cells = self._hash_column(name)[first]
            values, others = number_keys(cells), number_keys(distinct - cells * _find_weight(place))
            shares = (np.bincount(values)[values] - 1) / len(distinct)
            # This is the chance that a row turns into one of its neighbours if this cell gets another value.
            chance = np.mean((np.bincount(others, shares)[others] - shares) / (1 - shares))
            if chance >= np.mean(counts > 1) / 2:
                return False
        return True

    def _hash_rows(self, names: Sequence[str]) -> Array:
        """A sum, so that one column can be taken out again."""
        return np.asarray(sum(self._hash_column(name) * _find_weight(place) for place, name in enumerate(names)))

    def _hash_column(self, name: str) -> Array:
        return hash_cells(self._read_column(name))

    def _read_column(self, name: str) -> pa.ChunkedArray:
        if self._head is not None:
            return decoded(self._head.column(name))
        columns = [(decoded(table.read([name])[0]), rows) for table, rows in self._parts]
        parts = [pa.table({name: each if isinstance(rows, slice) else each.take(rows)}) for each, rows in columns]
        return pa.concat_tables(parts, promote_options="permissive")[0]


def number_keys(keys: Array) -> Array:
    """Numbers the distinct keys from 0, in order of appearance."""
    return np.array(pa.array(keys).dictionary_encode().indices)


def _find_weight(place: int) -> np.uint64:
    return np.uint64(pow(0x9E3779B97F4A7C15, place + 1, 2**64))
