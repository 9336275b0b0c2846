"""Warns of CSV that was written for people. Only an upload has the options to read it as it was meant."""

from __future__ import annotations

import re

import pyarrow as pa

from ..artifacts.columns import is_text
from ..compat import zip
from ..context import Context
from ..written_values import number_reader

PROBE_ROWS = 50
WRITTEN_DATE = re.compile(r"\d{1,4}([./-])\d{1,2}\1\d{2,4}( .*)?|\d{1,2}[ -][A-Za-z]{3,9}[ -]\d{2,4}")
TOTAL = re.compile(r"(?i)\s*((grand )?totals?|sum|summe|合计|总计):?\s*")
UPLOAD = "upload the file as a data set, which has options for that"


def warn_of_doubts(ctx: Context, table: pa.Table) -> None:
    """Looks at the first rows and the last one."""
    readers = [number_reader(decimal, None, is_percent_fraction=True) for decimal in ".,"]
    head, declared = table.slice(0, PROBE_ROWS), ctx.params["types"] or {}
    unnamed = [name for at, name in enumerate(table.column_names) if name == f"c{at}"]
    if ctx.params["header"] and 0 < len(unnamed) < table.num_columns:
        ctx.warn("unnamed_column", f'Column "{unnamed[0]}" has no name. If a title is above the header, {UPLOAD}.')
    last = table.column(0)[-1].as_py() if table.num_rows and is_text(table.field(0).type) else None
    if last is not None and TOTAL.fullmatch(last):
        ctx.warn("total_row", f'The last row, "{last}", is read as data. To drop it, {UPLOAD}.')
    for name, column in zip(head.column_names, head.columns, strict=True):
        if name in declared or not is_text(column.type):
            continue
        cells = [cell.strip() for cell in column.drop_null().to_pylist()]
        example = next((cell for cell in cells if not re.fullmatch(r"-?[0-9]*\.?[0-9]*", cell)), None)
        if example is not None and all(
            WRITTEN_DATE.fullmatch(cell) or any(read(cell) is not None for read in readers) for cell in cells
        ):
            advice = "Convert it with cast, or declare it as string in types."
            ctx.warn("written_values", f'Column "{name}" is read as text because of "{example[:80]}". {advice}')
