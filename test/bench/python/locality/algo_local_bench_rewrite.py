"""One link of the chain in the locality benchmark: it reads a table and writes it with other content."""

import json
import time
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from celeriac.storage import local_copies, storage

COLUMNS = 25


def bytes_read():
    """What this process has read so far, as the kernel counts it."""
    return int(Path("/proc/self/io").read_text().split()[1])


def run(ctx):
    began_at, cpu_before = time.monotonic(), time.process_time()
    from_store = 0
    if ctx.has_input(0):
        source = ctx.table(0)
        before = bytes_read()
        table = source.read()
        from_store = bytes_read() - before
        if copies := local_copies.current.get():
            from_store -= sum((copies.found | copies.fetched).values())
        # The whole chain would fill 8 GB.
        storage.remove(source.parts[0])
    else:
        numbers = np.random.default_rng(1).random((COLUMNS, ctx.params["bytes"] // 8 // COLUMNS))
        table = pa.table({f"x{index}": column for index, column in enumerate(numbers)})
    ctx.write_table(0, table.set_column(0, "x0", pc.add(table["x0"], 1.0)))
    written = ctx.outputs.list_staged()["0/table.parquet"]
    times = {"seconds": time.monotonic() - began_at, "cpu": time.process_time() - cpu_before}
    with Path(ctx.params["ledger"]).open("a") as ledger:
        print(json.dumps({"read": from_store, "written": written} | times), file=ledger)
