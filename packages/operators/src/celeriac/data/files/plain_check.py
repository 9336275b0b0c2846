"""Finds what an upload would read differently from Spark, whose reader takes plain CSV only."""

from __future__ import annotations

from ...tabular.reading import HEAD_BYTES, CsvOptions, marked_encoding
from .dialect import find_dialect
from .layout import find_layout
from .records import is_blank, split_records
from .text_blocks import cut_blocks


def list_irregularities(start: bytes, options: CsvOptions) -> list[str]:
    """Looks at the whole records in the start of a file. Raises InvalidInput for a stray quote among them."""
    head = start.decode(options.encoding or marked_encoding(start), "ignore").removeprefix("\ufeff").encode()
    dialect, _ = find_dialect(head, options)
    if dialect.skip_rows:
        return ["lines above the header"]
    if len(start) < HEAD_BYTES:
        head += b"\n"
    elif b"\n" not in head.strip():
        return []
    _, block = next(cut_blocks(iter([head]), dialect.delimiter, dialect.quote))
    records = list(split_records(block.decode(), dialect, 0))
    layout = find_layout(records, dialect, options)
    found = {
        "decimal commas": layout.notation.decimal == ",",
        "empty rows": len(layout.names) > 1 and any(all(map(is_blank, record.cells)) for record in records),
        "empty columns without a name": layout.width > len(layout.names),
        "a header of several rows": any(doubt.code == "second_header" for doubt in layout.doubts),
    }
    return [what for what, is_found in found.items() if is_found]
