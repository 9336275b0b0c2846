"""Streams the result of a query into a table artifact."""

from __future__ import annotations

import itertools
import pickle
import tempfile
from collections.abc import Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

import pyarrow as pa

from ..context import Context
from .database import Database, Part
from .result_columns import ResultColumn
from .statement import Statement

HELD_BYTES = 16 * 2**20


def read_table(ctx: Context, database: Database, query: Statement) -> None:
    ctx.progress(0, 0, "running the query")
    with database.explaining(query), database.select(query) as (columns, parts):
        _rename_repeated(ctx, columns)
        with closing(_convert(columns, _report_progress(ctx, parts))) as tables:
            rows = _store(ctx, tables, {"source": {"connection": database.connection.name}})
    for column in columns:
        for note in column.notes:
            ctx.warn("sql_value_changed", f'column "{column.name}": {note}')
    ctx.metric("rows", rows)
    ctx.metric("columns", len(columns))
    ctx.progress(1, 1, f"{rows} rows, {len(columns)} columns")


def _rename_repeated(ctx: Context, columns: list[ResultColumn]) -> None:
    """A join with * repeats names, but a table cannot."""
    taken, seen = {column.name for column in columns}, set()
    for column in columns:
        if column.name in seen:
            name = next(each for n in itertools.count(2) if (each := f"{column.name}_{n}") not in taken)
            ctx.warn("sql_column_renamed", f'the result repeats the column "{column.name}", so it is read as "{name}"')
            column.name = name
            taken.add(name)
        seen.add(column.name)


def _report_progress(ctx: Context, parts: Iterator[Part]) -> Iterator[Part]:
    rows = 0
    for part in parts:
        rows += len(part[0])
        ctx.progress(rows, 0, f"{rows:,} rows read")
        yield part


def _convert(columns: list[ResultColumn], parts: Iterator[Part]) -> Generator[pa.Table]:
    """Yields at least one table, so that an empty result has its columns too."""
    if any(column.type is None for column in columns):
        parts = _settle_types(columns, parts)
    is_empty = True
    for part in parts:
        is_empty = False
        arrays = [column.convert(cells) for column, cells in zip(columns, part, strict=True)]
        yield pa.table(arrays, names=[column.name for column in columns])
    if is_empty:
        yield pa.schema([(column.name, column.type) for column in columns]).empty_table()


def _settle_types(columns: list[ResultColumn], parts: Iterator[Part]) -> Iterator[Part]:
    """Keeps the parts in a private file until the last value has been seen. The query must not run twice."""
    unsettled = {index: column for index, column in enumerate(columns) if column.type is None}
    with tempfile.TemporaryFile() as file:
        for part in parts:
            for index, column in unsettled.items():
                column.observe(part[index])
            pickle.dump(part, file, pickle.HIGHEST_PROTOCOL)
        for column in unsettled.values():
            column.settle()
        end = file.tell()
        file.seek(0)
        while file.tell() < end:
            yield pickle.load(file)


def _store(ctx: Context, tables: Iterator[pa.Table], facts: dict[str, object]) -> int:
    """A result that fits into memory gets all statistics, such as histograms."""
    held: list[pa.Table] = []
    for table in tables:
        held.append(table)
        if sum(each.nbytes for each in held) > HELD_BYTES:
            break
    else:
        whole = pa.concat_tables(held)
        ctx.write_table(0, whole, facts=facts)
        return int(whole.num_rows)
    writer = ctx.table_writer(0, held[0].schema, sample=held[0])
    try:
        while held:
            writer.write(held.pop(0))
        # The server stops sending while nobody reads, so each part is written while the next one arrives.
        with ThreadPoolExecutor(1) as background:
            written = background.submit(lambda: None)
            for table in tables:
                written.result()
                written = background.submit(writer.write, table)
            written.result()
    except BaseException:
        with suppress(OSError):
            writer.close()
        raise
    ctx.end_table(0, writer, facts)
    return writer.rows
