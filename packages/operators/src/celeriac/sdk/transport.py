"""Sends requests to the scheduler, and repeats those that are safe to repeat."""

from __future__ import annotations

import json
import os
import re
import time
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar
from typing import IO, TYPE_CHECKING, Any, TypeVar
from urllib.parse import quote, urlencode, urlsplit

from .errors import ApiError, CeleriacError, Json
from .target import Target

if TYPE_CHECKING:
    import urllib3

T = TypeVar("T")
Body = Mapping[str, Any] | IO[bytes] | None

CONNECT_TIMEOUT_S = 10
READ_TIMEOUT_S = 120
# The scheduler answers an upload after it has read and checked the whole file.
UPLOAD_TIMEOUT_S = 1800
PATIENCE_S = 60
# A server that has never answered is more likely misnamed than restarting.
FIRST_CONTACT_PATIENCE_S = 2

# Set while the command line loads a script only to compile its DAGs.
is_offline: ContextVar[bool] = ContextVar("is_offline", default=False)


class OfflineRequest(BaseException):
    """Ends a script at its first request. It is no Exception, so that the script's own handlers let it pass."""


def route(*parts: str | int) -> str:
    """Joins names into a path below `/api/v1`."""
    if any(part in ("", ".", "..") for part in parts):
        raise CeleriacError('a name or id cannot be empty, "." or ".."')
    return "/".join(quote(str(part), safe="") for part in parts)


