"""Writes a table to a database, and passes it on."""

from __future__ import annotations

from ..context import Context
from ..data.databases import open_operator_database
from ..data.databases.statement import Statement
from ..data.databases.target import parse_table_name
from ..data.databases.writing import TableWrite


def run(ctx: Context) -> None:
    name, where, rows = parse_table_name(ctx.params["table"]), ctx.params["where"], ctx.table(0).rows
    with open_operator_database(ctx, is_writing=True) as database:
        condition = None if where is None else Statement("where", where, ctx.params["parameters"], database.syntax)
        TableWrite(ctx, database, name, condition).run()
    ctx.pass_on(0, ctx.reference(0), rows)
    ctx.metric("rows", rows)
    ctx.progress(1, 1, f"{rows} rows written")
