"""Reads the result of a query into a table."""

from __future__ import annotations

from ..context import Context
from ..data.databases import open_operator_database
from ..data.databases.reading import read_table
from ..data.databases.statement import Statement


def run(ctx: Context) -> None:
    with open_operator_database(ctx, is_writing=False) as database:
        query = Statement("query", ctx.params["query"], ctx.params["parameters"], database.syntax)
        query.require_query()
        read_table(ctx, database, query)
