"""Tries connections for `celeriac connections check`. A worker starts it and writes the request to standard input."""

from __future__ import annotations

import json
import os
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus
from typing import Any

from .connections import Connection
from .connections.commands import find_program
from .errors import OperatorError
from .runtime.compat import zip

Check = Callable[[Connection, float], str]

# A driver's own timeout gives the better message, so it gets this much longer to report it.
GRACE_S = 1
REFUSALS = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.PROXY_AUTHENTICATION_REQUIRED)


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    """A redirect would carry the credentials to another server."""

    def redirect_request(self, *_arguments: Any) -> None:
        return None


def check_http(connection: Connection, timeout_s: float) -> str:
    """A base URL often has no page of its own, so only a refusal or a server error fails the check."""
    query = connection.url.partition("?")[2]
    url = f"{connection.address}?{query}" if query else connection.address
    request = urllib.request.Request(url, headers=dict(connection.headers))
    try:
        with urllib.request.build_opener(_NoRedirects).open(request, timeout=timeout_s) as response:
            status = response.status
    except urllib.error.HTTPError as error:
        status = error.code
        error.close()
    except urllib.error.URLError as error:
        raise OperatorError(f"the server cannot be reached: {error.reason}") from None
    if status in REFUSALS:
        raise OperatorError(f"HTTP {status}: the credentials are wrong, or do not allow a request for the base URL")
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR:
        raise OperatorError(f"HTTP {status}: the server has a problem")
    return f"HTTP {status}"


def check_command(connection: Connection, _timeout_s: float) -> str:
    """The program is not started, because that could have effects."""
    return f"{find_program(connection)} is executable"


def check_secret(_connection: Connection, _timeout_s: float) -> str:
    return "is set; only the operator that uses it can tell whether it is valid"


def find_check(connection: Connection) -> Check:
    if connection.kind == "command":
        return check_command
    if connection.kind == "http":
        return check_http
    if connection.kind == "secret":
        return check_secret
    from .data.databases import check

    return check


def check_all(connections: list[Connection], timeout_s: float) -> list[dict[str, Any]]:
    """Tries all at once, so that the timeout holds for the whole check."""
    checks = [(connection, find_check(connection)) for connection in connections]
    deadline = time.monotonic() + timeout_s + GRACE_S
    pool = ThreadPoolExecutor(max(1, len(checks)))
    futures = [pool.submit(check, connection, timeout_s) for connection, check in checks]
    pool.shutdown(wait=False)
    results = []
    for connection, future in zip(connections, futures, strict=True):
        try:
            is_ok, message = True, future.result(max(0, deadline - time.monotonic()))
        except TimeoutError:
            is_ok, message = False, f"no answer within {timeout_s:g} s"
        except Exception as error:
            is_ok, message = False, " ".join(connection.redact(str(error)).split()) or type(error).__name__
        results.append({"name": connection.name, "ok": is_ok, "message": message})
    return results


if __name__ == "__main__":
    asked = json.load(sys.stdin)
    given = [Connection(name, **each) for name, each in asked["connections"].items()]
    print(json.dumps(check_all(given, asked["timeout_s"])), flush=True)
    # A normal exit would wait for the thread of a driver that hangs.
    os._exit(0)
