"""Spark operators that fit a transform, or apply one that is wired to port 1."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from ..artifacts.views import Apply
from ..context import Context
from ..preparing.fitting import fitted_or_wired
from ..table_output import omit_idle_columns
from ..transforms import Transform
from . import transforms
from .tables import read_table
from .view_writer import write_step

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def fit_or_apply(ctx: Context, fit: Callable[[Context, DataFrame], Transform]) -> None:
    """As `celeriac.preparing.fitting.fit_or_apply`, and with the same transform artifact."""
    frame = read_table(ctx)
    ctx.progress(0, 1, "fitting", at_once=True)
    transform, uri = fitted_or_wired(ctx, lambda: fit(ctx, frame))
    applied = transforms.apply(transform, frame)
    # A view leaves out the columns that the transform does not change, which keep their statistics.
    step = Apply(omit_idle_columns(ctx.table(0), transform)) if transform.is_repeatable else None
    ctx.metric("rows", write_step(ctx, applied, step, [uri]))
