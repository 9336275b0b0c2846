"""Fails with the rows of a query that break a rule."""

from __future__ import annotations

import json
from typing import Any

from ..context import Context
from ..data.databases import open_operator_database
from ..data.databases.reading import stream_tables
from ..data.databases.statement import Statement
from ..errors import InvalidInput, hiding_traceback
from .algo_local_wait_sql import read_truth

ROWS_IN_MESSAGE, ROWS_IN_LOG = 3, 20
SHOWN_ROW_LIMIT = 500

Row = dict[str, Any]


@hiding_traceback()
def run(ctx: Context) -> None:
    params, rows, failing = ctx.params, 0, 0
    expects_true = params["expect"] == "all_true"
    examples: list[Row] = []
    with open_operator_database(ctx, is_writing=False) as database:
        query = Statement(params["file"] or "query", params["query"], params["parameters"], database.syntax)
        query.require_query()
        with stream_tables(ctx, database, query) as (_, tables):
            for table in tables:
                rows += table.num_rows
                if expects_true:
                    found = [row for row in table.to_pylist() if not _is_true(row)]
                else:
                    found = table.slice(0, ROWS_IN_LOG).to_pylist()
                failing += len(found) if expects_true else table.num_rows
                examples += found[: ROWS_IN_LOG - len(examples)]
    if expects_true and not rows:
        raise InvalidInput("the check fails, because its query has no rows")
    if failing:
        shown = [database.connection.redact(_show(row)) for row in examples]
        print("\n".join([f"the first {len(shown)} of {failing} rows that fail the check:", *shown]))
        message = "1 row fails the check: " if failing == 1 else f"{failing} rows fail the check: "
        message += ", ".join(shown[:ROWS_IN_MESSAGE]) + ("; the log has more" if failing > ROWS_IN_MESSAGE else "")
        if not expects_true and rows == 1 and [*examples[0].values()] in ([0], [1]):
            message += "; if the query answers with true or false, set expect: all_true"
        raise InvalidInput(message, rows=failing)
    print("the check passed")
    ctx.metric("rows", rows)


def _is_true(row: Row) -> bool:
    verdicts = {name: read_truth(cell) for name, cell in row.items()}
    for name, verdict in verdicts.items():
        if verdict is None:
            advice = "select only comparisons, or select the offending rows and leave expect out"
            raise InvalidInput(f'column "{name}" is neither true nor false in {_show(row)}; {advice}')
    return all(verdicts.values())


def _show(row: Row) -> str:
    text = json.dumps(row, ensure_ascii=False, default=str)
    return text if len(text) <= SHOWN_ROW_LIMIT else text[:SHOWN_ROW_LIMIT] + "…"
