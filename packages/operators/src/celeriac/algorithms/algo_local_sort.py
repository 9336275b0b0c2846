"""Orders rows by columns. Ties keep their order."""

from __future__ import annotations

from ..context import Context
from ..preparing.preparation import write_rows
from ..sql.memory import query_memory_bytes
from ..sql.row_choice import choose_rows


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "sorting")
    by, nulls = ctx.params["by"], "FIRST" if ctx.params["missing"] == "first" else "LAST"
    directions = ["DESC" if each.get("order") == "descending" else "ASC" for each in by]
    order = ", ".join(f"c{index} {direction} NULLS {nulls}" for index, direction in enumerate(directions))
    query, keys = f"SELECT place FROM numbered ORDER BY {order}, place", [each["column"] for each in by]
    write_rows(ctx, choose_rows(ctx.table(0).read(), keys, query, query_memory_bytes(ctx.reserved_memory_mib)))
