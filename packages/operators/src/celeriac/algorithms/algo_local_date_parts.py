"""Replaces dates by their year, month, weekday and other parts."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns
from ..tabular.columns import logical_type
from ..transforms.date_parts import DateParts


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, DateParts)


def fit(ctx: Context, table: pa.Table) -> DateParts:
    names = chosen_columns(ctx, table, lambda kind: logical_type(kind) == "datetime", "date")
    specs = [{"name": name, "dtype": "datetime", "time_zone": zone_of(ctx, table.field(name).type)} for name in names]
    return DateParts({"columns": specs, "parts": ctx.params["parts"], "keep_original": ctx.params["keep_original"]})


def zone_of(ctx: Context, kind: pa.DataType) -> str | None:
    """A date without a time is the same day everywhere."""
    if not pa.types.is_timestamp(kind):
        return None
    zone = ctx.params["time_zone"] or kind.tz
    try:
        pc.hour(pa.array([0], pa.timestamp("us", zone)))
    except pa.ArrowInvalid as problem:
        raise ctx.invalid("time_zone", f'"{zone}" is not known; write a name such as Asia/Shanghai') from problem
    return zone
