"""Sends one request to the server of an HTTP connection."""

from __future__ import annotations

import codecs
import contextlib
import http.client
import json
import re
import urllib.request
import uuid
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, urlencode

from ..connections import Connection, find_connection
from ..context import Context
from ..data.finished_work import record_finished_work
from ..data.foreign_values import format_value, offer_values, parse_json
from ..data.http_bodies import encode_body, list_pairs
from ..data.http_requests import (
    MOST_REDIRECTS,
    build_url,
    carry_query,
    describe_status,
    find_origin,
    find_redirect,
    naming_failures,
    read_retry_after,
    send,
)
from ..errors import InvalidInput, OperatorError

MOST_BODY_BYTES = 1 << 20
SHOWN_BODY_CHARS = 500
HEADER_NAME = re.compile(r"[A-Za-z0-9!#$%&'*+.^_`|~-]+")
# These frame the message, or make a proxy send it to another host or path.
RESERVED_HEADER = re.compile(
    r"host|content-length|transfer-encoding|connection|upgrade|te|trailer|expect|accept-encoding|proxy-.*"
    r"|forwarded|x-forwarded-.*|x-original-ur[il]|x-rewrite-url"
)


def run(ctx: Context) -> None:
    connection, method = find_connection(ctx, "connection", ["http"]), ctx.params["method"]
    url = build_url(ctx, "path", connection, ctx.params["path"], encode_query(ctx, connection))
    headers = {"idempotency-key": make_idempotency_key(ctx), **read_headers(ctx, connection)}
    headers |= {name.lower(): value for name, value in connection.headers.items()}
    content, content_type = encode_body(ctx, headers.get("content-type", ""))
    where = connection.redact(f'connection "{connection.name}", {method} /{ctx.params["path"].lstrip("/")}')
    timeout = ctx.params["http_timeout"]
    request = urllib.request.Request(url, content, content_type | headers, method=method)
    with naming_failures(connection, where, timeout), follow(connection, request, where, timeout) as response:
        status, (text, fault) = response.status, read_text(response)
    if not HTTPStatus.OK <= status < HTTPStatus.MULTIPLE_CHOICES:
        said = " ".join(connection.redact(text).split())[:SHOWN_BODY_CHARS]
        message = describe_status(status, where) + (f"; the server said: {said}" if said else "")
        is_transient = status >= HTTPStatus.INTERNAL_SERVER_ERROR or status in (408, 429)
        raise (OperatorError if is_transient else InvalidInput)(message, status=status, **read_retry_after(response))
    print(describe_status(status, where))
    values: list[tuple[str, Any]] = [("status", status)]
    if fault is None:
        values += read_body_values(text, response.headers.get_content_type())
    else:
        ctx.warn("value_left_out", f"other operators cannot read the response's body, because {fault}")
    offer_values(ctx, values, connection)
    record_finished_work(ctx)


def encode_query(ctx: Context, connection: Connection) -> str:
    for name in ctx.params["query"]:
        if name in connection.options:
            raise ctx.invalid("query", f'connection "{connection.name}" already sets the query parameter "{name}"')
    pairs = [(name, format_value(value)) for name, value in list_pairs(ctx.params["query"])]
    return urlencode(pairs, quote_via=quote)


def read_headers(ctx: Context, connection: Connection) -> dict[str, str]:
    """The document's headers, with their names in lower case."""
    headers = {}
    for name, value in ctx.params["headers"].items():
        if not HEADER_NAME.fullmatch(name):
            raise ctx.invalid("headers", f"{name[:80]!r} is not the name of a header")
        # Some servers take an underscore for a hyphen.
        folded = name.lower().replace("_", "-")
        if RESERVED_HEADER.fullmatch(folded):
            raise ctx.invalid("headers", f"a document cannot set {name}; if the server needs it, use the connection")
        own = {key.lower().replace("_", "-"): text for key, text in connection.headers.items()}
        # The document repeats the content type to have its references encoded for it.
        is_repeated = folded == "content-type" and own.get(folded, "").split(";")[0] == str(value).split(";")[0]
        if folded in own and not is_repeated:
            raise ctx.invalid("headers", f'connection "{connection.name}" already sets {name}')
        if re.search("[^ -~]", format_value(value)):
            raise ctx.invalid("headers", f"{name} can hold only printable ASCII, and no line break; encode its value")
        headers[name.lower()] = format_value(value)
    return headers


def make_idempotency_key(ctx: Context) -> str:
    """The same for all retries, and in a resumed child run. A rerun is meant to act again, and changes the version."""
    version, _retries, created_at = (ctx.work_key or "0.0.").split(".", 2)
    version = str((ctx.work or {}).get("call_version", version))
    return str(uuid.uuid5(uuid.NAMESPACE_URL, json.dumps([ctx.run_id, created_at, version, ctx.operator_id])))


def follow(
    connection: Connection, request: urllib.request.Request, where: str, timeout_s: float
) -> http.client.HTTPResponse:
    """Follows redirects within the connection's origin."""
    for _ in range(MOST_REDIRECTS + 1):
        url, method, content, headers = request.full_url, request.get_method(), request.data, dict(request.headers)
        response = send(request, timeout_s)
        if (target := find_redirect(url, response)) is None:
            return response
        response.close()
        answer = describe_status(response.status, where)
        if (origin := find_origin(target)) != find_origin(url):
            place = "{}://{}:{}".format(*origin)
            raise InvalidInput(
                f"{answer} leads to {place}, another origin; give the connection that URL if you trust it"
            )
        if response.status == HTTPStatus.SEE_OTHER and method != "HEAD":
            method, content = "GET", None
            headers.pop("Content-type", None)
        elif response.status in (HTTPStatus.MOVED_PERMANENTLY, HTTPStatus.FOUND) and method not in ("GET", "HEAD"):
            # Clients turn this into a GET, which succeeds without doing anything.
            place = connection.redact(target.partition("?")[0])
            raise InvalidInput(
                f"{answer} leads to {place}, and does not say whether to repeat the {method}; fix the path"
            )
        request = urllib.request.Request(carry_query(connection, target, True), content, headers, method=method)
    raise InvalidInput(f"{where}: the server redirects more than {MOST_REDIRECTS} times")


def read_text(response: http.client.HTTPResponse) -> tuple[str, str | None]:
    """The body, or the reason why it is no use."""
    content = response.read(MOST_BODY_BYTES + 1)
    if len(content) > MOST_BODY_BYTES:
        return "", f"it has more than {MOST_BODY_BYTES >> 20} MiB; download data with read_file"
    if response.length:
        raise http.client.IncompleteRead(content)
    charset = response.headers.get_content_charset("utf-8")
    try:
        return content.removeprefix(codecs.BOM_UTF8).decode(charset), None
    except (UnicodeError, LookupError):
        return "", f"it is not text in {charset[:40]}"


def read_body_values(text: str, media_type: str) -> list[tuple[str, Any]]:
    """The keys come before the whole body, which doubles them and may not fit any more."""
    body: Any = text
    # Many servers declare JSON as text or HTML.
    if media_type.endswith("json") or text.lstrip().startswith(("{", "[")):
        with contextlib.suppress(ValueError):
            body = parse_json(text)
    keys = [(name, value) for name, value in body.items() if name != "body"] if isinstance(body, dict) else []
    return [*keys, ("body", body)]
