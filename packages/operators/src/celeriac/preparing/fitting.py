"""Operators that fit a transform, or apply one that is wired to port 1."""

from __future__ import annotations

from collections.abc import Callable, Collection
from typing import TypeVar, cast

import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..table_output import can_stream, is_large, write_transformed
from ..tabular.columns import require
from ..tabular.decimals import describe_rounding, is_long_decimal
from ..transforms import Transform
from .column_reader import ColumnReader
from .labelled_rows import with_label

Fitted = TypeVar("Fitted", bound=Transform)

MOST_PARTS = 16


def fit_or_apply(
    ctx: Context,
    fit: Callable[[Context, pa.Table], Fitted],
    *kinds: type[Fitted],
    on_training_rows: Callable[[Context, Fitted, pa.Table], pa.Table] | None = None,
    fits_by_column: bool = False,
) -> Fitted:
    """Writes the transformed table (port 0) and the transform (port 1, passed on when it came in).

    A wired transform must be of one of `kinds`, if any are named. `on_training_rows` takes the place of `apply` for the
    rows that the transform has just been fitted on. With `fits_by_column`, `fit` gets a large table as a ColumnReader.
    """
    if kinds and ctx.has_input(1) and not isinstance(ctx.transform(1), kinds):
        raise InvalidInput(f"input 1 is a {ctx.transform(1).kind} transform; wire one that {ctx.algo_name} has fitted")
    ctx.progress(0, 3, "reading")
    source = ctx.table(0)
    is_unread = is_large(source) and (fits_by_column or ctx.has_input(1))
    # Columns that are read by name are not kept by the artifact, so each is freed when it is replaced.
    table = ColumnReader(source) if is_unread else source.read(source.schema.names)
    found, uri = fitted_or_wired(ctx, lambda: fit(ctx, with_label(table, ctx.params.get("y_col"))))
    transform = cast(Fitted, found)
    if transform.kind == "derive":  # Expressions compute with floats, because a served model gets nothing else.
        warn_of_rounding(ctx, transform.columns, "compute")
    ctx.progress(1, 3, "transforming", at_once=True)
    if is_unread and can_stream(source, transform):
        ctx.metric("rows", write_transformed(ctx, transform, uri)["rows"])
        ctx.progress(3, 3, "written")
        return transform
    if is_unread:
        table = source.read(source.schema.names)
    if on_training_rows is None or ctx.has_input(1):
        require(table, transform.columns)
        for part in _parts(transform):
            table = part.apply(table)
            pa.default_memory_pool().release_unused()
    else:
        table = on_training_rows(ctx, transform, table)
    ctx.progress(2, 3, "writing", at_once=True)
    ctx.write_table(0, table, transforms_added=[uri])
    ctx.metric("rows", table.num_rows)
    ctx.progress(3, 3, "written")
    return transform


def warn_of_rounding(ctx: Context, names: Collection[str], verb: str) -> None:
    """Warns of the decimals that lose digits, among the columns of input 0 that the operator treats as floats."""
    source = ctx.table(0)
    for name in (field.name for field in source.schema if is_long_decimal(field.type) and field.name in names):
        for batch in source.batches([name]):
            if loss := describe_rounding(name, batch.column(0)):
                ctx.warn("value_rounded", f"{loss}; to {verb} with every digit, use the sql operator")
                break


def fitted_or_wired(ctx: Context, fit: Callable[[], Transform]) -> tuple[Transform, str]:
    """The operator's transform and its URI, which becomes output 1."""
    wired = ctx.reference(1)
    if wired is None:
        transform = fit()
        return transform, ctx.write_transform(1, transform, {"fitted_on": ctx.table(0).uri, "params": ctx.params})
    transform = ctx.transform(1)
    ctx.pass_on(1, wired)
    return transform, wired["uri"]


def _parts(transform: Transform) -> list[Transform]:
    """The transform for a few columns at a time, so that the old and the new table are never both in memory."""
    if not transform.is_by_column:
        return [transform]
    specs = transform.state["columns"]
    count = min(len(specs), MOST_PARTS)
    return [transform.narrow(specs[start::count]) for start in range(count)]
