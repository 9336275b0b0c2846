"""Keeps connections to one server open, with the standard library alone: the wheel for Celery has no other."""

from __future__ import annotations

import os
import selectors
import ssl
import weakref
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from http.client import HTTPConnection, HTTPException, HTTPSConnection, IncompleteRead
from typing import IO
from urllib.parse import urlsplit

from ..runtime import __version__

CONNECT_TIMEOUT_S = 10
MAX_IDLE = 8


class NetworkError(Exception):
    def __init__(self, cause: Exception, *, was_sent: bool) -> None:
        super().__init__(str(cause) or type(cause).__name__)
        self.was_sent = was_sent
        self.is_untrusted = isinstance(cause, ssl.SSLCertVerificationError)


class Response:
    def __init__(self, connection: HTTPConnection, release: Callable[[HTTPConnection], None]) -> None:
        self._connection, self._release = connection, release
        self._response = connection.getresponse()
        self.status, self.headers = self._response.status, self._response.headers

    def read(self) -> bytes:
        return b"".join(self.stream(1 << 20))

    def stream(self, size: int) -> Iterator[bytes]:
        try:
            while chunk := self._response.read(size):
                yield chunk
            # `read` with a size does not report a body that ends early.
            if self._response.length:
                raise IncompleteRead(b"", self._response.length)
        except BaseException as problem:
            self._response.close()
            self._connection.close()
            if isinstance(problem, OSError | HTTPException):
                raise NetworkError(problem, was_sent=True) from problem
            raise
        self._release(self._connection)


class Pool:
    """Threads can share it. It follows no redirect, which could hand the token or the data to another server."""

    def __init__(self, server: str) -> None:
        self._url = urlsplit(server)
        self._tls = ssl.create_default_context() if self._url.scheme == "https" else None
        self._idle: list[tuple[int, HTTPConnection]] = []
        weakref.finalize(self, _close_all, self._idle)

    def request(
        self, method: str, path: str, body: bytes | IO[bytes] | None, headers: Mapping[str, str], timeout_s: float
    ) -> Response:
        connection = self._take_idle() or self._connect()
        try:
            connection.sock.settimeout(timeout_s)
            # A server that refuses an upload answers before it has read it.
            with suppress(ConnectionError, ssl.SSLEOFError):
                sent = {"user-agent": f"celeriac-python/{__version__}", **headers}
                connection.request(method, self._url.path + path, body, sent)
            return Response(connection, self._release)
        except (OSError, HTTPException) as problem:
            connection.close()
            raise NetworkError(problem, was_sent=True) from problem

    def _connect(self) -> HTTPConnection:
        host, size = self._url.netloc.rpartition("@")[2], 1 << 18
        try:
            connection = (
                HTTPConnection(host, timeout=CONNECT_TIMEOUT_S, blocksize=size)
                if self._tls is None
                else HTTPSConnection(host, timeout=CONNECT_TIMEOUT_S, blocksize=size, context=self._tls)
            )
            connection.connect()
        except (OSError, HTTPException, UnicodeError) as problem:
            raise NetworkError(problem, was_sent=False) from problem
        return connection

    def _take_idle(self) -> HTTPConnection | None:
        while True:
            try:
                owner, connection = self._idle.pop()
            except IndexError:
                return None
            # The children of a Celery worker would otherwise read each other's answers.
            if owner == os.getpid() and not _is_closed_by_server(connection):
                return connection
            connection.close()

    def _release(self, connection: HTTPConnection) -> None:
        if connection.sock is not None and len(self._idle) < MAX_IDLE:
            self._idle.append((os.getpid(), connection))
        else:
            connection.close()


def _is_closed_by_server(connection: HTTPConnection) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return bool(selector.select(0))


def _close_all(idle: list[tuple[int, HTTPConnection]]) -> None:
    for _, connection in idle:
        connection.close()
