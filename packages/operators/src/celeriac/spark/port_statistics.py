"""The `columns` of the sidecar of a table that Spark wrote. Arrow reads a bounded part of its files.

A table within the bounds gets the figures that a local operator gives it. Of a larger one, the rows, nulls and ranges
come from the footers. The other figures come from a sample, and are listed under `approximate`.
"""

from __future__ import annotations

import bisect
import itertools
import math
from collections import Counter
from collections.abc import Callable, Iterator
from typing import Any

import pyarrow as pa

from ..artifacts.tables import TableArtifact
from ..tabular import port_statistics, statistics
from ..tabular.column_summary import Figures
from ..tabular.columns import is_numeric, logical_type
from ..tabular.port_statistics import EXACT_ROWS, SAMPLE_BYTES, SAMPLE_ROWS, PortStatistics
from . import parquet
from .footers import Footers

READ_CELLS = 24_000_000
READ_BYTES = 256 << 20
SAMPLED_GROUPS = 16
BATCH_ROWS = 8_192


def describe_parts(footers: Footers, count_nulls: Callable[[list[str]], list[int]]) -> list[Figures]:
    """`count_nulls(names)` is asked for the columns whose footers lack that count."""
    if is_read_whole(footers):
        summary = PortStatistics(footers.schema)
        for batch in read_batches(footers):
            summary.add(batch)
        columns = summary.describe()
    else:
        nulls = {name: found for name in footers.schema.names if (found := footers.count_nulls(name)) is not None}
        if unknown := [name for name in footers.schema.names if name not in nulls]:
            nulls.update(zip(unknown, count_nulls(unknown)))
        columns = port_statistics.estimate(draw_sample(footers), footers.rows, nulls)
    return [_with_exact_range(column, footers) for column in columns]


def is_read_whole(footers: Footers) -> bool:
    return footers.rows * len(footers.schema) <= READ_CELLS and footers.uncompressed_bytes <= READ_BYTES


def read_batches(footers: Footers) -> Iterator[pa.Table]:
    for part, index, _ in footers.groups:
        for batch in _read_group(part, index):
            yield pa.Table.from_batches([batch]).replace_schema_metadata(None)


def draw_sample(footers: Footers) -> pa.Table:
    """All rows of a small table; of another, rows from a few row groups. A group can only be decoded from its start."""
    if footers.rows <= EXACT_ROWS and is_read_whole(footers) and footers.uncompressed_bytes <= SAMPLE_BYTES:
        return pa.concat_tables(read_batches(footers))
    ends = list(itertools.accumulate(group.num_rows for _, _, group in footers.groups))
    middles = ((2 * draw + 1) * footers.rows // (2 * SAMPLED_GROUPS) for draw in range(SAMPLED_GROUPS))
    row_bytes = max(1, footers.uncompressed_bytes // footers.rows)
    read_rows = min(READ_CELLS // len(footers.schema), READ_BYTES // row_bytes)
    kept_rows = min(SAMPLE_ROWS, SAMPLE_BYTES // row_bytes)
    taken = []
    for place, draws in Counter(bisect.bisect_right(ends, middle) for middle in middles).items():
        part, index, group = footers.groups[place]
        left = min(group.num_rows, max(1, read_rows * draws // SAMPLED_GROUPS))
        share = min(1.0, kept_rows * draws / SAMPLED_GROUPS / left)
        for batch in _read_group(part, index, min(left, BATCH_ROWS)):
            taken.append(batch.take(port_statistics.sample_rows(len(batch), math.ceil(len(batch) * share))))
            if (left := left - len(batch)) <= 0:
                break
    return pa.Table.from_batches(taken)


def find_exact_counts(table: TableArtifact, name: str) -> dict[Any, int] | None:
    """How often each value of a column occurs, if the sidecar lists all of them exactly. It saves a pass."""
    column: Figures = next((each for each in table.sidecar["columns"] if each["name"] == name), {})
    if "top" not in column or "top" in column.get("approximate", []):
        return None
    # The sidecar shortens long text, and holds long integers as text.
    dtype, counts = column["dtype"], dict(column["top"])
    if dtype == "string":
        is_verbatim = all(len(value) < statistics.PREVIEW_TEXT for value in counts)
    else:
        is_verbatim = ("int" in dtype or dtype == "boolean") and all(isinstance(value, int) for value in counts)
    return counts if is_verbatim and sum(counts.values()) + column["nulls"] == table.rows else None


def _read_group(part: str, index: int, rows: int = BATCH_ROWS) -> Iterator[pa.RecordBatch]:
    with parquet.opened(part) as file:
        yield from file.iter_batches(rows, row_groups=[index], use_threads=False)


def _with_exact_range(column: Figures, footers: Footers) -> Figures:
    kind, approximate = footers.schema.field(column["name"]).type, column.get("approximate", [])
    is_wanted = "min" in approximate or ("min" in column and pa.types.is_decimal(kind))
    if not is_wanted or (ends := footers.find_range(column["name"])) is None:
        return column
    if logical_type(kind) == "datetime":
        bounds = statistics.describe_times(pa.array(ends, kind))
    elif is_numeric(kind) and all(map(math.isfinite, ends)):  # The sidecar has the range of the finite values.
        bounds = describe_range(kind, *ends)
    else:
        return column
    rest = [figure for figure in approximate if figure not in bounds]
    return column | bounds | ({"approximate": rest} if approximate else {})


def describe_range(kind: pa.DataType, low: Any, high: Any) -> Figures:
    """`min` and `max` of a column of numbers. They are text where a float would round them."""
    if pa.types.is_boolean(kind):
        low, high = float(low), float(high)
    elif pa.types.is_decimal(kind) and kind.scale == 0:
        low, high = int(low), int(high)
    return {"min": statistics.cell(low), "max": statistics.cell(high)}
