"""What the footers of Parquet files say about their columns. Reading them needs no Spark job."""

from __future__ import annotations

from collections.abc import Sequence
from decimal import Context, Decimal
from functools import cached_property
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

from ..tabular import statistics
from . import parquet


class Footers:
    """The footers of the parts of one table."""

    def __init__(self, parts: Sequence[str]) -> None:
        self.groups: list[tuple[str, int, pq.RowGroupMetaData]] = []  # The file, and the group's index in it.
        for part in parts:
            with parquet.opened(part) as file:
                self.schema: pa.Schema = file.schema_arrow.remove_metadata()
                groups = map(file.metadata.row_group, range(file.num_row_groups))
                self.groups += [(part, index, group) for index, group in enumerate(groups) if group.num_rows]
        self.rows: int = sum(group.num_rows for _, _, group in self.groups)
        self.uncompressed_bytes: int = sum(group.total_byte_size for _, _, group in self.groups)

    def count_nulls(self, name: str) -> int | None:
        """None if a footer does not say. Spark omits all statistics of a column that has very long text."""
        found = [facts for _, facts in self._list_statistics(name)]
        is_known = all(facts is not None and facts.has_null_count for facts in found)
        return sum(facts.null_count for facts in found) if is_known else None

    def find_range(self, name: str) -> tuple[Any, Any] | None:
        """The least and greatest number or time of a column; None if it has no values, or a footer does not say."""
        kind, lows, highs = self.schema.field(name).type, [], []
        for rows, facts in self._list_statistics(name):
            if facts is not None and facts.has_null_count and facts.null_count == rows:
                continue
            if facts is None or not facts.has_min_max:
                return None
            try:
                low, high = _read_bounds(facts, kind)
            except statistics.UNDESCRIBABLE:
                return None
            lows.append(low)
            highs.append(high)
        return (min(lows), max(highs)) if lows else None

    @cached_property
    def _is_flat(self) -> bool:
        return not any(map(pa.types.is_nested, self.schema.types))

    def _list_statistics(self, name: str) -> list[tuple[int, Any]]:
        # A nested column takes several places in a footer, which shifts those after it.
        index = self.schema.get_field_index(name)
        return [
            (group.num_rows, group.column(index).statistics if self._is_flat else None) for *_, group in self.groups
        ]


def _read_bounds(facts: pq.Statistics, kind: pa.DataType) -> tuple[Any, Any]:
    if not pa.types.is_decimal(kind):
        return facts.min, facts.max
    # Arrow does not decode the bounds of decimals that are stored as integers.
    raw = (facts.min_raw, facts.max_raw)
    unscaled = (int.from_bytes(end, "big", signed=True) if isinstance(end, bytes) else end for end in raw)
    low, high = (Decimal(end).scaleb(-kind.scale, Context(prec=kind.precision)) for end in unscaled)
    return low, high
