"""Lets a query choose and order rows by their keys. The other columns bypass DuckDB, so they keep their exact types."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import pyarrow as pa

from ..tabular.columns import decoded, require
from .engine import connect, explained


def choose_rows(table: pa.Table, keys: Sequence[str], query: str, memory_bytes: int) -> pa.Table:
    """`query` selects row numbers from `numbered`, which has them in `place` and the keys in `c0`, `c1` and so on."""
    require(table, keys)
    working = {f"c{index}": decoded(table.column(name)) for index, name in enumerate(keys)}
    with connect(memory_bytes) as database, explained("comparing rows"):
        database.register("numbered", pa.table(working | {"place": np.arange(table.num_rows)}))
        places = database.sql(query).to_arrow_table().column(0)
    return table.take(places)
