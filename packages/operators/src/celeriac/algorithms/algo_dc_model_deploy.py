"""Packs a model for serving without Spark. Spark draws the samples, so the training table may have any size."""

from __future__ import annotations

from functools import partial

import pyarrow as pa

from ..artifacts.tables import TableArtifact
from ..context import Context
from ..drift.spaced_rows import require_raw_columns
from ..spark.columns import column, select
from ..spark.lazy import F
from ..spark.ml.checked_columns import sample
from ..spark.tables import read_unordered
from .algo_local_model_deploy import deploy


def run(ctx: Context) -> None:
    deploy(ctx, ctx.model(0).portable(), partial(drawn_rows, ctx))


def drawn_rows(ctx: Context, source: TableArtifact, names: list[str], required: list[str], most: int) -> pa.Table:
    frame = read_unordered(ctx, source)
    require_raw_columns(source.uri, frame.columns, names)
    if required:
        frame = frame.where(~F.array_contains(F.array(*(column(name).isNull() for name in required)), True))
    return sample(select(frame, names), most)
