"""Streams the result of a query into a table artifact."""

from __future__ import annotations

import itertools
import pickle
import tempfile
from collections.abc import Generator, Iterator
from contextlib import closing, contextmanager
from itertools import chain, islice
from typing import Any

import pyarrow as pa

from ...context import Context
from ...dataframes.frame_notes import describe_columns
from ...runtime.compat import zip
from ..table_parts import store_parts
from .database import Database, Part
from .result_columns import ResultColumn
from .statement import Statement


@contextmanager
def stream_tables(
    ctx: Context, database: Database, query: Statement
) -> Iterator[tuple[list[ResultColumn], Iterator[pa.Table]]]:
    ctx.progress(0, 0, "running the query")
    with database.explaining(query), database.select(query) as (columns, parts):
        _rename_repeated(ctx, columns)
        with closing(_convert(columns, _report_progress(ctx, parts))) as tables:
            yield columns, tables


def read_table(ctx: Context, database: Database, query: Statement) -> None:
    with stream_tables(ctx, database, query) as (columns, tables):
        # A column that depends on its values has its parser only once the first part has arrived.
        parts = chain(list(islice(tables, 1)), tables)
        facts = describe_columns({column.name: {"parse": column.parser} for column in columns if column.parser})
        rows = store_parts(ctx, 0, parts, facts | {"source": {"connection": database.connection.name}})
    for column in columns:
        for note in column.notes:
            ctx.warn("sql_value_changed", f'column "{column.name}": {note}')
    ctx.metric("rows", rows)
    ctx.metric("columns", len(columns))
    ctx.progress(1, 1, f"{rows} rows, {len(columns)} columns")


def read_first_row(ctx: Context, database: Database, query: Statement) -> dict[str, Any] | None:
    """The cells by column, or None if there are no rows. At most one part of the result is fetched."""
    with database.explaining(query), database.select(query) as (columns, parts):
        part = next((each for each in parts if len(each[0])), None)
        if part is None:
            return None
        _rename_repeated(ctx, columns)
        (table,) = _convert(columns, iter([[cells[:1] for cells in part]]))
    return dict(table.to_pylist()[0])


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
        if ctx.row_limit is not None and rows >= ctx.row_limit:
            return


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
