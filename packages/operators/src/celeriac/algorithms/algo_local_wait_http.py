"""Sends one GET request. The engine repeats it until the server gives the expected answer."""

from __future__ import annotations

import json
import urllib.request
from decimal import Decimal
from http import HTTPStatus
from typing import Any

from ..connections import find_connection
from ..context import Context
from ..data.foreign_values import offer_values
from ..data.http_requests import build_url, describe_status, naming_failures
from ..errors import InvalidInput, OperatorError
from .algo_local_http import encode_query, follow, read_body_values, read_headers, read_text

PENDING_STATUSES = (202, 404, 408, 409, 423, 425, 429)
_MISSING = object()


def run(ctx: Context) -> None:
    connection, path = find_connection(ctx, "connection", ["http"]), ctx.params["path"]
    url = build_url(ctx, "path", connection, path, encode_query(ctx, connection))
    headers = read_headers(ctx, connection) | {name.lower(): value for name, value in connection.headers.items()}
    where = connection.redact(f'connection "{connection.name}", GET /{path.lstrip("/")}')
    request, timeout = urllib.request.Request(url, None, headers), ctx.params["http_timeout"]
    try:
        with naming_failures(connection, where, timeout), follow(connection, request, where, timeout) as response:
            status, (text, fault) = response.status, read_text(response)
    except OperatorError as problem:
        if not problem.retryable:
            raise
        ctx.not_yet(str(problem))
    answer = describe_status(status, where)
    values = [] if fault else read_body_values(text, response.headers.get_content_type())
    body = dict(values).get("body")

    def describe(key: str) -> str:
        found = _pick(body, key)
        if isinstance(found, (dict, list)):
            return f"{answer}; {key} is no single value"
        shown = (
            "missing" if found is _MISSING else found if isinstance(found, str) else json.dumps(found, default=float)
        )
        return f"{answer}; {key} is {connection.redact(shown)[:80]}"

    for key, unwanted in ctx.params["fail_on"].items():
        if _matches(_pick(body, key), unwanted):
            raise InvalidInput(f"{describe(key)}, which fail_on lists")
    if status in PENDING_STATUSES or status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        ctx.not_yet(answer)
    if status >= HTTPStatus.MULTIPLE_CHOICES:
        raise InvalidInput(answer, status=status)
    if fault and (ctx.params["expect"] or ctx.params["fail_on"]):
        raise InvalidInput(f"{answer}; its body cannot be checked, because {fault}")
    for key, wanted in ctx.params["expect"].items():
        if not _matches(_pick(body, key), wanted):
            ctx.not_yet(describe(key))
    print(answer)
    offer_values(ctx, [("status", status), *values], connection)


def _pick(body: Any, key: str) -> Any:
    """Dots lead into mappings and lists. `body` stands for an answer that is a single value."""
    if isinstance(body, list):
        body = {str(index): item for index, item in enumerate(body)}
    if not isinstance(body, dict):
        return _MISSING if key != "body" else body.strip() if isinstance(body, str) else body
    first, _, rest = key.partition(".")
    return body[key] if key in body else _pick(body[first], rest) if first in body else _MISSING


def _matches(found: object, wanted: object) -> bool:
    found = float(found) if isinstance(found, Decimal) else found  # The document holds a float too.
    return found in wanted if isinstance(wanted, list) else found == wanted
