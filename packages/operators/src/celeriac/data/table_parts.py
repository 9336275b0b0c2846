"""Writes an output table that arrives in parts of one schema, in bounded memory."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pyarrow as pa

from ..artifacts.table_writer import TableWriter
from ..context import Context
from ..tabular.row_groups import regroup

HELD_BYTES = 16 * 2**20


def store_parts(ctx: Context, port: int, tables: Iterator[pa.Table], facts: dict[str, object]) -> int:
    """Returns the number of rows. A table that fits into HELD_BYTES is written whole, so that a preview samples it."""
    held: list[pa.Table] = []
    size = 0
    for table in tables:
        held.append(table)
        if (size := size + table.nbytes) > HELD_BYTES:
            break
    else:
        whole = pa.concat_tables(held)
        ctx.write_table(port, whole, facts=facts)
        return int(whole.num_rows)
    writer = ctx.table_writer(port, held[0].schema)
    # A database stops sending while nobody reads, so it always gets the second thread.
    write_groups(writer, regroup(drain(held, tables)), in_background=True)
    ctx.end_table(port, writer, facts)
    return writer.rows


def drain(held: list[pa.Table], rest: Iterator[pa.Table]) -> Iterator[pa.Table]:
    """Both in order, without keeping a table after it was taken."""
    while held:
        yield held.pop(0)
    yield from rest


def write_groups(writer: TableWriter, groups: Iterable[pa.Table], *, in_background: bool) -> None:
    """Gives the table up after an error. `in_background`: each group is written while the next one arrives."""
    try:
        if not in_background:
            for group in groups:
                writer.write(group)
            return
        with ThreadPoolExecutor(1) as background:
            written = background.submit(lambda: None)
            for group in groups:
                written.result()
                written = background.submit(writer.write, group)
            written.result()
    except BaseException:
        with suppress(OSError):
            writer.close()
        raise
