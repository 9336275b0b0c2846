"""Reads a table or a query of a database, on Spark."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..context import Context
from ..data.permissions import require_language
from ..spark import jdbc
from ..spark.columns import column, select, shape
from ..spark.lazy import F
from ..spark.session import session
from ..spark.tables import write_table
from ..tabular.columns import is_numeric, require

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

# Spark puts the table into a statement as it is, so anything but a name would be SQL.
_NAME = r'(\w[\w$]*|"[\w $.-]+"|`[\w $.-]+`)'
TABLE_NAME = re.compile(rf"{_NAME}(\.{_NAME}){{0,2}}")
# Without a fetch size, PostgreSQL's driver holds the whole result in memory.
DEFAULTS = {"fetchsize": 10_000, "preferTimestampNTZ": True}


def run(ctx: Context) -> None:
    params, table = ctx.params, relation(ctx)
    options = DEFAULTS | jdbc.connection(ctx, params["connection"]) | {"dbtable": table}
    source = {"format": "jdbc", "connection": params["connection"], "table": params["table"]}
    with jdbc.without_secrets(options):
        frame = session(ctx).read.load(format="jdbc", **options)
        if params["partition_column"] is not None:
            frame = session(ctx).read.load(format="jdbc", **options | partitioning(ctx, frame))
        if params["columns"] is not None:
            require(shape(frame), params["columns"])
            frame = select(frame, params["columns"])
        ctx.metric("rows", write_table(ctx, 0, frame, facts={"source": source}).rows)
        ctx.metric("columns", len(frame.columns))


def relation(ctx: Context) -> str:
    """What follows FROM in the statements that Spark sends."""
    table, query = ctx.params["table"], ctx.params["query"]
    if query is not None:
        require_language(ctx, "query", "sql")
        return f"({query.strip().removesuffix(';')}\n) celeriac_query"
    if not TABLE_NAME.fullmatch(table):
        raise ctx.invalid("table", 'must be a name such as sales.orders or "Order lines"; use query for anything else')
    return table


def partitioning(ctx: Context, frame: DataFrame) -> dict[str, Any]:
    name, empty = ctx.params["partition_column"], shape(frame)
    require(empty, [name], "partition column")
    kind = empty.column(name).type
    if not is_numeric(kind) and not pa.types.is_date(kind):
        raise ctx.invalid("partition_column", f'"{name}" is {kind}; it must hold numbers or dates')
    value = column(name).cast("long") if is_numeric(kind) else column(name)
    [(low, high)] = frame.agg(F.min(value), F.max(value)).collect()
    if low is None:
        return {}
    return {"partitionColumn": name, "lowerBound": low, "upperBound": high, "numPartitions": ctx.params["partitions"]}
