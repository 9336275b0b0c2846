"""Categories replaced by the mean label of their training rows."""

from __future__ import annotations

from typing import Any

import numpy as np
import pyarrow as pa

from .by_column import Column, ColumnTransform, Spec
from .categories import codes_of


class TargetEncode(ColumnTransform):
    """State: {"columns": [{"name", "dtype", "values", "means": {output name: [...]}}], "keep_original": bool}.

    A list of means has one for each of `values`, then one for unknown values and one for missing values.
    """

    kind = "target_encode"
    fills_missing = True

    def outputs(self, spec: Spec) -> list[str]:
        return list(spec["means"])

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        places = places_of(column, spec["values"])
        return [pa.array(np.array(means)[places]) for means in spec["means"].values()]


def places_of(column: pa.ChunkedArray, values: list[Any]) -> np.ndarray:
    """Where each row's mean stands in a list of means."""
    return codes_of(column, values) + column.is_null().to_numpy()
