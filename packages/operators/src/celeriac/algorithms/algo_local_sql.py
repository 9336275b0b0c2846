"""A query of DuckDB over the wired tables."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.parquet as pq

from ..context import Context
from ..preparation import write_rows
from ..sql.engine import connect, explained, narrowed, nodes, require_distinct_names, syntax_tree
from ..sql.quoted_text import protect_quoted_text

# The settings forbid files already. Other table functions change the database or take addresses in memory.
TABLE_FUNCTIONS = ("range", "generate_series", "unnest", "json_each", "json_tree")


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "querying")
    check_query(ctx)
    with connect() as database, explained("query"):
        for port in ctx.wired_ports():
            table = ctx.table(port).read()
            require_distinct_names(table.column_names)
            database.register(f"t{port + 1}", table)
        found = database.sql(protect_quoted_text(ctx.params["query"])).to_arrow_table()
    for field in found.schema:
        require_storable(ctx, field)
    write_rows(ctx, pa.table([narrowed(c) for c in found.columns], names=found.column_names), keeps_transforms=False)
    ctx.metric("columns", found.num_columns)


def check_query(ctx: Context) -> None:
    for node in nodes(syntax_tree(protect_quoted_text(ctx.params["query"]), "query")):
        name = node["function"]["function_name"].lower() if node.get("type") == "TABLE_FUNCTION" else None
        if name is not None and name not in TABLE_FUNCTIONS:
            raise ctx.invalid("query", f"{name} is not allowed; a query reads t1 to t4, {', '.join(TABLE_FUNCTIONS)}")
        # This scalar function binds a query that is given as text, where the check above cannot see it.
        if node.get("function_name", "").lower() == "json_serialize_plan":
            raise ctx.invalid("query", "json_serialize_plan is not allowed")


def require_storable(ctx: Context, field: pa.Field) -> None:
    try:
        pq.write_table(pa.Table.from_batches([], pa.schema([field])), pa.MockOutputStream())
    except pa.ArrowNotImplementedError as problem:
        message = f'column "{field.name}" is {field.type}, which a table cannot hold; make it a number or text'
        raise ctx.invalid("query", message) from problem
