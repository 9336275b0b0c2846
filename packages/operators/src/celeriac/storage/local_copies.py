"""Copies of files on a disk of this host, so that an operator need not fetch what was written or read here before.

Tables are copied from any store; models and data sets from object stores. The store stays the truth: a copy is found
by the hash that the store gives, so it cannot be stale.

Processes share the directory without locks, since a copy appears by a rename and an open file
outlives its removal.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import logging
import os
import secrets
import tempfile
import time
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path
from typing import IO, TYPE_CHECKING

from ..runtime import system
from ..runtime.compat import file_digest

if TYPE_CHECKING:
    import pyarrow as pa

LEAST_BYTES = 1 << 20
UNUSED_S = 24 * 3600

log = logging.getLogger("celeriac")
current: ContextVar[LocalCopies | None] = ContextVar("local_copies", default=None)


class LocalCopies:
    """The directory as one attempt uses it. `found` and `fetched` give the sizes of what it read, by hash."""

    def __init__(self, directory: str, most_bytes: int) -> None:
        self.directory, self.most_bytes = Path(directory), most_bytes
        self.found: dict[str, int] = {}
        self.fetched: dict[str, int] = {}
        self.verified: set[str] = set()
        self.keeps_writes = True

    def takes(self, size: int) -> bool:
        return LEAST_BYTES <= size <= self.most_bytes

    def path(self, data_hash: str) -> Path:
        """Copies are not flushed to the disk, so those from before the last boot are not to be found."""
        return self.directory / hashlib.sha256(system.read_boot_id() + data_hash.encode()).hexdigest()

    def has(self, data_hash: str, size: int) -> bool:
        try:
            return self.path(data_hash).stat().st_size == size
        except OSError:
            return False

    def open(self, data_hash: str, size: int) -> pa.OSFile | None:
        import pyarrow as pa

        if not self.has(data_hash, size):
            return None
        try:
            os.utime(self.path(data_hash))
            file = pa.OSFile(str(self.path(data_hash)))
        except OSError:
            return None
        if data_hash not in self.fetched:
            self.found[data_hash] = size
        return file

    def open_verified(self, data_hash: str) -> IO[bytes] | None:
        """Hashes the copy at its first use in this attempt, and removes it if it is damaged."""
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            os.utime(self.path(data_hash))
            file = stack.enter_context(self.path(data_hash).open("rb"))
            if data_hash not in self.verified:
                if "sha256:" + file_digest(file, "sha256").hexdigest() != data_hash:
                    log.warning("a damaged copy in %s is fetched again", self.directory)
                    self.drop(data_hash)
                    return None
                self.verified.add(data_hash)
                self.found[data_hash] = file.tell()
                file.seek(0)
            stack.pop_all()
            return file
        self.verified.discard(data_hash)
        return None

    def drop(self, data_hash: str) -> None:
        self.found.pop(data_hash, None)
        with contextlib.suppress(OSError):
            self.path(data_hash).unlink()

    def trim(self, most_bytes: int) -> None:
        """Removes the copies that were unused longest, and with them what killed processes have left half written."""
        files = []
        for path in self.directory.iterdir():
            with contextlib.suppress(FileNotFoundError):
                facts = path.stat()
                files.append((facts.st_mtime, facts.st_size, path))
        total = 0
        for used_at, size, path in sorted(files, reverse=True):
            total += size
            if total > most_bytes or used_at < time.time() - UNUSED_S:
                path.unlink(missing_ok=True)


class NewCopy:
    """A copy that is being written. It is given up when it outgrows the directory or the disk refuses it."""

    def __init__(self, copies: LocalCopies) -> None:
        self._copies, self._bytes = copies, 0
        self._path = copies.directory / f"{secrets.token_hex(8)}.partial"
        self._file: IO[bytes] | None = None
        try:
            copies.directory.mkdir(mode=0o700, exist_ok=True)
            self._file = os.fdopen(os.open(self._path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb")
        except OSError as problem:
            self._fail(problem)

    def write(self, data: memoryview) -> None:
        if self._file is None:
            return
        self._bytes += len(data)
        try:
            if self._bytes > self._copies.most_bytes:
                self.discard()
            else:
                self._file.write(data)
        except OSError as problem:
            self._fail(problem)

    def keep(self, data_hash: str) -> None:
        if self._file is None or not self._copies.takes(self._bytes):
            self.discard()
            return
        try:
            self._file.close()
            self._path.rename(self._copies.path(data_hash))
            self._copies.verified.add(data_hash)
            self._copies.trim(self._copies.most_bytes)
        except OSError as problem:
            self._fail(problem)

    def _fail(self, problem: OSError) -> None:
        log.warning("no copy of the file is kept in %s: %s", self._copies.directory, problem.strerror)
        self.discard()
        if problem.errno in (errno.ENOSPC, errno.EDQUOT):
            # Only a new copy evicts old ones, so these would otherwise keep the disk full for ever.
            with contextlib.suppress(OSError):
                self._copies.trim(0)

    def discard(self) -> None:
        file, self._file = self._file, None
        if file is not None:
            with contextlib.suppress(OSError), contextlib.closing(file):
                self._path.unlink()


@contextlib.contextmanager
def skip_writes() -> Iterator[None]:
    """For files that nobody reads later, whose copies would only evict useful ones."""
    copies = current.get() or LocalCopies("", 0)
    before, copies.keeps_writes = copies.keeps_writes, False
    try:
        yield
    finally:
        copies.keeps_writes = before


def open_scratch_file() -> IO[bytes]:
    """A large temporary file without a name. The disk of the copies is preferred, since /tmp may be memory."""
    copies = current.get()
    if copies is not None and os.access(copies.directory, os.W_OK):
        return tempfile.TemporaryFile(dir=copies.directory)
    return tempfile.TemporaryFile(dir=os.environ.get("CELERIAC_SCRATCH_DIR"))
