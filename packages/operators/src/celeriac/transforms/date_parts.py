"""Year, month, weekday and other parts of dates, as whole numbers."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.compute as pc

from ..tabular.columns import logical_type
from .by_column import Column, ColumnTransform, Spec, wrong_type

PARTS = {
    "year": pc.year,
    "quarter": pc.quarter,
    "month": pc.month,
    "week": pc.iso_week,
    "day": pc.day,
    "day_of_week": pc.day_of_week,
    "day_of_year": pc.day_of_year,
    "is_weekend": lambda moments: pc.greater(pc.day_of_week(moments), 4).cast(pa.int64()),
    "hour": pc.hour,
    "minute": pc.minute,
    "second": pc.second,
}


class DateParts(ColumnTransform):
    """State: {"columns": [{"name", "dtype", "time_zone": str | null}], "parts": [...], "keep_original": bool}.

    The zone is part of the state because a served row brings its times in UTC, whatever zone the training table had.
    """

    kind = "date_parts"

    def outputs(self, spec: Spec) -> list[str]:
        return [f"{spec['name']}_{part}" for part in self.state["parts"]]

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        if column.null_count == len(column):
            return [pa.nulls(len(column), pa.int64())] * len(self.state["parts"])
        if logical_type(column.type) != "datetime":
            raise wrong_type(spec["name"], column.type, "a date")
        moments = column.cast(pa.timestamp("us", spec["time_zone"]), safe=False)
        return [PARTS[part](moments) for part in self.state["parts"]]
