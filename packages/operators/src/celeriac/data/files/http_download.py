"""Downloads a file from the server of an HTTP connection."""

from __future__ import annotations

import contextlib
import gzip
import http.client
import os
import shutil
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from ...connections import Connection
from ...context import Context
from ...errors import InputFileMissing, InvalidInput, OperatorError
from ...storage import uris
from ..http_requests import (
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
from . import file_system
from .listing import DataFile

CHUNK_BYTES = 1 << 20
RETRYABLE = (202, 408, 425, 429, *(status for status in range(500, 600) if status not in (501, 505)))


@contextlib.contextmanager
def download(ctx: Context, connection: Connection, path: str) -> Iterator[DataFile]:
    """The body as a scratch file. Parquet needs random access, and text is read twice."""
    url, name = build_url(ctx, "uri", connection, path), path.partition("?")[0].strip("/") or connection.name
    where, timeout = f'connection "{connection.name}", {name}', ctx.params["http_timeout"]
    with tempfile.TemporaryDirectory(prefix="celeriac-http-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as scratch:
        file = Path(scratch, "body")
        with naming_failures(connection, where, timeout):
            ctx.progress(0, 1, f"requesting {name}")
            with request_file(connection, url, where, timeout) as response:
                _save_body(ctx, response, file, where)
        entry = file_system.describe(uris.from_path(file))
        if entry is None or entry.size == 0:
            raise InvalidInput(f"{where}: the server sent an empty body")
        yield DataFile(name, entry)


def request_file(
    connection: Connection, url: str, where: str, timeout_s: float, coding: str = "gzip"
) -> http.client.HTTPResponse:
    """Follows redirects. Another origin gets no credentials."""
    is_home = True
    for _ in range(MOST_REDIRECTS + 1):
        headers = {"Accept-Encoding": coding, "Cache-Control": "no-cache", **(connection.headers if is_home else {})}
        response = send(urllib.request.Request(url, None, headers), timeout_s)
        if (status := response.status) in (HTTPStatus.OK, HTTPStatus.NON_AUTHORITATIVE_INFORMATION):
            return response
        response.close()
        if (target := find_redirect(url, response)) is None:
            kind = InputFileMissing if status == 404 else OperatorError if status in RETRYABLE else InvalidInput
            message = describe_status(status, where, None if is_home else url)
            raise kind(message, status=status, **read_retry_after(response))
        if urlsplit(target).scheme not in ("https", urlsplit(url).scheme):
            raise InvalidInput(
                f"{where}: a redirect from {urlsplit(url).scheme} to {urlsplit(target).scheme} is refused"
            )
        is_home = is_home and find_origin(target) == find_origin(url)
        url = carry_query(connection, target, is_home)
    raise InvalidInput(f"{where}: the server redirects more than {MOST_REDIRECTS} times")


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
