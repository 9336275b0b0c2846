"""Runs a query once. The engine repeats it until the first cell of its first row is true."""

from __future__ import annotations

import datetime as dt
import decimal
import re
from typing import Any

from ..context import Context
from ..data.databases import open_operator_database
from ..data.databases.reading import read_first_row
from ..data.databases.statement import Statement
from ..data.foreign_values import offer_values
from ..errors import InvalidInput

TRUE_WORDS = ("true", "t", "yes", "y", "on")
FALSE_WORDS = ("false", "f", "no", "n", "off", "")
NUMBER = re.compile(r"[-+]?\d+(\.\d*)?")
DATE = re.compile(r"\d{4}-\d\d-\d\d([ t]\d\d:\d\d.*)?")


def run(ctx: Context) -> None:
    with open_operator_database(ctx, is_writing=False) as database:
        connection = database.connection
        query = Statement("query", ctx.params["query"], ctx.params["parameters"], database.syntax)
        query.require_query()
        row = read_first_row(ctx, database, query)
    if row is None:
        ctx.not_yet("the query has no rows")
    cell = next(iter(row.values()))
    shown = "NULL" if cell is None else repr(cell) if isinstance(cell, (str, bytes)) else str(cell).lower()
    sentence = f"the query's first cell is {connection.redact(shown)[:80]}"
    verdict = read_truth(cell)
    if verdict is None:
        advice = "select a comparison first, as in status = 'done'"
        raise InvalidInput(f"{sentence}, which is neither true nor false; {advice}")
    if not verdict:
        ctx.not_yet(sentence)
    print(sentence)
    offer_values(ctx, row.items(), connection)


def read_truth(cell: Any) -> bool | None:
    """None for a cell such as 'pending', since either guess could be wrong. A date is true, as from max(loaded_at)."""
    if cell is None or isinstance(cell, (int, float, decimal.Decimal)):
        return bool(cell)
    if isinstance(cell, dt.date):
        return True
    if cell in (b"\x00", b"\x01"):
        return bool(cell[0])
    text = (cell.decode(errors="replace") if isinstance(cell, bytes) else str(cell)).strip().lower()
    if NUMBER.fullmatch(text):
        return float(text) != 0
    # SQLite has dates only as text.
    return True if text in TRUE_WORDS or DATE.fullmatch(text) else False if text in FALSE_WORDS else None
