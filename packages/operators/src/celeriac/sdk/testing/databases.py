"""Prepares SQL operators for a test. They use only connections that it supplies, never those of variables."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from ...errors import InvalidParams
from ..errors import Json
from ..graph import Node
from .references import Filler, list_references, to_plain

SQL_ALGORITHM = re.compile(r"(?:algo_local_)?((?:read|write|execute|check|wait)_sql)")
WRITE_SQL = "algo_local_write_sql"
_STATEMENTS = ("query", "sql", "where")


def read_sql_call(node: Node) -> tuple[str, Json] | None:
    """The algorithm and the written parameters of an SQL operator."""
    wait = node.details.get("wait")
    if isinstance(wait, dict) and "sql" in wait:
        shared = {key: wait[key] for key in ("connection", "parameters") if key in wait}
        return "algo_local_wait_sql", {"query": wait["sql"], **shared}
    found = SQL_ALGORITHM.fullmatch(node.details.get("algo_name", ""))
    return (f"algo_local_{found[1]}", node.details.get("params", {})) if found else None


def bind_values(written: Json, look_up: Callable[[str], Any]) -> Json:
    """As in a run, references stay in the statements, and the operator binds their values in the database's way."""
    statements = {key: written[key] for key in _STATEMENTS if key in written}
    others = {key: value for key, value in written.items() if key not in statements}
    params: Json = to_plain(Filler(look_up, keeps_floats=False).fill(others))
    values = dict(params.get("parameters") or {})
    for name in list_references(statements):
        try:
            values[name] = to_plain(look_up(name))
        except InvalidParams:
            continue  # It stands in a comment, or filling in the operator's arguments would have failed.
    return params | statements | {"parameters": values}
