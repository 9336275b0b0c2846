"""Drops rows that repeat the keys of another row."""

from __future__ import annotations

from ..context import Context
from ..preparing.preparation import write_rows
from ..sql.memory import query_memory_bytes
from ..sql.row_choice import choose_rows


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "comparing")
    table, keep = ctx.table(0).read(), ctx.params["keep"]
    keys = ctx.params["keys"] or table.column_names
    by = ", ".join(f"c{index}" for index in range(len(keys)))
    having = "HAVING count(*) = 1" if keep == "none" else ""
    query = f"SELECT {'max' if keep == 'last' else 'min'}(place) FROM numbered GROUP BY {by} {having} ORDER BY 1"
    kept = choose_rows(table, keys, query, query_memory_bytes(ctx.reserved_memory_mib))
    write_rows(ctx, kept)
    ctx.metric("rows_dropped", table.num_rows - kept.num_rows)
