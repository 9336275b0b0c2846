"""Parses the blocks of a CSV file side by side. Arrow's own streaming reader keeps little more than one core busy."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import closing, suppress
from typing import Any, Optional

import pyarrow as pa
import pyarrow.csv as pacsv

from ..runtime.parallel import map_ahead

# Arrow's options for a stretch of the file, by whether it starts with the header.
Settings = Callable[[bool], dict[str, Any]]
# The offset in the file, the content, and whether it has a quote. The content is None if a line is too long.
Block = tuple[int, Optional[pa.Buffer], bool]


def parse_blocks(file: Any, settings: Settings, block_bytes: int) -> Generator[pa.Table, None, None]:
    """The rows of a file, block by block. Raises ArrowInvalid.

    Blocks are cut at line breaks, without a look at quotes. From the first cut that may be inside quotes, the streaming
    reader takes over. Cuts depend on the file alone, and not on the number of threads.
    """

    def parse(block: Block) -> tuple[int, pa.Table | None]:
        start, content, has_quote = block
        if content is not None:
            options = settings(start == 0)
            options["read_options"].block_size = content.size + 1
            options["parse_options"].newlines_in_values = has_quote  # It costs a further pass.
            with suppress(pa.ArrowInvalid):
                table = pacsv.read_csv(pa.BufferReader(content), **options)
                return start, None if _may_end_in_quotes(table) else table
        return start, None

    with closing(map_ahead(parse, _cut_blocks(file, block_bytes), depth=8)) as parsed:
        for start, table in parsed:
            if table is None:
                file.seek(start)
                break
            yield table
        else:
            return
    with pacsv.open_csv(file, **settings(start == 0)) as reader:
        yield from (pa.Table.from_batches([batch]) for batch in reader)


def _cut_blocks(file: Any, block_bytes: int) -> Iterator[Block]:
    """A block starts with the previous line break, or Arrow would drop a U+FEFF that starts its first cell."""
    start, size = 0, file.seek(0, 2)
    for end in range(block_bytes, size + block_bytes, block_bytes):
        file.seek(start)
        content = file.read(end - start)
        length = len(content) if end >= size else content.rfind(b"\n") + 1
        if length <= 1:
            yield start, None, False
            return
        yield start, pa.py_buffer(content).slice(0, length), b'"' in content
        start += length - 1


def _may_end_in_quotes(table: pa.Table) -> bool:
    """An open quote takes the block's last line break into its last cell, which only a text column accepts."""
    last = table.columns[-1]
    return table.num_rows == 0 or (pa.types.is_string(last.type) and (last[-1].as_py() or "").endswith("\n"))
