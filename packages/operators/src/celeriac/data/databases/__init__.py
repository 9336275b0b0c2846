"""Reads and writes tables in PostgreSQL, MySQL and SQLite. A driver is imported when a connection first needs it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from ...connections import DATABASE_KINDS, Connection, find_connection
from .database import Database

if TYPE_CHECKING:
    from ...context import Context

CONNECT_TIMEOUT_S = 30


@contextmanager
def open_database(
    connection: Connection,
    *,
    is_writing: bool,
    timeout_s: float = CONNECT_TIMEOUT_S,
    warn: Callable[[str, str], None] | None = None,
) -> Iterator[Database]:
    """Connects, and turns the driver's errors into ours. Whatever is not committed at the end is rolled back."""
    database = _create_database(connection)
    database.is_writing, database.warn = is_writing, warn or database.warn
    with database.explaining():
        database.connect(timeout_s, is_writing=is_writing)
    try:
        with database.explaining():
            yield database
    except BaseException:
        # A server continues a statement after its client has left.
        database.interrupt()
        raise
    finally:
        database.close()


@contextmanager
def open_operator_database(ctx: Context, *, is_writing: bool) -> Iterator[Database]:
    """Opens the database that the operator's parameter `connection` names."""
    connection = find_connection(ctx, "connection", DATABASE_KINDS)
    with open_database(connection, is_writing=is_writing, warn=ctx.warn) as database:
        yield database


def check(connection: Connection, timeout_s: float) -> str:
    """Logs in and returns the server's version."""
    with open_database(connection, is_writing=False, timeout_s=timeout_s) as database:
        return database.read_version()


def _create_database(connection: Connection) -> Database:
    if connection.kind == "postgresql":
        from .postgresql import Postgresql

        return Postgresql(connection)
    if connection.kind == "mysql":
        from .mysql import Mysql

        return Mysql(connection)
    from .sqlite import Sqlite

    return Sqlite(connection)
