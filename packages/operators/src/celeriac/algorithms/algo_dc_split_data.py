"""Splits a table into two by share, threshold or remainder, on Spark. Both parts keep the order of the input."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pyarrow as pa

from ..context import Context
from ..runtime.compat import parse_datetime
from ..spark import draws
from ..spark.columns import column, literal, select, shape, unused_name
from ..spark.lazy import F
from ..spark.tables import read_table, write_table
from ..tabular.columns import is_numeric, require
from . import algo_local_split_data as local

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

# The draw of the local twin takes nine bytes a row in this process, and sends one bit a row.
LOCAL_DRAW_UP_TO = 10_000_000


def run(ctx: Context) -> None:
    names = [each["name"] for each in ctx.table(0).sidecar["columns"]]
    if ctx.params["split_type"] == local.RATIO:
        row = unused_name([*names, ctx.params["stratify"]], "row")
        frame, is_first = by_ratio(ctx, read_table(ctx, row_number=row), row)
    else:
        frame = read_table(ctx)
        is_first = (by_threshold if ctx.params["split_type"] == local.THRESHOLD else by_modulo)(ctx, shape(frame))
    is_first = is_first.eqNullSafe(True)
    facts = local.split_facts(ctx)
    ctx.metric("first_rows", write_table(ctx, 0, select(frame.where(is_first), names), facts=facts).rows)
    ctx.metric("second_rows", write_table(ctx, 1, select(frame.where(~is_first), names), facts=facts).rows)


def by_ratio(ctx: Context, frame: DataFrame, row: str) -> tuple[DataFrame, Column]:
    share, rows, stratify = local.share_of(ctx), ctx.table(0).rows, ctx.params["stratify"]
    if not ctx.params["shuffle"]:
        return frame, column(row) < round(share * rows)
    if stratify is not None:
        require(shape(frame).drop_columns(row), [stratify], "stratify column")
    elif rows <= LOCAL_DRAW_UP_TO:
        return draws.by_mask(frame, column(row), local.by_ratio(ctx, pa.table({row: pa.nulls(rows)})))
    stratum = F.lit(True) if stratify is None else column(stratify)
    return draws.by_lot(frame, column(row), stratum, share, ctx.params["seed"])


def by_threshold(ctx: Context, empty: pa.Table) -> Column:
    local.by_threshold(ctx, empty)  # This checks the column and the threshold.
    name, threshold = ctx.params["ext1"], ctx.params["ext2"]
    kind = empty.column(name).type
    if is_numeric(kind):
        return column(name).cast("double") < float(threshold)
    return column(name) < literal(pa.scalar(parse_datetime(str(threshold)), kind))


def by_modulo(ctx: Context, empty: pa.Table) -> Column:
    local.by_modulo(ctx, empty)  # This checks the column and the remainder.
    return ~F.pmod(column(ctx.params["ext1"]), F.lit(ctx.params["ext2"])).eqNullSafe(ctx.params["remainder"])
