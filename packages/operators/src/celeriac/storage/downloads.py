"""Reads remote files whose hash is known: from a copy on this host where possible, and checked against the hash."""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
from collections.abc import Callable
from typing import IO

from ..errors import OperatorError
from . import inventory, local_copies
from .store import ArtifactStore

BLOCK_BYTES = 8 << 20
MOST_REMEMBERED = 32


class DamagedObject(OperatorError):
    """The store's content differs from what was committed."""


class Download:
    def __init__(self, uri: str, place: tuple[ArtifactStore, str], sha256: str) -> None:
        self._uri, (self._store, self._key), self._hash = uri, place, f"sha256:{sha256}"
        self._copies = local_copies.current.get()

    def open(self) -> IO[bytes]:
        """A large file that this host cannot keep is read by ranges, and so cannot be checked."""
        with contextlib.suppress(DamagedObject):  # The damage may have happened in transit.
            return self._open_known() or self._fetch()
        return self._fetch()

    def read(self) -> bytes:
        with self.open() as file:
            content = file.read()
            if not isinstance(file, io.BytesIO) and not self._has_copy():
                self._check(hashlib.sha256(content).hexdigest())
        return content

    def copy_to(self, target: IO[bytes]) -> None:
        with self.open() as file:
            self._pour(file, target.write)

    def _open_known(self) -> IO[bytes] | None:
        if (content := inventory.current().contents.get(self._hash)) is not None:
            return io.BytesIO(content)
        return None if self._copies is None else self._copies.open_verified(self._hash)

    def _has_copy(self) -> bool:
        return self._copies is not None and self._hash in self._copies.verified

    def _fetch(self) -> IO[bytes]:
        with contextlib.ExitStack() as stack:
            source = stack.enter_context(self._store.open_read(self._key))
            size = source.seek(0, os.SEEK_END)
            source.seek(0)
            if size < local_copies.LEAST_BYTES:
                return io.BytesIO(self._remember(source.read()))
            if self._copies is not None and self._copies.takes(size):
                copy = local_copies.NewCopy(self._copies)
                stack.callback(copy.discard)
                self._pour(source, lambda block: copy.write(memoryview(block)))
                copy.keep(self._hash)
                self._copies.fetched[self._hash] = size
                if (kept := self._open_known()) is not None:
                    return kept
                source.seek(0)
                self._copies.most_bytes = 0  # Or each further read would download the whole file in vain.
            stack.pop_all()
            return source

    def _remember(self, content: bytes) -> bytes:
        self._check(hashlib.sha256(content).hexdigest())
        contents = inventory.current().contents
        if len(contents) >= MOST_REMEMBERED:
            del contents[next(iter(contents))]
        contents[self._hash] = content
        return content

    def _pour(self, source: IO[bytes], write: Callable[[bytes], object]) -> None:
        digest = hashlib.sha256()
        while block := source.read(BLOCK_BYTES):
            digest.update(block)
            write(block)
        self._check(digest.hexdigest())

    def _check(self, found: str) -> None:
        if f"sha256:{found}" != self._hash:
            raise DamagedObject(
                f"{self._uri} does not match its checksum; restore it from a backup, or compute or upload it again"
            )
