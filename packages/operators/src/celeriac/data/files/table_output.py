"""Stores the rows of a set of files as an operator's output."""

from __future__ import annotations

from typing import Any

import pyarrow as pa

from ...artifacts.table_writer import TableWriter
from ...context import Context
from ...context.output_masking import create_output_mask
from ...tabular.reading import CsvOptions
from ...tabular.utc_marks import describe_marks, is_bare_time
from ..dataset_reading import add_reading, reading_fact
from ..stray_text import warn_of_stray_text
from .doubts import warn_of_doubts
from .file_set import FileSet
from .readers import ParquetReader

HELD_BYTES = 96 << 20


def store_files(ctx: Context, files: FileSet, options: CsvOptions, source: str) -> int:
    """Returns the number of rows. A table that fits into HELD_BYTES is written whole."""
    facts: dict[str, Any] = {"source": {"uri": create_output_mask(ctx)(source), "format": files.format}}
    noted = [reader.pandas_facts for reader in files.readers if isinstance(reader, ParquetReader)]
    if noted and all(each == noted[0] for each in noted):
        facts |= noted[0]
    writer: TableWriter | None = None
    marks: dict[str, bool | None] = {}
    for reader in files.readers:
        for name, column in reader.columns.items():
            if is_bare_time(column.type) and marks.setdefault(name, column.is_utc) != column.is_utc:
                marks[name] = None
    if any(mark is not False for mark in marks.values()):
        facts |= describe_marks(marks)
    held, size = [files.schema.empty_table()], 0

    def take_held() -> pa.Table:
        table = pa.concat_tables(held)
        del held[1:]
        if writer is None:
            warn_of_stray_text(ctx, table)
        if files.format == "csv":
            add_reading(facts, reading_fact(table, options))
        return table

    try:
        for part in files.read():
            held.append(part)
            size += part.nbytes
            if size > HELD_BYTES:
                table, size = take_held(), 0
                writer = writer or ctx.table_writer(0, files.schema)
                writer.write(table)
                del table
        warn_of_doubts(ctx, files.list_doubts())
        table = take_held()
        if writer is None:
            ctx.write_table(0, table, facts=facts)
            return int(table.num_rows)
        if table.num_rows:
            writer.write(table)
    except BaseException:
        if writer is not None:
            writer.close()
        raise
    ctx.end_table(0, writer, facts)
    return writer.rows
