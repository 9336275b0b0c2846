"""Frames on a control connection: 4-byte big-endian length, then a UTF-8 JSON object with "v" and "type"."""

from __future__ import annotations

import json
import select
import socket
import struct
from typing import Any

VERSION = 1
MAX_BYTES = 1 << 20
# The values of a task may hold the lists of a for_each.
MAX_RESULT_BYTES = 16 << 20
_LENGTH = struct.Struct(">I")


class FrameTooLong(ValueError):
    """What is to be sent does not fit into a frame."""


class ProtocolError(Exception):
    """The other side sent something that is no frame of this version."""


def encode(kind: str, limit: int = MAX_BYTES, **fields: Any) -> bytes:
    """A frame. Raises FrameTooLong when it would exceed `limit`; ValueError for numbers that JSON does not have."""
    frame = {"v": VERSION, "type": kind, **fields}
    body = json.dumps(frame, ensure_ascii=False, separators=(",", ":"), allow_nan=False).encode("utf-8", "replace")
    if len(body) > limit:
        raise FrameTooLong(f"a {kind} frame of {len(body)} bytes exceeds {limit}")
    return _LENGTH.pack(len(body)) + body


def decode(body: bytes) -> dict[str, Any]:
    try:
        frame = json.loads(body)
    except ValueError as problem:
        raise ProtocolError(f"a frame is not JSON: {problem}") from problem
    if not isinstance(frame, dict) or frame.get("v") != VERSION or not isinstance(frame.get("type"), str):
        raise ProtocolError("a frame must be an object with v = 1 and a type")
    return frame


class Connection:
    """A blocking connection that carries frames."""

    def __init__(self, stream: socket.socket) -> None:
        self.stream = stream
        self._buffer = bytearray()

    @classmethod
    def open(cls, path: str) -> Connection:
        stream = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        stream.connect(path)
        return cls(stream)

    def fileno(self) -> int:
        return self.stream.fileno()

    def send(self, kind: str, **fields: Any) -> None:
        self.stream.sendall(encode(kind, **fields))

    def receive(self) -> dict[str, Any] | None:
        """The next frame; None when the other side closed. An exception from a signal handler loses no bytes."""
        while (frame := self.buffered()) is None:
            if not self.fill():
                return None
        # A frame can announce raw bytes, which follow it.
        if (count := frame.pop("raw_bytes", None)) is not None:
            while len(self._buffer) < count:
                if not self.fill():
                    return None
            frame["raw"] = bytes(self._buffer[:count])
            del self._buffer[:count]
        return frame

    def fill(self) -> bool:
        """Reads once what is there (blocking); False at the end of the stream."""
        chunk = self.stream.recv(65536)
        self._buffer += chunk
        return bool(chunk)

    def has_more(self) -> bool:
        """Whether the other side has sent more than was received, or has closed. It takes nothing and never waits."""
        if self._buffer:
            return True
        poll = select.poll()
        poll.register(self.stream, select.POLLIN)
        return bool(poll.poll(0))

    def buffered(self) -> dict[str, Any] | None:
        """The next complete frame that was read already. Raises ProtocolError."""
        if len(self._buffer) < _LENGTH.size:
            return None
        (length,) = _LENGTH.unpack_from(self._buffer)
        if length > MAX_BYTES:
            raise ProtocolError(f"a frame of {length} bytes exceeds {MAX_BYTES}")
        end = _LENGTH.size + length
        if len(self._buffer) < end:
            return None
        body = bytes(self._buffer[_LENGTH.size : end])
        del self._buffer[:end]
        return decode(body)

    def close(self) -> None:
        self.stream.close()
