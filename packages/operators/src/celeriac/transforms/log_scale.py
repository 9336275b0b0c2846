"""A logarithm that every number has."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from .by_column import Column, ColumnTransform, Spec, numbers_of


class LogScale(ColumnTransform):
    """ln(1 + x), mirrored for negative x. State: {"columns": [{"name", "dtype"}], "suffix": str | null}."""

    kind = "log_scale"
    is_streamable = True  # Not repeatable: the last bit of a logarithm depends on the processor.

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        values = numbers_of(spec["name"], column)
        scaled = np.abs(values)
        np.log1p(scaled, out=scaled)
        return [pa.array(np.copysign(scaled, values, out=scaled), from_pandas=True)]
