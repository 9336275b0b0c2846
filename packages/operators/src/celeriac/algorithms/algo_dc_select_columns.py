"""Keeps, drops, renames and orders columns, on Spark."""

from __future__ import annotations

from ..artifacts.views import Select
from ..context import Context
from ..spark.columns import select, shape
from ..spark.tables import read_table
from ..spark.view_writer import write_step
from .algo_local_select_columns import selected


def run(ctx: Context) -> None:
    frame = read_table(ctx)
    wanted, added = selected(ctx, shape(frame))
    original = {new: old for old, new in (ctx.params["rename"] or {}).items()}
    step = Select({name: original.get(name, name) for name in wanted.column_names})
    write_step(ctx, select(frame, step.sources.values()).toDF(*step.sources), step, added)
    ctx.metric("columns", len(step.sources))
