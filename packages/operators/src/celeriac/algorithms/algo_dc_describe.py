"""A report on the columns of a table, on Spark."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from ..context import Context
from ..spark.columns import column, select, shape
from ..spark.lazy import F
from ..spark.statistics import describe
from ..spark.tables import read_table
from ..tabular.columns import is_numeric, require
from .algo_local_describe import QUARTILES, write_description

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def run(ctx: Context) -> None:
    frame, rows = read_table(ctx), ctx.table(0).rows
    if ctx.params["columns"] is not None:
        require(shape(frame), ctx.params["columns"])
        frame = select(frame, ctx.params["columns"])
    schema = shape(frame).schema
    ctx.progress(0, 2, "counts and moments", at_once=True)
    columns = describe(frame, schema, rows)
    ctx.progress(1, 2, "quartiles", at_once=True)
    found = quartiles(frame, [field.name for field in schema if is_numeric(field.type)])
    write_description(ctx, rows, [each | found.get(each["name"], {}) for each in columns], [])


def quartiles(frame: DataFrame, names: list[str]) -> dict[str, dict[str, float]]:
    """Finite values of each column whose ranks are off by at most a ten-thousandth of its length."""
    if not names:
        return {}
    numbers = (column(name).cast("double") for name in names)
    [row] = frame.agg(
        *(F.percentile_approx(F.when(F.abs(x) < math.inf, x), list(QUARTILES.values())) for x in numbers)
    ).collect()
    return {name: dict(zip(QUARTILES, found)) for name, found in zip(names, row) if found}
