"""Finds the rows with each column's smallest and largest value, which an even or random sample tends to miss."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc


def find_extreme_rows(table: pa.Table, names: Iterable[str]) -> list[int]:
    """Row numbers, in the order of `names`. Text also has a shortest and a longest value."""
    rows: list[int] = []
    for name in names:
        column = table[name]
        if pa.types.is_dictionary(column.type):
            column = column.cast(column.type.value_type)
        is_text = pa.types.is_string(column.type) or pa.types.is_large_string(column.type)
        for values in (column, pc.binary_length(column)) if is_text else (column,):
            with contextlib.suppress(pa.ArrowNotImplementedError):  # Lists and the like have no order.
                for bound in pc.min_max(values).values():
                    rows.append(pc.index(pc.equal(values, bound), True).as_py())
    return [row for row in dict.fromkeys(rows) if row >= 0]


def collect_extremes(batches: Iterable[pa.Table], names: list[str]) -> pa.Table:
    """The extreme rows of one or more batches, without holding them all."""

    def reduce(table: pa.Table) -> pa.Table:
        return table.take(np.array(find_extreme_rows(table, names), int))

    first, *others = map(reduce, batches)
    return reduce(pa.concat_tables([first, *others])) if others else first
