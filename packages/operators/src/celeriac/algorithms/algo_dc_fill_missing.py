"""Fills missing values, on Spark."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from ..context import Context
from ..spark.columns import shape
from ..spark.fitting import fit_or_apply
from ..spark.transforms.fill_missing import measure
from ..transforms import FillMissing
from . import algo_local_fill_missing as local

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit)
    ctx.metric("missing_before", sum(each["nulls"] for each in ctx.table(0).sidecar["columns"]))


def fit(ctx: Context, frame: DataFrame) -> FillMissing:
    return local.fit(
        ctx, shape(frame), partial(measure, ctx.table(0), frame, ctx.params["match"], ctx.params["tokens"])
    )
