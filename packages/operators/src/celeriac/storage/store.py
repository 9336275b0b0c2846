"""The port for artifact storage, shaped for object stores. Drivers: `disk_store`, `s3_store` and `fsspec_store`.

A key is a decoded, slash-separated name. A prefix is a key's leading segments, without the last slash.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import IO


class ArtifactStore(ABC):
    """Reading, copying or moving a missing object raises FileNotFoundError. Deleting one does nothing."""

    creates_exclusively = True  # Whether `create` has one winner, even among writers in the same instant.

    @abstractmethod
    def open_read(self, key: str) -> IO[bytes]:
        """A seekable reader."""

    @abstractmethod
    def open_write(self, key: str) -> IO[bytes]:
        """Streams a new object. It may be visible while incomplete, so only a later marker proves that it is whole."""

    def get(self, key: str, start: int = 0, length: int = -1) -> bytes:
        """Reads up to `length` bytes from `start`; by default, the whole object."""
        with self.open_read(key) as file:
            if start:
                file.seek(start)
            return file.read(length)

    @abstractmethod
    def head(self, key: str) -> int | None:
        """The size of the object, or None if there is none. A prefix is not an object."""

    @abstractmethod
    def exists(self, key: str) -> bool:
        """True for an object and for a prefix in use. An emptied prefix may linger."""

    @abstractmethod
    def put(self, key: str, content: bytes, *, durable: bool = True) -> None:
        """Replaces the object in one step. Unless it is `durable`, a power cut may lose its content."""

    @abstractmethod
    def create(self, key: str, content: bytes) -> bool:
        """Writes the object unless it exists, and returns whether it did. After an error it may have been written."""

    def list(self, prefix: str, *, recursive: bool = True, after: str = "", limit: int | None = None) -> dict[str, int]:
        """Sizes by name below `prefix`, in name order. For the next page, pass the last name as `after`."""
        return dict(sorted(item for item in self._scan(prefix, recursive) if item[0] > after)[:limit])

    @abstractmethod
    def _scan(self, prefix: str, recursive: bool) -> Iterable[tuple[str, int]]:
        """Names and sizes in any order."""

    @abstractmethod
    def delete(self, key: str) -> None: ...

    @abstractmethod
    def delete_prefix(self, prefix: str) -> None:
        """Cleans up below `prefix`. Objects that this user may not delete can remain."""

    @abstractmethod
    def copy(self, source: str, target: str) -> None:
        """Copies within the store to an unused key. The copy outlives its source."""

    def move(self, source: str, target: str) -> None:
        self.copy(source, target)
        self.delete(source)

    def flush(self, key: str) -> None:  # noqa: B027 (object stores have nothing to flush)
        """Makes an object that another program wrote outlive a power cut."""
