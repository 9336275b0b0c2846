"""Reads a table or a view of Spark's catalog. It takes no SQL, so every document may use it."""

from __future__ import annotations

import functools
import operator
from typing import TYPE_CHECKING

import pyarrow as pa

from ..context import Context
from ..spark import catalog
from ..spark.columns import select, shape
from ..spark.session import session
from ..spark.tables import write_table
from ..tabular.columns import require
from .algo_dc_filter import list_tests

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def run(ctx: Context) -> None:
    name = catalog.permitted_table(ctx, catalog.READ_VARIABLE)
    spark, table = session(ctx), catalog.quote_table(name)
    spark.conf.set("spark.sql.runSQLOnFiles", False)  # Otherwise parquet.name would be a path.
    if not spark.catalog.tableExists(table):
        advice = "" if catalog.has_metastore(spark) else f": {catalog.NO_METASTORE}"
        raise ctx.invalid("table", f"{name} does not exist{advice}")
    location = catalog.describe(spark, table).facts.get("Location")
    catalog.require_complete(spark, name, location)
    frame = keep_rows(ctx, spark.table(table))
    if ctx.params["columns"] is not None:
        require_columns(frame, ctx.params["columns"])
        frame = select(frame, ctx.params["columns"])
    rows = write_table(ctx, 0, frame, facts={"source": {"format": "catalog", "table": name}}).rows
    catalog.require_complete(spark, name, location)
    ctx.metric("rows", rows)
    ctx.metric("columns", len(frame.columns))


def keep_rows(ctx: Context, frame: DataFrame) -> DataFrame:
    """Plain AND and OR, because the metastore prunes partitions only by conditions that it can read."""
    if not (conditions := ctx.params["conditions"]):
        return frame
    names = list(dict.fromkeys(each["column"] for each in conditions))
    require_columns(frame, names)
    met = list_tests(ctx, shape(select(frame, names)))
    return frame.where(functools.reduce(operator.and_ if ctx.params["match"] == "all" else operator.or_, met))


def require_columns(frame: DataFrame, names: list[str]) -> None:
    """By name alone: the table may have further columns of types that Arrow lacks."""
    require(pa.table({name: [] for name in frame.columns}), names)
