"""Notices when an older due time writes over the rows of a later one.

Each write leaves a mark among the receipts, with its due time and the extent of its rows. The id of a mark begins with
the table and the due time, so the later marks are one range of the primary key. Ids have only digits, which every
collation sorts alike.
"""

from __future__ import annotations

import datetime as dt
import hashlib
import itertools
import json
import re
from typing import NamedTuple

import pyarrow as pa

from ...context import Context
from ..work import describe_overwrite
from .database import Database
from .receipts import Receipt
from .statement import Statement
from .target import Target, TargetColumn

MOST_MARKS = 10_000
WHOLE_TABLE = "all"
DATE = re.compile(r"\d{4}-\d\d-\d\d([ T][\d:.+Z-]+)?")
TEXT_TYPE = re.compile(r"(character|n?(var)?char|(tiny|medium|long)?text)\b[^\[]*", re.IGNORECASE)

# For each column: its first and last time, or a hash of its only value. Other columns tell no rows apart.
Extent = dict[str, list[str]]


class Mark(NamedTuple):
    """`extent` is None without rows. `replaced` is WHOLE_TABLE or a hash of the condition, if the write replaced."""

    due_at: str
    extent: Extent | None
    replaced: str | None


class WriteOrder:
    """Use it only while holding the lock of the target. It does nothing in a run without a due time."""

    def __init__(self, ctx: Context, database: Database, target: Target, receipt: Receipt) -> None:
        self._ctx, self._database, self._target, self._receipt = ctx, database, target, receipt
        self._due_at = ctx.due_at.astimezone(dt.timezone.utc) if ctx.due_at else None
        self._prefix = _to_digits(target.name if database.syntax.folds_names else target.name.lower(), 24)
        self._time = re.sub(r"\D", "", self._due_at.isoformat(timespec="milliseconds"))[:17] if self._due_at else ""
        self._note_id = _to_digits(receipt.id, 64)
        self.later = self._load_later() if self._due_at else []

    def _load_later(self) -> list[Mark]:
        # The marks of a table that was dropped stand for nothing.
        first = f"{self._prefix}{self._time:9<40}" if self._target.columns else f"{self._prefix:0<64}"
        rows = f"FROM {self._receipt.table} WHERE id > '{first}' AND id < '{self._prefix:9<64}'"
        found = self._database.execute(f"SELECT content {rows} ORDER BY id LIMIT {MOST_MARKS}")
        if found and not self._target.columns:
            self._database.execute(f"DELETE {rows}")
            return []
        return [Mark(*json.loads(content)[:3]) for (content,) in found]

    def measure(self, table: str, columns: list[TargetColumn], where: Statement | None = None) -> Extent | None:
        """The extent of the rows of a quoted table, or None if there are none."""
        if self._due_at is None:
            return {}
        database, ordered = self._database, list(filter(_is_ordered, columns))
        bounds = ""
        for column, function in itertools.product(ordered, ("MIN", "MAX")):
            bound = f"{function}({database.quote(column.name)})"
            # Python has no value for a time such as PostgreSQL's infinity.
            is_time = column.type is not None and pa.types.is_temporal(column.type)
            bounds += f", RTRIM(CAST({bound} AS CHAR(40)))" if is_time else f", {bound}"
        select = f"SELECT COUNT(*){bounds} FROM {table}"
        with database.explaining(where or str(self._target)):
            ((count, *cells),) = database.execute_where(select, where) if where else database.execute(select)
        extent: Extent = {}
        for at, name in enumerate(each.name for each in ordered):
            low, high = map(str, cells[2 * at : 2 * at + 2])
            if DATE.fullmatch(low) and DATE.fullmatch(high):
                extent[name] = sorted([low.replace("T", " "), high.replace("T", " ")])
            elif low == high:
                extent[name] = [_to_digits(low.casefold().rstrip(), 6)]
        return extent if int(count) else None

    def record(self, written: Extent | None, changed: Extent | None, replaced: str | None = None) -> None:
        """`changed` is the extent of the existing rows that the write has updated or deleted."""
        if self._due_at is None:
            return

        def is_undone(mark: Mark) -> bool:
            # In the order of due times, a later replacement would have removed the new rows.
            if written is not None and mark.replaced and mark.replaced in (WHOLE_TABLE, replaced):
                return True
            is_inside = bool(mark.replaced and written) and _overlaps(mark.extent, written)
            return is_inside or _overlaps(mark.extent, changed)

        if undone := [mark.due_at for mark in self.later if is_undone(mark)]:
            message = describe_overwrite(self._ctx, str(self._target), undone[0], undone[-1])
            if self._ctx.params["mode"] == "upsert" and not self._ctx.params.get("newer_by"):
                message += ". To keep the newer rows next time, set newer_by"
            self._ctx.warn("newer_data_overwritten", message)
            self._store(self._note_id, message)
        else:
            self.repeat_warning()
        content = json.dumps(Mark(self._due_at.isoformat(), written, replaced))
        self._store(f"{self._prefix}{self._time}{_to_digits(content, 23)}", content)

    def repeat_warning(self) -> None:
        """A retry or a second rerun finds nothing left to overwrite, but its result replaces the one that warned."""
        if self.later and (message := self._load(self._note_id)):
            self._ctx.warn("newer_data_overwritten", message)

    def _load(self, row_id: str) -> str | None:
        found = self._database.execute(f"SELECT content FROM {self._receipt.table} WHERE id = '{row_id}'")
        return str(found[0][0]) if found else None

    def _store(self, row_id: str, content: str) -> None:
        if self._load(row_id) is None:
            self._receipt.insert_row(row_id, 0, content, 0)


def hash_condition(where: Statement | None) -> str:
    if where is None:
        return WHOLE_TABLE
    return _to_digits(json.dumps([[token.text, token.value] for token in where.tokens if token.is_code]), 16)


def _overlaps(one: Extent | None, other: Extent | None) -> bool:
    if one is None or other is None:
        return False
    pairs = [(one[name], other[name]) for name in one.keys() & other.keys()]
    return all(len(a) != len(b) or (a[0] <= b[-1] and b[0] <= a[-1]) for a, b in pairs)


def _is_ordered(column: TargetColumn) -> bool:
    """PostgreSQL has no MIN for types such as uuid, boolean and json."""
    checks = (pa.types.is_integer, pa.types.is_date, pa.types.is_timestamp)
    is_plain = column.type is not None and any(check(column.type) for check in checks)
    return is_plain or TEXT_TYPE.fullmatch(column.declared) is not None


def _to_digits(text: str, length: int) -> str:
    return f"{int(hashlib.sha256(text.encode()).hexdigest(), 16) % 10**length:0{length}}"
