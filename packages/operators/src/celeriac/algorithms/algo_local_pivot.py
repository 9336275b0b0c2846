"""Makes a row of each group, and a column of each value of one column."""

from __future__ import annotations

import itertools

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..errors import InvalidInput
from ..preparing.preparation import key_column, write_rows
from ..runtime.compat import zip
from ..sql.engine import connect, explained, narrowed
from ..sql.memory import query_memory_bytes
from ..tabular.columns import decoded, is_numeric, label_text, require
from ..transforms.by_column import wrong_type
from .algo_local_group_by import AGGREGATES, OF_NUMBERS

MOST_COLUMNS = 1_000
CELL_BYTES = 8


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "pivoting")
    table, keys = ctx.table(0).read(), ctx.params["keys"]
    function = choose_function(ctx, table)
    values, codes = encode_headings(ctx, table)
    headings = order_headings(values.to_pylist(), ctx.params["expected"])
    cells = aggregate_cells(ctx, table, codes, function)
    # DuckDB's PIVOT would need the values as SQL text, and tests every row against each of them.
    lines, columns = cells["line"].to_numpy(), cells["code"].to_numpy()
    firsts = np.unique(lines, return_index=True)[1]
    if len(firsts) * len(headings) * CELL_BYTES > query_memory_bytes(ctx.reserved_memory_mib):
        raise InvalidInput(
            f"a pivot of {len(firsts):,} rows and {len(headings):,} columns does not fit into this operator's memory; "
            "filter the rows first, choose fewer keys, or request more memory"
        )
    out = {key: cells.column(index).take(firsts) for index, key in enumerate(keys)}
    results = narrowed(cells["result"]).combine_chunks()
    has_zeros = ctx.params["fill_zero"] or function in ("count", "distinct")
    if has_zeros and not is_numeric(results.type):
        raise ctx.invalid("fill_zero", f'needs numbers, but column "{ctx.params["values_from"]}" is {results.type}')
    for (code, _), name in zip(headings, name_columns(ctx, [text for _, text in headings]), strict=True):
        found, places = np.flatnonzero(columns == code), np.full(len(firsts), -1)
        places[lines[found]] = found
        column = results.take(pa.array(places, mask=places < 0))
        out[name] = column.fill_null(0) if has_zeros else column
    write_rows(ctx, pa.table(out), keeps_transforms=False)
    ctx.metric("columns", len(out))


def choose_function(ctx: Context, table: pa.Table) -> str:
    name = ctx.params["values_from"]
    function: str = ctx.params["aggregate"] or ("count" if name is None else "sum")
    if name is None:
        if function != "count":
            raise ctx.invalid("values_from", f"is needed for {function}; without it, rows can only be counted")
        return function
    require(table, [name])
    if function in OF_NUMBERS and not is_numeric(table.field(name).type):
        raise wrong_type(name, table.field(name).type, f"a number as {function} needs it")
    return function


def encode_headings(ctx: Context, table: pa.Table) -> tuple[pa.Array, pa.ChunkedArray]:
    """The sorted values that become columns, and each row's index among them."""
    name = ctx.params["names_from"]
    if name in ctx.params["keys"]:
        raise ctx.invalid("names_from", f'"{name}" is one of the keys; choose another column')
    column = key_column(table, name)
    if pa.types.is_floating(column.type):  # Arrow hashes -0.0 and 0.0 differently.
        column = pc.add(column, pa.scalar(0, column.type))
    values = column.unique()
    if len(values) > MOST_COLUMNS:
        raise InvalidInput(
            f'column "{name}" has {len(values):,} different values, and a pivot makes at most {MOST_COLUMNS:,} '
            "columns; filter the rows first, or make it one of the keys",
            column=name,
        )
    values = values.sort()
    return values, pc.index_in(column, values)


def order_headings(values: list[object], expected: list[object]) -> list[tuple[int, str | None]]:
    """Each heading's code and text, with the expected ones first. No row has a code beyond those of `values`."""
    texts = [None if value is None else label_text(value) for value in values]
    ranks: dict[str | None, int] = {label_text(value): rank for rank, value in enumerate(expected)}
    texts += [text for text in ranks if text not in texts]
    return sorted(enumerate(texts), key=lambda heading: ranks.get(heading[1], len(expected)))


def aggregate_cells(ctx: Context, table: pa.Table, codes: pa.ChunkedArray, function: str) -> pa.Table:
    """One row for each cell that has data: its keys, its `line` and column `code` in the output, and its `result`."""
    keys = {f"c{index}": key_column(table, name) for index, name in enumerate(ctx.params["keys"])}
    by, source = ", ".join(keys), ctx.params["values_from"]
    rows = pa.table(keys | {"code": codes, "cell": codes if source is None else decoded(table.column(source))})
    with connect(query_memory_bytes(ctx.reserved_memory_mib)) as database, explained("aggregate"):
        database.register("coded", rows)
        return database.sql(
            f"SELECT {by}, code, dense_rank() OVER (ORDER BY {by}) - 1 AS line, "
            f"{AGGREGATES[function].format('cell')} AS result FROM coded GROUP BY {by}, code"
        ).to_arrow_table()


def name_columns(ctx: Context, values: list[str | None]) -> list[str]:
    """SQL ignores the case of names, so a name that is taken in any case gets a number."""
    prefix = ctx.params["prefix"] or ""
    names = [prefix + ("(missing)" if value is None else value or "(empty)") for value in values]
    taken = {key.lower() for key in ctx.params["keys"]}
    reserved = taken | {name.lower() for name in names}
    for index, name in enumerate(names):
        if name.lower() in taken:
            numbered = (f"{name}_{number}" for number in itertools.count(2))
            names[index] = next(each for each in numbered if each.lower() not in reserved)
            reserved.add(names[index].lower())
            ctx.warn("column_renamed", f'"{name}" became "{names[index]}": names must differ in more than case')
        taken.add(name.lower())
    return names
