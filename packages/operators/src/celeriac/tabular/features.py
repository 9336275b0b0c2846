"""The features of a model, as its sidecar lists them, and the matrix that they make of a table.

A feature is {"name", "dtype"}. With "nullable" a missing value reaches the model as NaN. With "categories" a value
reaches it as its index in that list, and any other value counts as missing. Training, scoring and serving all make
their numbers here, so they cannot differ.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from .columns import is_numeric, is_text, logical_type, matrix, numbers, require

Feature = dict[str, Any]
Describe = Callable[[str, pa.ChunkedArray], Feature]


def plain_feature(name: str, column: pa.ChunkedArray) -> Feature:
    """A feature that must be a finite number in every row."""
    return {"name": name, "dtype": logical_type(column.type)}


def feature_matrix(table: pa.Table, features: Sequence[Feature]) -> np.ndarray:
    """A float64 matrix of shape (rows, features). Raises InvalidInput for a column that the model cannot take."""
    names = [feature["name"] for feature in features]
    if not any(feature.get("nullable") for feature in features):
        return matrix(table, names)
    require(table, names, "feature")
    out = np.empty((table.num_rows, len(names)))
    for index, feature in enumerate(features):
        out[:, index] = _values(table, feature)
    return out


def _values(table: pa.Table, feature: Feature) -> np.ndarray:
    name, categories = feature["name"], feature.get("categories")
    if not feature.get("nullable"):
        return matrix(table, [name])[:, 0]
    column = table.column(name)
    if column.null_count == len(column):  # The type of a column without values says nothing.
        return np.full(len(column), np.nan)
    wanted, fits = ("text", is_text) if feature["dtype"] == "string" else ("numbers", is_numeric)
    if not fits(column.type):
        raise InvalidInput(
            f'feature "{name}" is {logical_type(column.type)}, and the model takes {wanted} there; convert it first',
            column=name,
        )
    if categories is not None:
        values = _comparable(column)
        return numbers(pc.index_in(values, value_set=pa.array(categories, values.type)))
    return _without_infinity(numbers(column), name)


def frequent_categories(column: pa.ChunkedArray, most: int) -> tuple[list[Any], int]:
    """The `most` most frequent values of a column in ascending order, and how many others it has."""
    values = _comparable(column).drop_null()
    if not is_text(values.type):
        values = values.filter(pc.is_finite(values))
    counted = pa.Table.from_struct_array(pc.value_counts(values))
    kept = counted.sort_by([("counts", "descending"), ("values", "ascending")]).slice(0, most)
    return sorted(kept.column("values").to_pylist()), counted.num_rows - kept.num_rows


def _comparable(column: pa.ChunkedArray) -> pa.ChunkedArray:
    """Requests bring every number as a double. Zero is added because Arrow's hash tells -0.0 from 0.0."""
    if is_text(column.type):
        return pc.cast(column, pa.string())
    return pa.chunked_array([pa.array(numbers(column) + 0.0, from_pandas=True)])


def _without_infinity(values: np.ndarray, name: str) -> np.ndarray:
    rows = np.flatnonzero(np.isinf(values))
    if len(rows):
        raise InvalidInput(
            f'feature "{name}" has {len(rows)} infinite values, the first in row {rows[0]}; replace them first',
            column=name,
            row=int(rows[0]),
        )
    return values
