"""Finds numeric columns that were read as text because of a placeholder such as `?`."""

from __future__ import annotations

from dataclasses import dataclass, field

import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..tabular.columns import decoded, is_text

# Digits with a leading zero are codes, which are rightly text.
NUMBER = r"^\s*[+-]?((0|[1-9]\d*)(\.\d*)?|\.\d+)([eE][+-]?\d+)?\s*$"
PLACEHOLDER = r"(?i)^\s*(#[A-Z/0-9]+[!?]?|n[./]?a\.?|<na>|nan|null|nil|none|missing|unknown|[-?.*]+)\s*$"
PROBE_ROWS = 200
WARNING_CODE = "numbers_read_as_text"


def warn_of_stray_text(ctx: Context, table: pa.Table) -> None:
    stray = StrayText(ctx, table.schema)
    stray.add(table)
    for message in stray.describe():
        ctx.warn(WARNING_CODE, message)


@dataclass
class _Suspect:
    present: int = 0
    placeholders: int = 0
    examples: list[str] = field(default_factory=list)


class StrayText:
    """Watches the text columns of a table that arrives in parts, each until it shows real text."""

    def __init__(self, ctx: Context, schema: pa.Schema) -> None:
        declared = ctx.params.get("types") or {}
        self._suspects = {each.name: _Suspect() for each in schema if is_text(each.type) and each.name not in declared}

    def add(self, part: pa.Table) -> None:
        for name, suspect in list(self._suspects.items()):
            column = part.column(name)
            found = None if _placeholders(column.slice(0, PROBE_ROWS)) is None else _placeholders(column)
            if found is None:
                del self._suspects[name]
                continue
            suspect.present += len(column) - column.null_count
            suspect.placeholders += len(found)
            suspect.examples = list(dict.fromkeys([*suspect.examples, *pc.unique(found)[:3].to_pylist()]))[:3]

    def describe(self) -> list[str]:
        messages = []
        for name, suspect in self._suspects.items():
            if 0 < (count := suspect.placeholders) < suspect.present:
                shown = ", ".join(f'"{text}"' for text in suspect.examples)
                messages.append(
                    f'Column "{name}" holds numbers but is read as text because of {shown} in {count} of its cells. '
                    "If that means a missing value, add it to null_tokens, or convert the column with cast."
                )
        return messages


def _placeholders(column: pa.ChunkedArray) -> pa.ChunkedArray | None:
    """The cells that are not numbers, or None if any of them is real text."""
    cells = decoded(column).drop_null()
    others = cells.filter(pc.invert(pc.match_substring_regex(cells, NUMBER)))
    return others if pc.all(pc.match_substring_regex(others, PLACEHOLDER), min_count=0).as_py() else None
