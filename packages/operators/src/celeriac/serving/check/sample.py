"""Draws the rows that the check scores."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ...artifacts.tables import TableArtifact
from ...errors import InvalidInput, InvalidParams
from ...tabular.columns import decoded
from ...tabular.extremes import collect_extremes
from ..deployments import SAMPLE_CELLS
from .steps import is_too_large

ROW = "\0row"
LARGE_CELLS = 5_000_000


def draw_extremes(table: TableArtifact, names: list[str], required: Sequence[str] = ()) -> pa.Table | None:
    """The extremes among the rows that a request can carry, with their numbers in the column `ROW`."""
    if not names or table.rows == 0 or is_too_large(table):
        return None

    def read() -> Iterator[pa.Table]:
        start = 0
        for batch in table.batches(names):
            numbers = np.arange(start, start + batch.num_rows)
            start += batch.num_rows
            rows, usable = pa.table([*map(decoded, batch.columns), numbers], [*names, ROW]), np.ones(len(numbers), bool)
            for name in required:
                usable &= rows[name].is_valid().to_numpy()
            for column in rows.columns:
                if column.type in (pa.float32(), pa.float64()):
                    usable &= pc.is_finite(column).fill_null(True).to_numpy()
            yield rows if usable.all() else rows.filter(usable)

    # A very wide table has more extremes than can be scored, so the likeliest faults come first.
    risky = _find_risky_columns(table)
    extremes = collect_extremes(read(), sorted(names, key=lambda name: name not in risky))
    return extremes.slice(0, max(2, SAMPLE_CELLS // len(names)))


def draw_raw_extremes(raw: TableArtifact, inputs: list[dict[str, Any]], *, runs_code: bool) -> pa.Table | None:
    """A large table is not read again if only built-in code scores it, and JSON carries all of its values."""
    names = [spec["name"] for spec in inputs]
    if not runs_code and raw.rows * len(names) > LARGE_CELLS and _find_risky_columns(raw).isdisjoint(names):
        return None
    extremes = draw_extremes(raw, names, [spec["name"] for spec in inputs if not spec["nullable"]])
    return None if extremes is None else extremes.select(names)


def keep_accepted(rows: pa.Table, attempt: Callable[[pa.Table], object]) -> pa.Table:
    """Leaves out the rows that `attempt` refuses, such as outliers that a filter kept from the training."""
    try:
        if rows.num_rows:
            attempt(rows)
    except (InvalidInput, InvalidParams, ValueError, OverflowError):
        if not (half := rows.num_rows // 2):
            return rows.slice(0, 0)
        return pa.concat_tables([keep_accepted(part, attempt) for part in (rows[:half], rows[half:])])
    return rows


def _find_risky_columns(table: TableArtifact) -> set[str]:
    """Statistics spell a bound as text if it is a time, or a number that a double would round."""
    columns = table.sidecar["columns"]
    return {each["name"] for each in columns if any(isinstance(each.get(end), str) for end in ("min", "max"))}
