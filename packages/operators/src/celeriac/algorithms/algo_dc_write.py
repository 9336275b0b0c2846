"""Writes a table to a Parquet folder, a catalog table or a database, on Spark, and passes it on."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from ..context import Context
from ..data.permissions import writable_on_cluster
from ..spark import catalog, jdbc
from ..spark.tables import read_table
from ..spark.writing.catalog_table import CatalogTable
from ..spark.writing.once import Target, write_once
from ..spark.writing.parquet_folder import ParquetFolder
from ..spark.writing.postgresql_table import PostgresqlTable
from ..tabular.columns import require

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def run(ctx: Context) -> None:
    open_target, source = choose_target(ctx), ctx.table(0)
    require(source.schema.empty_table(), ctx.params["partition_by"] or [], "partition column")
    target = open_target(read_table(ctx))
    ctx.progress(0, 1, f"writing {source.rows:,} rows to {target.name}", at_once=True)
    try:
        write_once(ctx, target)
    except (PermissionError, NotADirectoryError) as problem:
        param = "table" if ctx.params["path"] is None else "path"
        raise ctx.invalid(param, f"cannot write {problem.filename}: {problem.strerror}") from problem
    ctx.pass_on(0, ctx.reference(0), source.rows)
    ctx.metric("rows", source.rows)
    ctx.progress(1, 1, f"{source.rows:,} rows in {target.name}")


def choose_target(ctx: Context) -> Callable[[DataFrame], Target]:
    """Checks the permission, which needs no session."""
    params = ctx.params
    if params["path"] is None and params["connection"] is None:
        name = catalog.permitted_table(ctx, catalog.WRITE_VARIABLE)
        if name.count(".") > 1:
            raise ctx.invalid("table", "must be database.table; only tables of the Hive catalog can be written")
        return partial(CatalogTable, ctx, name=name)
    if params["mode"] == "replace_partitions" and params["partition_by"] is None:
        raise ctx.invalid("partition_by", "is needed for mode replace_partitions")
    if params["path"] is not None:
        return partial(ParquetFolder, ctx, uri=writable_on_cluster(ctx, params["path"]))
    return partial(PostgresqlTable, ctx, options=load_connection(ctx))


def load_connection(ctx: Context) -> dict[str, Any]:
    options = jdbc.connection(ctx, ctx.params["connection"], is_writing=True)
    if not options["url"].startswith("jdbc:postgresql:"):
        raise ctx.invalid(
            "connection",
            "Spark can write exactly once only to PostgreSQL; for MySQL and SQLite, use algo_local_write_sql",
        )
    if ctx.params["partition_by"] is not None and ctx.params["mode"] != "replace_partitions":
        raise ctx.invalid(
            "partition_by", "in a database it selects the rows to replace, so it needs mode replace_partitions"
        )
    return options
