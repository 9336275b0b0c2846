"""The artifact store on any fsspec file system, such as HDFS, or S3 where obstore is not installed."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import IO, Any, cast

from .store import ArtifactStore


class FsspecStore(ArtifactStore):
    """Keys are the file system's own paths, which include the bucket."""

    creates_exclusively = False

    def __init__(self, filesystem: Any) -> None:
        self._fs = filesystem

    def open_read(self, key: str) -> IO[bytes]:
        return cast(IO[bytes], self._fs.open(key, "rb"))

    def open_write(self, key: str) -> IO[bytes]:
        return cast(IO[bytes], self._fs.open(self._prepare(key), "wb"))

    def head(self, key: str) -> int | None:
        try:
            facts = self._fs.info(key)
        except FileNotFoundError:
            return None
        return None if facts["type"] == "directory" else int(facts["size"] or 0)

    def exists(self, key: str) -> bool:
        return bool(self._fs.exists(key))

    def put(self, key: str, content: bytes, *, durable: bool = True) -> None:
        with self.open_write(key) as file:
            file.write(content)

    def create(self, key: str, content: bytes) -> bool:
        """One step where the store can create exclusively. Elsewhere two writers in the same instant may both write."""
        if self.exists(key):  # some stores overlook a mode that they do not know, and overwrite
            return False
        try:
            self._fs.pipe_file(key, content, mode="create")
        except FileExistsError:
            return False
        except (TypeError, ValueError, NotImplementedError):  # others, or their fsspec, refuse it
            self.put(key, content)
        return True

    def _scan(self, prefix: str, recursive: bool) -> Iterator[tuple[str, int]]:
        self._fs.invalidate_cache(prefix)
        folder = prefix.rstrip("/") + "/"
        for path, facts in self._fs.find(prefix, maxdepth=None if recursive else 1, detail=True).items():
            if path.startswith(folder) and not path.endswith("/"):  # S3 consoles store folders as empty objects.
                yield path.removeprefix(folder), facts["size"]

    def delete(self, key: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            self._fs.rm(key)

    def delete_prefix(self, prefix: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            self._fs.rm(prefix, recursive=True)

    def copy(self, source: str, target: str) -> None:
        self._fs.cp_file(source, self._prepare(target))

    def move(self, source: str, target: str) -> None:
        self._fs.mv(source, self._prepare(target))  # HDFS and SFTP rename without copying.

    def _prepare(self, key: str) -> str:
        self._fs.makedirs(key.rpartition("/")[0], exist_ok=True)
        return key
