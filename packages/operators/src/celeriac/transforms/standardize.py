"""Mean 0 and standard deviation 1."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput
from ..runtime.compat import zip
from ..tabular.columns import is_numeric, logical_type, numbers, refuse, require
from .by_column import Column, ColumnTransform, Spec

# Up to this ratio, statistics that are derived from the input's are right to nine digits.
MOST_MEAN_BY_STD = 1e6


class Moments(NamedTuple):
    """Of the values that a column has. Mean and deviation count only where they are finite and more than ddof."""

    values: int
    is_finite: bool
    mean: float
    std: float


# Takes the names of columns and ddof.
Measure = Callable[[Sequence[str], int], Sequence[Moments]]


class Standardize(ColumnTransform):
    """(value - mean) / scale per column; missing values stay missing.

    State: {"columns": [{"name", "dtype", "mean", "scale"}], "suffix": str | null}; with a suffix the result goes to
    a new column.
    """

    kind = "standardize"
    overwrites = True
    is_repeatable = True

    @classmethod
    def fit(
        cls,
        table: pa.Table,
        names: Sequence[str],
        *,
        with_mean: bool,
        with_std: bool,
        ddof: int,
        suffix: str | None,
        measure: Measure | None = None,
    ) -> Standardize:
        """Statistics over the values that are there. A column without spread gets scale 1, as in scikit-learn.

        With `measure` the rows are elsewhere, and `table` gives only names and types.
        Raises InvalidInput for a column that is absent, not numeric or has no values at all.
        """
        require(table, names)
        if suffix:
            refuse(table, [name + suffix for name in names], "standardize")
        fields = [table.schema.field(name) for name in names]
        for field in fields:
            if not is_numeric(field.type):
                raise _not_numeric(field.name, field.type)
        measured = measure(names, ddof) if measure else [_moments(table.column(name), ddof) for name in names]
        specs = [_fit(*each, with_mean, with_std, ddof) for each in zip(fields, measured, strict=True)]
        return cls({"columns": specs, "suffix": suffix})

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        if not is_numeric(column.type):
            raise _not_numeric(spec["name"], column.type)
        values = numbers(column) - spec["mean"]
        values /= spec["scale"]
        return [pa.array(values, from_pandas=bool(np.isnan(values).any()))]

    def derive_statistics(self, spec: Spec, before: dict[str, Any]) -> dict[str, Any] | None:
        """Shifting and scaling keeps every count."""
        top = before.get("top", [])
        given = [before.get(key) for key in ("min", "max", "mean", "std")] + [value for value, _ in top]
        if not all(isinstance(value, (int, float)) for value in given):  # Long numbers are text there.
            return None
        # The rounding error of the mean would show in the result, so such a column is measured instead.
        if abs(before["mean"]) > before["std"] * MOST_MEAN_BY_STD:
            return None

        def move(value: float) -> float:
            return (float(value) - spec["mean"]) / spec["scale"]

        after = before | {key: move(before[key]) for key in ("min", "max", "mean")}
        after |= {"name": self.list_outputs(spec)[0], "dtype": "float64", "std": before["std"] / spec["scale"]}
        if top:
            after["top"] = [[move(value), count] for value, count in top]
        if "histogram" in before:
            after["histogram"] = before["histogram"] | {"min": after["min"], "max": after["max"]}
        return after if np.isfinite([after["min"], after["max"], after["std"]]).all() else None


def _moments(column: pa.ChunkedArray, ddof: int) -> Moments:
    values = numbers(column)
    if (is_missing := np.isnan(values)).any():
        values = values[~is_missing]
    is_finite = bool(np.isfinite(values).all())
    if len(values) <= ddof or not is_finite:
        return Moments(len(values), is_finite, np.nan, np.nan)
    return Moments(len(values), is_finite, float(values.mean()), float(values.std(ddof=ddof)))


def _fit(field: pa.Field, moments: Moments, with_mean: bool, with_std: bool, ddof: int) -> dict[str, Any]:
    name, (values, is_finite, mean, std) = field.name, moments
    if values <= ddof or not is_finite:
        reason = "has infinite values" if values > ddof else f"has {values} values: too few"
        raise InvalidInput(f'column "{name}" {reason}; standardize cannot be fitted on it', column=name)
    is_constant = std <= 10 * np.finfo(np.float64).eps * max(abs(mean), np.finfo(np.float64).tiny)
    return {
        "name": name,
        "dtype": logical_type(field.type),
        "mean": mean if with_mean else 0.0,
        "scale": std if with_std and not is_constant else 1.0,
    }


def _not_numeric(name: str, kind: pa.DataType) -> InvalidInput:
    return InvalidInput(f'column "{name}" is {logical_type(kind)}; only numbers can be standardized', column=name)
