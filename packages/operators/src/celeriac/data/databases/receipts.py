"""Receipts make a write take effect once. Each is committed together with its rows, in the target's own database."""

from __future__ import annotations

import hashlib
from typing import NamedTuple

from ...context import Context
from ...errors import InvalidInput
from ..work import Work
from .database import Database
from .target import Identifier, TableName, Target

RECEIPTS_TABLE = "celeriac_writes"
DEFINITION = (
    "id CHAR(64) NOT NULL PRIMARY KEY, run_id TEXT NOT NULL, operator_id TEXT NOT NULL, run_version BIGINT NOT NULL, "
    "content TEXT NOT NULL, row_count BIGINT NOT NULL, written_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP"
)


class Earlier(NamedTuple):
    """A write that this piece of work has committed. `is_before_rerun`: the user has rerun or replaced it since."""

    is_before_rerun: bool
    content: str
    rows: int
    run_id: str
    is_forgotten: bool = False

    def name_run(self, ctx: Context) -> str:
        if self.is_forgotten:
            return "a run of this due time that Celeriac no longer knows, because of a restore or retention,"
        return "this run" if self.run_id == ctx.run_id else f"run {self.run_id}, which this one repeats,"


class Receipt:
    """The receipt of one operator's piece of work. Use it only while holding the lock of the target."""

    def __init__(self, ctx: Context, database: Database, target: Target) -> None:
        self._ctx, self._database = ctx, database
        self._work = Work(ctx, target.name)
        self.id = self._work.id
        self._versions: dict[str, int] = {}
        self._content_id: str | None = None
        self.table = database.quote_table(_ensure_table(database, target.schema))
        self._table = database.escape_percent(self.table)

    def find(self) -> Earlier | None:
        work = self._work
        ids = [*work.ids, *work.lasting_ids]
        marks = ", ".join([self._database.placeholder] * len(ids))
        columns = "id, run_version, content, row_count, run_id, operator_id"
        rows = self._database.execute(f"SELECT {columns} FROM {self._table} WHERE id IN ({marks})", *ids)
        self._versions = {row[0]: int(row[1]) for row in rows}
        for receipt_id, version, content, count, run_id, operator in sorted(rows, key=lambda row: ids.index(row[0])):
            if receipt_id in work.lasting_ids:
                return Earlier(True, content, int(count), run_id, is_forgotten=True)
            # After a list has shifted, the id of a position leads to the receipt of another item.
            if operator in (work.label, work.former_operator, self._ctx.operator_id):
                return Earlier(work.is_before_rerun(receipt_id, int(version)), content, int(count), run_id)
        return None

    def find_renamed(self, content: str, rows: int) -> Earlier | None:
        """Looks for an append of the same rows by this due time before a restore, under any operator's id."""
        work, database = self._work, self._database
        if work.nameless_id is None:
            return None
        row_id = hashlib.sha256(f"{work.nameless_id} {content}".encode()).hexdigest()
        select = f"SELECT content, run_id FROM {self._table} WHERE id = {database.placeholder}"
        for created_at, run_id in database.execute(select, row_id):
            # Two writers of one run may append the same rows on purpose.
            return None if created_at == work.created_at else Earlier(True, content, rows, run_id, is_forgotten=True)
        self._content_id = row_id
        return None

    def delete(self) -> None:
        for receipt_id in {self.id, self._work.own_id, *self._work.lasting_ids}:
            self._delete(receipt_id)

    def insert(self, content: str, rows: int) -> None:
        work = self._work
        versions = {self.id: work.choose_version(self._versions.get(self.id, 0))}
        versions |= dict.fromkeys(work.lasting_ids, work.run_version)
        for receipt_id, version in versions.items():
            self.insert_row(receipt_id, version, content, rows)
        if self._content_id is not None:
            self.insert_row(self._content_id, 0, work.created_at, 0)

    def insert_row(self, row_id: str, version: int, content: str, rows: int) -> None:
        values = (row_id, self._ctx.run_id, self._work.label, version, content, rows)
        marks = ", ".join([self._database.placeholder] * len(values))
        columns = "id, run_id, operator_id, run_version, content, row_count"
        self._database.execute(f"INSERT INTO {self._table} ({columns}) VALUES ({marks})", *values)

    def _delete(self, receipt_id: str) -> None:
        self._database.execute(f"DELETE FROM {self._table} WHERE id = {self._database.placeholder}", receipt_id)


def _ensure_table(database: Database, schema: str) -> Target:
    """Creates the table in a transaction of its own, so that writers of other tables need not wait for ours."""
    table = database.resolve(TableName(Identifier(schema), Identifier(RECEIPTS_TABLE)))
    if table.columns:
        return table
    create = f"CREATE TABLE IF NOT EXISTS {database.quote_table(table)} ({DEFINITION}){database.table_options}"
    try:
        with database.explaining(f"{table}, which makes each write happen once, cannot be created"):
            database.lock(table)
            database.execute(create)
            database.commit()
    except InvalidInput as problem:
        raise InvalidInput(f"{problem}. Ask for SELECT, INSERT and DELETE on it after: {create}") from None
    return table
