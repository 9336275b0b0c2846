"""The categories of a column, numbered. They are compared as label encoding compares them."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput
from ..tabular.columns import is_numeric, is_text
from .by_column import wrong_type
from .label_encode import indexes_in


def categories_of(name: str, column: pa.ChunkedArray) -> list[Any]:
    """The distinct values, ascending."""
    if pa.types.is_decimal(column.type) or not (is_text(column.type) or is_numeric(column.type)):
        raise wrong_type(name, column.type, "text or whole numbers")
    values = set(column.drop_null().unique().to_pylist())
    if values & {math.inf, -math.inf}:
        raise InvalidInput(f'column "{name}" has infinite values; replace them first', column=name)
    return sorted(values)


def codes_of(column: pa.ChunkedArray, categories: list[Any]) -> np.ndarray:
    """The index of each row's category. Missing and unknown values get the index after the last."""
    return indexes_in(column, categories).fill_null(len(categories)).to_numpy()
