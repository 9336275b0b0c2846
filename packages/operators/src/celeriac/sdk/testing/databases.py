"""Decides which SQL operators a test runs. They use only connections that it supplies, never those of variables."""

from __future__ import annotations

import re
from collections.abc import Callable, Container, Iterable
from typing import Any

from ...connections.named_connections import list_connection_names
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


def may_expect_no_writes(connection: str, nodes: Iterable[Node], replaced: Container[str]) -> bool:
    """Whether the test may date from when `write_sql` wrote nothing, so that its connection may be a real one.

    Such a test had to replace all other SQL operators, and supplied connections for Python operators.
    """
    has_other_use = False
    for node in nodes:
        call = read_sql_call(node)
        if call is None and node.details.get("algo_name") not in ("python", "algo_local_python"):
            continue
        names = [str(call[1].get("connection"))] if call else list(list_connection_names(node.details["params"]))
        if not any(name.lower() == connection or "${{" in name for name in names):
            continue
        if call is None or node.id in replaced or f"{node.id}.0" in replaced:
            has_other_use = True
        elif call[0] != WRITE_SQL and "when" not in node.details:
            return False
    return has_other_use
