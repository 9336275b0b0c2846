"""The artifact store on a file system. Jobs use it before they import any library, so it needs none."""

from __future__ import annotations

import contextlib
import io
import os
import secrets
import shutil
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from .store import ArtifactStore


class DiskStore(ArtifactStore):
    """Creates the folders that a key names. Writing a key without folders fails if `root` is missing."""

    def __init__(self, root: Path) -> None:
        self._root = root

    def open_read(self, key: str) -> IO[bytes]:
        return (self._root / key).open("rb")

    def open_write(self, key: str) -> IO[bytes]:
        return _DurableFile(self._prepare(key), "wb")

    def head(self, key: str) -> int | None:
        try:
            facts = (self._root / key).stat()
        except (FileNotFoundError, NotADirectoryError):
            return None
        return facts.st_size if stat.S_ISREG(facts.st_mode) else None

    def exists(self, key: str) -> bool:
        return (self._root / key).exists()

    def put(self, key: str, content: bytes, *, durable: bool = True) -> None:
        path = self._prepare(key)
        with _write_draft(path, content, durable) as draft:
            draft.replace(path)

    def create(self, key: str, content: bytes) -> bool:
        path = self._prepare(key)
        with _write_draft(path, content, durable=True) as draft:
            try:
                _link_or_copy(draft, path)
            except FileExistsError:
                return False
        return True

    def _scan(self, prefix: str, recursive: bool) -> Iterator[tuple[str, int]]:
        try:
            entries = list(os.scandir(self._root / prefix))
        except (FileNotFoundError, NotADirectoryError):
            return
        for entry in entries:
            if entry.is_file():
                with contextlib.suppress(FileNotFoundError):
                    yield entry.name, entry.stat().st_size
            elif recursive and entry.is_dir(follow_symlinks=False):
                below = self._scan(str(Path(prefix, entry.name)), recursive)
                yield from ((f"{entry.name}/{name}", size) for name, size in below)

    def delete(self, key: str) -> None:
        (self._root / key).unlink(missing_ok=True)

    def delete_prefix(self, prefix: str) -> None:
        shutil.rmtree(self._root / prefix, ignore_errors=True)

    def copy(self, source: str, target: str) -> None:
        _link_or_copy(self._root / source, self._prepare(target))

    def move(self, source: str, target: str) -> None:
        """Also moves a whole prefix in one step, which fails if the target prefix holds anything."""
        (self._root / source).rename(self._prepare(target))

    def flush(self, key: str) -> None:
        descriptor = os.open(self._root / key, os.O_RDONLY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)

    def _prepare(self, key: str) -> Path:
        path = self._root / key
        if "/" in key:
            path.parent.mkdir(parents=True, exist_ok=True)
        return path


@contextlib.contextmanager
def _write_draft(path: Path, content: bytes, durable: bool) -> Iterator[Path]:
    """Schedulers recognise this name when they sweep the drafts of cache pointers."""
    draft = path.with_name(f"{path.name}.{secrets.token_hex(8)}")
    try:
        with _DurableFile(draft, "xb") if durable else draft.open("xb") as file:
            file.write(content)
        yield draft
    finally:
        draft.unlink(missing_ok=True)


def _link_or_copy(source: Path, target: Path) -> None:
    """Raises FileExistsError if the target exists."""
    try:
        os.link(source, target)
    except OSError:  # Not every file system has hard links, and each limits their number.
        with source.open("rb") as original, _DurableFile(target, "xb") as copy:
            shutil.copyfileobj(original, copy, 1 << 20)


class _DurableFile(io.FileIO):
    """A run is recorded as succeeded right after its artifacts are written: they must outlive a power cut."""

    def write(self, data: Any) -> int:
        view, written = memoryview(data).cast("B"), 0
        while written < len(view):  # a raw write may be short
            written += super().write(view[written:])
        return written

    def close(self) -> None:
        try:
            if not self.closed:
                os.fsync(self.fileno())
        finally:
            super().close()