class Transport:
    def __init__(self, target: Target) -> None:
        self.target = target
        # A forked child, as in a Celery worker, would read the answers to another one's requests.
        self._pools: dict[int, urllib3.HTTPConnectionPool] = {}
        self._has_answered = False

    def get(self, path: str, **query: object) -> Json:
        return self.send("GET", path, query=query, is_repeatable=True)

    def paginate(self, path: str, **query: object) -> Iterator[Json]:
        """Yields the items of all pages of a list."""
        cursor = None
        while True:
            page = self.get(path, **query, cursor=cursor, limit=200)
            yield from page["items"]
            if (cursor := page["next_cursor"]) is None:
                return

    def send(
        self,
        method: str,
        path: str,
        body: Body = None,
        *,
        query: Mapping[str, object] | None = None,
        key: str | None = None,
        is_repeatable: bool = False,
        patience_s: float = PATIENCE_S,
        origin: Json | None = None,
    ) -> Json:
        """Returns the JSON answer. A request with an idempotency `key` is repeatable."""

        def attempt() -> Json:
            response = self._open(method, path, body, query or {}, key, origin)
            answer = _parse_object(response.read())
            if answer is None:
                raise ApiError(response.status, {"detail": f"{self.target.server} did not answer like a scheduler"})
            return answer

        return self._retry(attempt, is_repeatable or key is not None, patience_s)

    def download(self, path: str, file: IO[bytes]) -> None:
        def attempt() -> None:
            file.seek(0)
            file.truncate()
            for chunk in self._open("GET", path, None, {}, None).stream(1 << 20):
                file.write(chunk)

        self._retry(attempt, is_repeatable=True)
        file.seek(0)

    def _retry(self, attempt: Callable[[], T], is_repeatable: bool, patience_s: float = PATIENCE_S) -> T:
        if is_offline.get():
            raise OfflineRequest
        from urllib3 import exceptions

        failed_at, delay_s = None, 0.2
        while True:
            try:
                return attempt()
            except exceptions.HTTPError as problem:
                error = self._describe_network_failure(problem)
                had_no_effect = isinstance(problem, exceptions.ConnectTimeoutError)
            except ApiError as problem:
                # The server has held the request while a worker writes the file of a view, which may take any time.
                if problem.code == "TABLE_PREPARING":
                    continue
                error, had_no_effect = problem, problem.status == 429
            failed_at = failed_at or time.monotonic()
            wait_s = error.details.get("retry_after_s", delay_s)
            limit_s = patience_s if self._has_answered else min(patience_s, FIRST_CONTACT_PATIENCE_S)
            # Repeating a wrong token would only prolong the throttling.
            may_repeat = error.is_transient and error.code != "AUTH_THROTTLED" and (is_repeatable or had_no_effect)
            if not may_repeat or time.monotonic() + wait_s > failed_at + limit_s:
                raise error
            time.sleep(wait_s)
            delay_s = min(delay_s * 2, 5)

    def _open(
        self,
        method: str,
        path: str,
        body: Body,
        query: Mapping[str, object],
        key: str | None,
        origin: Json | None = None,
    ) -> urllib3.BaseHTTPResponse:
        import urllib3

        headers = {"idempotency-key": _check_header("the idempotency key", key)} if key is not None else {}
        # Without this header, the server reports a waiting operator as running.
        headers["x-celeriac-api"] = "5"
        if self.target.team:
            headers["x-celeriac-team"] = _check_header("the team", self.target.team)
        if origin is not None:
            headers["x-celeriac-origin"] = quote(json.dumps(origin))
        if token := self.target.load_token():
            headers["authorization"] = f"Bearer {_check_header('the API token', token.strip())}"
        content: bytes | IO[bytes] | None = None
        timeout_s = READ_TIMEOUT_S
        if isinstance(body, Mapping):
            content, headers["content-type"] = json.dumps(body, allow_nan=False).encode(), "application/json"
        elif body is not None:
            headers |= {"content-type": "application/octet-stream", "content-length": str(body.seek(0, 2))}
            content, timeout_s = body, UPLOAD_TIMEOUT_S
            body.seek(0)
        given = {name: json.dumps(v) if isinstance(v, bool | dict) else v for name, v in query.items() if v is not None}
        search = urlencode(given, doseq=True)
        if os.getpid() not in self._pools:
            self._pools[os.getpid()] = urllib3.connection_from_url(self.target.server, maxsize=8, blocksize=1 << 18)
        response = self._pools[os.getpid()].urlopen(
            method,
            f"{urlsplit(self.target.server).path}/api/v1/{path}{'?' if search else ''}{search}",
            body=content,
            headers=headers,
            timeout=urllib3.Timeout(connect=CONNECT_TIMEOUT_S, read=timeout_s),
            # Following a redirect could hand the token or the data to another server.
            redirect=False,
            retries=False,
            preload_content=False,
            # This is the default only from urllib3 2 on.
            enforce_content_length=True,
        )
        self._has_answered = True
        if response.status >= 300:
            raise _read_error(response)
        return response

    def _describe_network_failure(self, problem: Exception) -> ApiError:
        from urllib3.exceptions import SSLError

        reason = re.sub(r"^(<[^>]*>|\w+\([^)]*\)): ", "", str(problem))
        detail = f"cannot reach the server at {self.target.server}: {reason}"
        if isinstance(problem, SSLError) and "CERTIFICATE" in reason:
            return ApiError(0, {"code": "TLS", "detail": f"{detail}; for a private CA, set SSL_CERT_FILE"})
        if not self._has_answered:
            detail += "; start one with `celeriac standalone`, or name one with Client(server=…) or CELERIAC_SERVER"
        return ApiError(0, {"code": "NETWORK", "detail": detail})


def _check_header(what: str, value: str) -> str:
    """The HTTP library would quote an invalid value in its own error."""
    if not re.fullmatch(r"[\x21-\x7e]+", value):
        raise CeleriacError(f"{what} must consist of visible ASCII characters")
    return value


def _read_error(response: urllib3.BaseHTTPResponse) -> ApiError:
    body = _parse_object(response.read()) or {}
    if response.status < 400:
        location = response.headers.get("location", "").partition("?")[0]
        body = {"code": "REDIRECT", "detail": f"the server redirects to {location}; use its final address"}
    error = ApiError(response.status, body if "code" in body and "detail" in body else {})
    if (seconds := response.headers.get("retry-after", "")).isdecimal():
        error.details["retry_after_s"] = max(int(seconds), 0.1)
    return error


def _parse_object(content: bytes) -> Json | None:
    try:
        answer = json.loads(content)
    except ValueError:
        return None
    return answer if isinstance(answer, dict) else None
