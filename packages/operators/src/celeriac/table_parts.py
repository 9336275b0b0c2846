"""Writes an output table that arrives in parts of one schema, in bounded memory."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pyarrow as pa

from .context import Context

HELD_BYTES = 16 * 2**20


def store_parts(ctx: Context, port: int, tables: Iterator[pa.Table], facts: dict[str, object]) -> int:
    """Returns the number of rows. A table that fits into memory gets all statistics, such as histograms."""
    held: list[pa.Table] = []
    for table in tables:
        held.append(table)
        if sum(each.nbytes for each in held) > HELD_BYTES:
            break
    else:
        whole = pa.concat_tables(held)
        ctx.write_table(port, whole, facts=facts)
        return int(whole.num_rows)
    writer = ctx.table_writer(port, held[0].schema, sample=held[0])
    try:
        while held:
            writer.write(held.pop(0))
        # A database stops sending while nobody reads, so each part is written while the next one arrives.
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
    ctx.end_table(port, writer, facts)
    return writer.rows
