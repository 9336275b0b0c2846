"""Draws evenly spaced rows of a local table, in one pass over it."""

from __future__ import annotations

from typing import Any

import numpy as np
import pyarrow as pa
from numpy.typing import NDArray

from .artifacts import uris, views
from .artifacts.tables import VIEW_FOLDER, TableArtifact
from .drift.input_histograms import MAX_INPUTS
from .errors import InvalidInput
from .score_histogram import ROWS

Rows = NDArray[Any]


class SpacedRows:
    """The Sampler of one deployment.

    A deployment draws a few rows of its raw table, and later `ROWS` of them for its drift reference. Any draw decodes
    the whole table, so a small one also takes the rows of the large one and keeps them.
    """

    def __init__(self) -> None:
        self._kept: dict[tuple[str, ...], pa.Table] = {}

    def __call__(self, source: TableArtifact, names: list[str], required: list[str], most: int) -> pa.Table:
        require_raw_columns(source.uri, source.schema.names, names)
        key = (source.uri, *names)
        if most == ROWS and not required and key in self._kept:
            return self._kept.pop(key)
        chosen = _choose(source, required, most)
        if most >= ROWS or len(names) > MAX_INPUTS:
            return _take(source, names, chosen)
        later = _choose(source, [], ROWS)
        both = np.union1d(chosen, later)
        taken = _take(source, names, both)
        self._kept[key] = taken.take(np.searchsorted(both, later))
        return taken.take(np.searchsorted(both, chosen))


def require_raw_columns(uri: str, present: list[str], names: list[str]) -> None:
    absent = [name for name in names if name not in present]
    if absent:
        raise InvalidInput(f'the raw table {uri} has no column "{absent[0]}" that the model needs', column=absent[0])


def _choose(source: TableArtifact, required: list[str], most: int) -> Rows:
    """The numbers of at most `most` rows that have all `required` values, ascending."""
    full = {column["name"] for column in source.sidecar["columns"] if column.get("nulls") == 0}
    gappy = [name for name in required if name not in full]
    if not gappy or source.rows == 0:
        return _spread(source.rows, most)
    complete = [
        np.logical_and.reduce([column.is_valid().to_numpy() for column in batch.columns])
        for batch in source.batches(gappy)
    ]
    usable = np.flatnonzero(np.concatenate(complete))
    return usable[_spread(len(usable), most)]


def _spread(rows: int, most: int) -> Rows:
    return np.linspace(0, rows - 1, min(most, rows)).astype(int)


def _take(source: TableArtifact, names: list[str], rows: Rows) -> pa.Table:
    if source.is_view:
        return _take_from_view(source, names, rows)
    parts, start = [], 0
    for batch in source.batches(names):
        first, last = np.searchsorted(rows, [start, start + batch.num_rows])
        parts.append(batch.take(rows[first:last] - start))
        start += batch.num_rows
    taken = pa.concat_tables(parts).combine_chunks() if parts else source.schema.empty_table().select(names)
    return pa.table(taken.columns, names)


def _take_from_view(source: TableArtifact, names: list[str], rows: Rows) -> pa.Table:
    """The steps of a view work row by row, so the rows are taken from its base and only they are transformed."""
    view, schema = source.sidecar["view"], pa.schema(map(source.schema.field, names))
    steps: list[views.Step] = []
    for stored in reversed(views.read_definition(source.uri, view)):
        if isinstance(step := views.load_step(source.uri, stored), views.Mask):
            rows = np.flatnonzero(step.keep.to_numpy())[rows]
        else:
            steps.insert(0, step)
    base = TableArtifact(uris.join(source.uri, VIEW_FOLDER), {"files": [view["base"]["file"]]})
    return pa.concat_tables(views.evaluate(steps, lambda needed: [_take(base, needed, rows)], schema))
