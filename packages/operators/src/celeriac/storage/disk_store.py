"""The artifact store on a file system. Jobs use it before they import any library, so it needs none."""

from __future__ import annotations

import contextlib
import io
import os
import secrets
import shutil
import stat
from collections.abc import Iterator
from typing import IO, Any

from ..runtime import system
from .store import ArtifactStore

WRITEBACK_BYTES = 16 << 20


class DiskStore(ArtifactStore):
    """Creates the folders that a key names. Writing a key without folders fails if `root` is missing."""

    def __init__(self, root: str) -> None:
        self._root = root.rstrip("/") + "/"

    def open_read(self, key: str) -> IO[bytes]:
        return open(self._root + key, "rb")

    def open_write(self, key: str) -> IO[bytes]:
        return _DurableFile(self._prepare(key), "wb")

    def head(self, key: str) -> int | None:
        facts = self._stat(key)
        return facts.st_size if facts and stat.S_ISREG(facts.st_mode) else None

    def exists(self, key: str) -> bool:
        return self._stat(key) is not None

    def put(self, key: str, content: bytes, *, durable: bool = True) -> None:
        path = self._prepare(key)
        with _write_draft(path, content, durable) as draft:
            os.replace(draft, path)

    def create(self, key: str, content: bytes) -> bool:
        path = self._prepare(key)
        with _write_draft(path, content, durable=True) as draft:
            try:
                link_or_copy(draft, path)
            except FileExistsError:
                return False
        return True

    def _scan(self, prefix: str, recursive: bool) -> Iterator[tuple[str, int]]:
        try:
            entries = list(os.scandir(self._root + prefix))
        except (FileNotFoundError, NotADirectoryError):
            return
        for entry in entries:
            if entry.is_file():
                with contextlib.suppress(FileNotFoundError):
                    yield entry.name, entry.stat().st_size
            elif recursive and entry.is_dir(follow_symlinks=False):
                below = self._scan(f"{prefix}/{entry.name}", recursive)
                yield from ((f"{entry.name}/{name}", size) for name, size in below)

    def delete(self, key: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._root + key)

    def delete_prefix(self, prefix: str) -> None:
        shutil.rmtree(self._root + prefix, ignore_errors=True)

    def copy(self, source: str, target: str) -> None:
        link_or_copy(self._root + source, self._prepare(target))

    def move(self, source: str, target: str) -> None:
        """Also moves a whole prefix in one step, which fails if the target prefix holds anything."""
        os.rename(self._root + source, self._prepare(target))

    def flush(self, key: str) -> None:
        descriptor = os.open(self._root + key, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def _stat(self, key: str) -> os.stat_result | None:
        try:
            return os.stat(self._root + key)
        except (FileNotFoundError, NotADirectoryError, ValueError):
            return None

    def _prepare(self, key: str) -> str:
        folder = key.rpartition("/")[0]
        if folder and not self.exists(folder):
            os.makedirs(self._root + folder, exist_ok=True)
        return self._root + key


@contextlib.contextmanager
def _write_draft(path: str, content: bytes, durable: bool) -> Iterator[str]:
    """Schedulers recognise this name when they sweep the drafts of cache pointers."""
    draft = f"{path}.{secrets.token_hex(8)}"
    try:
        with _DurableFile(draft, "xb") if durable else open(draft, "xb") as file:
            file.write(content)
        yield draft
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(draft)


def link_or_copy(source: str, target: str) -> None:
    """Raises FileExistsError if the target exists."""
    try:
        os.link(source, target)
    except OSError:  # Not every file system has hard links, and each limits their number.
        with open(source, "rb") as original, _DurableFile(target, "xb") as copy:
            shutil.copyfileobj(original, copy, 1 << 20)


class _DurableFile(io.FileIO):
    """A run is recorded as succeeded right after its artifacts are written: they must outlive a power cut."""

    _waiting = 0

    def write(self, data: Any) -> int:
        view, written = memoryview(data).cast("B"), 0
        while written < len(view):  # a raw write may be short
            written += super().write(view[written:])
        self._waiting += written
        if self._waiting >= WRITEBACK_BYTES:
            self._waiting = 0
            system.start_writeback(self.fileno())  # The disk works meanwhile, so `close` waits less.
        return written

    def close(self) -> None:
        try:
            if not self.closed:
                os.fsync(self.fileno())
        finally:
            super().close()
