"""Reads and writes tables in PostgreSQL, MySQL and SQLite. A driver is imported when a connection first needs it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from ..connections import Connection
from .database import Database

CONNECT_TIMEOUT_S = 30


@contextmanager
def open_database(
    connection: Connection, *, is_writing: bool, timeout_s: float = CONNECT_TIMEOUT_S
) -> Iterator[Database]:
    """Connects, and turns the driver's errors into ours. Whatever is not committed at the end is rolled back."""
    database = _create_database(connection)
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
