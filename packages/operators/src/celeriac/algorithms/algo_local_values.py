"""Turns a column, or the rows of a table, into the value `items`."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..data.foreign_values import spell_long_integers
from ..errors import InvalidInput
from ..tabular.columns import decoded
from ..values import MOST_BYTES


def run(ctx: Context) -> None:
    column = ctx.params["column"]
    table = ctx.table(0).read(None if column is None else [column])
    if ctx.params["distinct"]:
        table = table.take(find_first_rows(table))
    if table.num_rows > MOST_BYTES // len("0,"):
        raise InvalidInput(
            f"{table.num_rows:,} items are too many for a value or a for_each; "
            "filter or group the table first, or set distinct"
        )
    ctx.value("count", table.num_rows)
    ctx.value("items", spell_long_integers((table if column is None else table.column(0)).to_pylist()))


def find_first_rows(table: pa.Table) -> pa.Array:
    """The positions of the rows that repeat no earlier one, in order."""
    keys = {f"key{index}": decoded(column) for index, column in enumerate(table.columns)}
    numbered = pa.table({**keys, "row": np.arange(table.num_rows)})
    try:
        first = numbered.group_by(list(keys), use_threads=False).aggregate([("row", "min")])["row_min"]
    except pa.ArrowNotImplementedError:
        raise InvalidInput("distinct cannot compare nested columns; choose a column of plain values") from None
    return first.take(pc.sort_indices(first))
