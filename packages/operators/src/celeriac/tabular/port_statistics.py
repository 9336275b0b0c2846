"""The `columns` of a table's sidecar, in bounded memory and at a small share of the cost of writing the table.

A small table gets the exact figures of `statistics.describe`. In a large one, a column lists under `approximate` the
figures that come from a sample. `name`, `dtype` and `nulls` are always exact, because operators compute with them.
"""

from __future__ import annotations

from collections.abc import Mapping

import numpy as np
import pyarrow as pa

from ..runtime.compat import zip
from . import statistics
from .column_summary import ColumnSummary, Figures
from .row_groups import RowGroups

EXACT_ROWS = 100_000
SAMPLE_ROWS = 32_768
SAMPLE_BYTES = 16 << 20


def summarise(table: pa.Table) -> list[Figures]:
    if table.num_rows <= EXACT_ROWS:
        return statistics.describe(table)
    summary = PortStatistics(table.schema)
    summary.add(table)
    return summary.describe()


def sample_rows(rows: int, most: int | None = None) -> np.ndarray:
    """Ascending row numbers for `estimate`, the same each time."""
    return _spread(rows, min(rows, SAMPLE_ROWS if most is None else most), np.random.default_rng(0))


def estimate(sample: pa.Table, rows: int, nulls: Mapping[str, int]) -> list[Figures]:
    """The columns of a table of `rows` rows from a sample alone. `nulls` has the exact count of each column."""
    if sample.num_rows == rows:
        return statistics.describe(sample)
    every_row = pa.array(np.arange(sample.num_rows))
    columns = []
    for field, column in zip(sample.schema, sample.columns, strict=True):
        summary = ColumnSummary(field)
        summary.add(column, every_row)
        columns.append(summary.describe_as_sample_of(rows, nulls[field.name]))
    return columns


class PortStatistics:
    """Describes a table that arrives in parts. It is exact up to EXACT_ROWS rows, if they fit into one row group."""

    def __init__(self, schema: pa.Schema) -> None:
        self._schema, self._groups = schema, RowGroups(schema)
        self._columns = [ColumnSummary(field) for field in schema]
        self._random = np.random.default_rng(0)
        self._rows = self._sampled = 0
        self._stride = 1  # The sample has one of this many rows.

    def add(self, part: pa.Table | pa.RecordBatch) -> None:
        for group in self._groups.add(part if isinstance(part, pa.Table) else pa.Table.from_batches([part])):
            self._add_group(group)

    def describe(self) -> list[Figures]:
        """Call it once, after the last part."""
        rest = next(self._groups.flush(), None)
        if self._rows == 0 and (rest is None or rest.num_rows <= EXACT_ROWS):
            return statistics.describe(self._schema.empty_table() if rest is None else rest)
        if rest is not None:
            self._add_group(rest)
        return [column.describe() for column in self._columns]

    def _add_group(self, group: pa.Table) -> None:
        before, self._rows = self._rows, self._rows + group.num_rows
        while self._rows // self._stride > SAMPLE_ROWS:
            self._halve_sample()
        count = self._rows // self._stride - before // self._stride
        picks = pa.array(_spread(group.num_rows, count, self._random))
        for summary, column in zip(self._columns, group.columns, strict=True):
            summary.add(column, picks)
        self._sampled += count
        while self._sampled > 1 and self._measure_sample() > SAMPLE_BYTES:
            self._halve_sample()

    def _measure_sample(self) -> int:
        return sum(chunk.nbytes for column in self._columns for chunk in column.sample)

    def _halve_sample(self) -> None:
        picks = pa.array(_spread(self._sampled, self._sampled // 2, self._random))
        for column in self._columns:
            column.thin(picks)
        self._sampled, self._stride = len(picks), self._stride * 2


def _spread(rows: int, count: int, random: np.random.Generator) -> np.ndarray:
    """A random row from each of `count` equal stretches. A fixed step would see one phase of periodic data."""
    edges = np.arange(count + 1) * rows // max(1, count)
    return random.integers(edges[:-1], edges[1:])
