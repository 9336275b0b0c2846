"""Finds numeric columns that were read as text because of a placeholder such as `#N/A`."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.compute as pc

from .artifacts.columns import is_text
from .context import Context
from .preparation import decoded

# Digits with a leading zero are codes, which are rightly text.
NUMBER = r"^\s*[+-]?((0|[1-9]\d*)(\.\d*)?|\.\d+)([eE][+-]?\d+)?\s*$"
PLACEHOLDER = r"(?i)^\s*(#[A-Z/0-9]+[!?]?|n[./]?a\.?|<na>|nan|null|nil|none|missing|unknown|[-?.*]+)\s*$"
PROBE_ROWS = 200


def warn_of_stray_text(ctx: Context, table: pa.Table) -> None:
    declared = ctx.params.get("types") or {}
    for name, column in zip(table.column_names, table.columns, strict=True):
        if not is_text(column.type) or name in declared or _placeholders(column.slice(0, PROBE_ROWS)) is None:
            continue
        found = _placeholders(column)
        if found is not None and 0 < len(found) < len(column) - column.null_count:
            shown = ", ".join(f'"{text}"' for text in pc.unique(found)[:3].to_pylist())
            ctx.warn(
                "numbers_read_as_text",
                f'Column "{name}" holds numbers but is read as text because of {shown} in {len(found)} of its cells. '
                "If that means a missing value, add it to null_tokens, or convert the column with algo_local_cast.",
            )


def _placeholders(column: pa.ChunkedArray) -> pa.ChunkedArray | None:
    """The cells that are not numbers, or None if any of them is real text."""
    cells = decoded(column).drop_null()
    others = cells.filter(pc.invert(pc.match_substring_regex(cells, NUMBER)))
    return others if pc.all(pc.match_substring_regex(others, PLACEHOLDER), min_count=0).as_py() else None
