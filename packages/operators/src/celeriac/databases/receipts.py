"""Receipts make a write take effect once. Each is committed together with its rows, in the target's own database."""

from __future__ import annotations

import hashlib
import json
from typing import NamedTuple

from ..context import Context
from ..errors import InvalidInput
from .database import Database
from .target import Identifier, TableName, Target

RECEIPTS_TABLE = "celeriac_writes"
DEFINITION = (
    "id CHAR(64) NOT NULL PRIMARY KEY, run_id TEXT NOT NULL, operator_id TEXT NOT NULL, run_version BIGINT NOT NULL, "
    "content TEXT NOT NULL, row_count BIGINT NOT NULL, written_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP"
)


class Earlier(NamedTuple):
    """A write that this operator of this run has committed. `is_before_rerun`: the user has rerun it since."""

    is_before_rerun: bool
    content: str
    rows: int


class Receipt:
    """The receipt of one operator of one run. Use it only while holding the lock of the target."""

    def __init__(self, ctx: Context, database: Database, target: Target) -> None:
        self._ctx, self._database = ctx, database
        # A retry must find the receipt too, since the answer to a commit can be lost. So the retries used are ignored.
        version, _retries, created_at = (ctx.work_key or "0.0.").split(".", 2)
        self._version = int(version)
        identity = json.dumps([ctx.run_id, created_at, ctx.operator_id, target.name])
        self._id = hashlib.sha256(identity.encode()).hexdigest()
        self._table = database.escape_percent(database.quote_table(_ensure_table(database, target.schema)))

    def find(self) -> Earlier | None:
        sql = f"SELECT run_version, content, row_count FROM {self._table} WHERE id = {self._database.placeholder}"
        for version, content, rows in self._database.execute(sql, self._id):
            return Earlier(int(version) < self._version, content, int(rows))
        return None

    def delete(self) -> None:
        self._database.execute(f"DELETE FROM {self._table} WHERE id = {self._database.placeholder}", self._id)

    def insert(self, content: str, rows: int) -> None:
        values = (self._id, self._ctx.run_id, self._ctx.operator_id, self._version, content, rows)
        marks = ", ".join([self._database.placeholder] * len(values))
        columns = "id, run_id, operator_id, run_version, content, row_count"
        self._database.execute(f"INSERT INTO {self._table} ({columns}) VALUES ({marks})", *values)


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
