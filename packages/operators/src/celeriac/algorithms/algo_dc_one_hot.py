"""Replaces columns by one column of 0 and 1 for each of their values, on Spark."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from ..context import Context
from ..spark.columns import column, shape
from ..spark.fitting import fit_or_apply
from ..spark.port_statistics import find_exact_counts
from ..transforms import OneHot
from .algo_local_one_hot import fit_values

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit)


def fit(ctx: Context, frame: DataFrame) -> OneHot:
    def distinct(name: str, most: int) -> list[Any]:
        if (known := find_exact_counts(ctx.table(0), name)) is not None:
            return list(known)[:most]
        return [value for [value] in frame.select(column(name).alias("value")).dropna().distinct().take(most)]

    return fit_values(ctx, shape(frame), distinct)
