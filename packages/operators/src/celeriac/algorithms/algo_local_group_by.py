"""Makes one row of each group of rows with equal keys."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.preparation import write_rows
from ..sql.engine import connect, explained, narrowed
from ..sql.memory import query_memory_bytes
from ..tabular.columns import is_numeric, require
from ..transforms.by_column import wrong_type

OF_NUMBERS = {
    "sum": "sum({0})",
    "mean": "avg({0}::DOUBLE)",
    "median": "median({0}::DOUBLE)",
    "std": "stddev_samp({0}::DOUBLE)",
}
AGGREGATES = OF_NUMBERS | {
    "count": "count({0})",
    "distinct": "count(DISTINCT {0})",
    "min": "min({0})",
    "max": "max({0})",
    "first": "first({0}) FILTER ({0} IS NOT NULL)",
    "last": "last({0}) FILTER ({0} IS NOT NULL)",
}


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "grouping")
    table, keys, wanted = ctx.table(0).read(), ctx.params["keys"], ctx.params["aggregates"] or {}
    require(table, [*keys, *wanted])
    # With working names no text of the document becomes SQL.
    working = {name: f"c{index}" for index, name in enumerate(table.column_names) if name in keys or name in wanted}
    made = [*((key, working[key]) for key in keys), (ctx.params["count_col"], "count(*)")]
    for name in working:
        for function in wanted.get(name, []):
            if function in OF_NUMBERS and not is_numeric(table.field(name).type):
                raise wrong_type(name, table.field(name).type, f"a number as {function} needs it")
            made.append((f"{name}_{function}", AGGREGATES[function].format(working[name])))
    by = ", ".join(working[key] for key in keys)
    with connect(query_memory_bytes(ctx.reserved_memory_mib)) as database, explained("aggregates"):
        rows = database.from_arrow(table.select(list(working)).rename_columns(list(working.values())))
        groups = rows.aggregate(", ".join(sql for _, sql in made), by).order(by).to_arrow_table()
    out = pa.table([narrowed(column) for column in groups.columns], names=[name for name, _ in made])
    write_rows(ctx, out, keeps_transforms=False)
