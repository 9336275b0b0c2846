"""Appends to a log in an object store. `segment-appender.ts` describes the protocol, and both must follow it."""

from __future__ import annotations

import contextlib
import re

from ..errors import OperatorError
from ..storage import storage

MAX_JOINED_BYTES = 1 << 20
JOIN_AT_SEGMENTS, JOIN_AT_END_SEGMENTS = 32, 4
_NAME = re.compile(r"(\d{12})\.jsonl")


class SegmentAppender:
    def __init__(self, uri: str) -> None:
        self._store, self._first = storage.locate(uri)
        self._folder = self._first.removesuffix(".jsonl")
        self._key, self._end = self._first, 0
        self._is_end_listed = False
        self._own: dict[str, bytes] = {}

    def append(self, content: bytes) -> None:
        """After a failure, call it again with the same content: the write may have arrived, and is then recognised."""
        while not self._try_create(content):
            keys, self._end = self._list()
            self._key = self._key_at(self._end) if keys else self._first
            self._own, self._is_end_listed = {}, True
        self._own[self._key] = content
        self._end += len(content)
        self._key, self._is_end_listed = self._key_at(self._end), False
        is_full = sum(map(len, self._own.values())) >= MAX_JOINED_BYTES
        if len(self._own) >= (JOIN_AT_END_SEGMENTS if is_full else JOIN_AT_SEGMENTS):
            self._join()
        if is_full:
            self._own = {}

    def finish(self) -> None:
        """Leaves an empty log if nothing was appended, so that readers can tell it from a lost one."""
        if self._end == 0:
            self._store.create(self._first, b"")
        elif len(self._own) >= JOIN_AT_END_SEGMENTS:
            self._join()

    def _key_at(self, start: int) -> str:
        return f"{self._folder}/{start:012d}.jsonl"

    def _list(self) -> tuple[list[str], int]:
        """The keys of the segments that no joined one covers, and the end of the log."""
        sizes = self._store.list(self._folder)
        first = self._store.head(self._first)
        keys, end = ([], 0) if first is None else ([self._first], first)
        for name, size in sizes.items():
            if (found := _NAME.fullmatch(name)) and int(found[1]) >= end:
                keys.append(f"{self._folder}/{name}")
                end = int(found[1]) + size
        return keys, end

    def _try_create(self, content: bytes) -> bool:
        try:
            is_stored = self._store.create(self._key, content) or self._store.get(self._key) == content
        except FileNotFoundError:  # Another writer has joined the segment that was in the way.
            return False
        if is_stored and self._is_end_listed and self._key not in self._list()[0]:
            self._store.delete(self._key)
            return False
        return is_stored

    def _join(self) -> None:
        (first, *others), content = self._own, b"".join(self._own.values())
        self._own = {}  # A failed write may still arrive, and must not shorten a later join.
        with contextlib.suppress(OSError, OperatorError):  # The log reads the same at every step.
            self._store.put(first, content)
            for key in others:
                self._store.delete(key)
            self._own = {first: content}
