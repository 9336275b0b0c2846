"""Runs statements in a database."""

from __future__ import annotations

from ..context import Context
from ..data.databases import open_operator_database
from ..data.databases.executing import ScriptRun
from ..data.databases.script import read_script
from ..errors import hiding_traceback


@hiding_traceback()
def run(ctx: Context) -> None:
    params = ctx.params
    with open_operator_database(ctx, is_writing=True) as database:
        statements = read_script(params["file"] or "sql", params["sql"], params["parameters"], database.syntax)
        rows = ScriptRun(ctx, database, statements).run()
    ctx.metric("rows", rows)
    ctx.progress(1, 1, f"{rows} rows changed")
