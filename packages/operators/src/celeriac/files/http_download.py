"""Downloads a file from the server of an HTTP connection."""

from __future__ import annotations

import contextlib
import gzip
import http.client
import os
import re
import shutil
import ssl
import tempfile
import urllib.error
import urllib.request
import zlib
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path
from urllib.parse import quote, unquote, urljoin, urlsplit

from ..artifacts import uris
from ..connections import SECRET_OPTION, Connection
from ..context import Context
from ..errors import InputFileMissing, InvalidInput, OperatorError
from . import file_system
from .listing import DataFile

CHUNK_BYTES = 1 << 20
MOST_REDIRECTS = 5
REDIRECTS = (301, 302, 303, 307, 308)
RETRYABLE = (202, 408, 425, 429, *(status for status in range(500, 600) if status not in (501, 505)))
URL_SAFE = "%/:@!$&'()*+,;=?"


@contextlib.contextmanager
def download(ctx: Context, connection: Connection, path: str) -> Iterator[DataFile]:
    """The body as a scratch file. Parquet needs random access, and text is read twice."""
    url, name = _build_url(ctx, connection, path), path.partition("?")[0].strip("/") or connection.name
    where, timeout = f'connection "{connection.name}", {name}', ctx.params["http_timeout"]
    with tempfile.TemporaryDirectory(prefix="celeriac-http-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as scratch:
        file = Path(scratch, "body")
        with _naming_failures(connection, where, timeout):
            ctx.progress(0, 1, f"requesting {name}")
            with _request(connection, url, where, timeout) as response:
                _save_body(ctx, response, file, where)
        entry = file_system.describe(uris.from_path(file))
        if entry is None or entry.size == 0:
            raise InvalidInput(f"{where}: the server sent an empty body")
        yield DataFile(name, entry)


def _build_url(ctx: Context, connection: Connection, given: str) -> str:
    path, _, query = given.partition("?")
    # Servers differ in how often they decode, and some take a backslash for a slash or `..;` for `..`.
    decoded = path
    while decoded != (again := unquote(decoded)):
        decoded = again
    if re.search(r"://|^//|\\|[\x00-\x1f\x7f]|(^|/)\.\.\s*(;|/|$)", decoded):
        problem = f'must be a path below the base URL of connection "{connection.name}", without a host or ".."'
        raise ctx.invalid("uri", problem)
    for pair in query.split("&"):
        if (key := unquote(pair.partition("=")[0])) in connection.options:
            raise ctx.invalid("uri", f'connection "{connection.name}" already sets the query parameter "{key}"')
    base = connection.address
    address = f"{base.rstrip('/')}/{_encode(path.lstrip('/'))}" if path.strip("/") else base
    return _with_query(address, [*connection.url.partition("?")[2].split("&"), _encode(query)])


def _encode(text: str) -> str:
    """Keeps valid percent-encoding, so a path may be copied from a browser or typed as it is."""
    return quote(re.sub(r"%(?![0-9A-Fa-f]{2})", "%25", text), safe=URL_SAFE)


def _with_query(address: str, pairs: list[str]) -> str:
    query = "&".join(filter(None, pairs))
    return quote(f"{address}?{query}" if query else address, safe=URL_SAFE + "[]")


def _find_origin(url: str) -> tuple[str, str | None, int]:
    parts = urlsplit(url)
    return parts.scheme, parts.hostname, parts.port or (443 if parts.scheme == "https" else 80)


def _request(connection: Connection, url: str, where: str, timeout_s: float) -> http.client.HTTPResponse:
    # Only these handlers: the default ones follow redirects with all headers, and open file: and ftp: URLs.
    opener = urllib.request.OpenerDirector()
    for handler in (urllib.request.ProxyHandler, urllib.request.HTTPHandler, urllib.request.HTTPSHandler):
        opener.add_handler(handler())
    is_home = True
    for _ in range(MOST_REDIRECTS + 1):
        headers = {"Accept-Encoding": "gzip", "Cache-Control": "no-cache", **(connection.headers if is_home else {})}
        response: http.client.HTTPResponse = opener.open(urllib.request.Request(url, None, headers), None, timeout_s)
        if response.status in (HTTPStatus.OK, HTTPStatus.NON_AUTHORITATIVE_INFORMATION):
            return response
        response.close()
        if response.status not in REDIRECTS or "Location" not in response.headers:
            raise _describe_status(response.status, where, None if is_home else url)
        # http.client decodes headers as Latin-1.
        target = urljoin(url, quote(response.headers["Location"], safe=URL_SAFE + "[]#", encoding="latin-1"))
        if urlsplit(target).scheme not in ("https", urlsplit(url).scheme):
            raise InvalidInput(
                f"{where}: a redirect from {urlsplit(url).scheme} to {urlsplit(target).scheme} is refused"
            )
        is_home = is_home and _find_origin(target) == _find_origin(url)
        url = _carry_query(connection, target, is_home)
    raise InvalidInput(f"{where}: the server redirects more than {MOST_REDIRECTS} times")


def _carry_query(connection: Connection, url: str, is_home: bool) -> str:
    """The connection's query follows a redirect within its origin. Elsewhere its secrets go, even if echoed."""
    parts = urlsplit(url)
    address = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{parts.path}"
    pairs = parts.query.split("&")
    if is_home:
        keys = {pair.partition("=")[0] for pair in pairs}
        own = connection.url.partition("?")[2].split("&")
        return _with_query(address, [*pairs, *(pair for pair in own if pair.partition("=")[0] not in keys)])
    secrets = {pair for pair in connection.options.items() if SECRET_OPTION.search(pair[0]) and pair[1]}
    kept = [pair for pair in pairs if not any(f"{key}={value}" in unquote(unquote(pair)) for key, value in secrets)]
    return _with_query(address, kept)


def _describe_status(status: int, where: str, elsewhere: str | None) -> OperatorError:
    message = f"{where}: HTTP {status} {http.client.responses.get(status, '')}".rstrip()
    if elsewhere is not None:
        scheme, host, port = _find_origin(elsewhere)
        message += f" after a redirect to {scheme}://{host}:{port}, which gets no credentials"
    elif status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        message += "; check the connection's credentials on the worker"
    if status == HTTPStatus.NOT_FOUND:
        return InputFileMissing(message, status=status)
    return (OperatorError if status in RETRYABLE else InvalidInput)(message, status=status)


def _save_body(ctx: Context, response: http.client.HTTPResponse, file: Path, where: str) -> None:
    coding = response.headers.get("Content-Encoding", "identity").strip().lower()
    if coding not in ("", "identity", "gzip", "x-gzip"):
        raise InvalidInput(f"{where}: the server sent the content encoding {coding[:40]}, and only gzip is supported")
    size, done = response.length, 0
    sent = file.with_name("packed") if "gzip" in coding else file
    with sent.open("wb") as out:
        while chunk := response.read1(CHUNK_BYTES):
            done += out.write(chunk)
            ctx.progress(done, max(size or 0, done) + 1, f"downloaded {done / 1e6:,.1f} MB")
    if size is not None and done < size:
        raise OperatorError(f"{where}: the download was cut off after {done:,} of {size:,} bytes")
    if sent != file:
        with gzip.open(sent) as packed, file.open("wb") as out:
            shutil.copyfileobj(packed, out, CHUNK_BYTES)
        sent.unlink()


@contextlib.contextmanager
def _naming_failures(connection: Connection, where: str, timeout_s: float) -> Iterator[None]:
    """Causes are not chained, because they may quote the URL with its secrets."""
    try:
        yield
    except (http.client.IncompleteRead, EOFError, zlib.error, gzip.BadGzipFile):
        raise OperatorError(f"{where}: the download was cut off or damaged") from None
    except (urllib.error.URLError, http.client.HTTPException, ConnectionError, TimeoutError, ssl.SSLError) as problem:
        cause = problem.reason if isinstance(problem, urllib.error.URLError) else problem
        if isinstance(cause, TimeoutError):
            raise OperatorError(f"{where}: the server sent nothing for {timeout_s:g} s; see http_timeout") from None
        if isinstance(cause, ssl.SSLCertVerificationError):
            advice = "for a private authority, set SSL_CERT_FILE on the worker"
            raise InvalidInput(f"{where}: the certificate is refused ({cause.verify_message}); {advice}") from None
        raise OperatorError(f"{where}: the request failed: {connection.redact(str(cause))[:200]}") from None
    except ValueError:
        raise InvalidInput(f"{where}: a header of the connection or the target of a redirect is malformed") from None
