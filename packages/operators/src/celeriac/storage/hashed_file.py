"""A file that is hashed while it is written, so that it is never held in memory or read back."""

from __future__ import annotations

import io
from typing import Any

from . import inventory, local_copies
from .stream_digest import StreamDigest


class HashedFile(io.RawIOBase):
    """Also keeps a copy on a host that keeps copies. Given the file's `uri`, it records the file for its commit."""

    def __init__(self, file: Any, uri: str | None = None) -> None:
        super().__init__()
        self._file, self._uri, self.digest, self.bytes = file, uri, StreamDigest(), 0
        copies = local_copies.current.get()
        self._copy = local_copies.NewCopy(copies) if copies is not None and copies.keeps_writes else None

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        view = memoryview(data).cast("B")
        self._file.write(view)
        self.digest.update(view)
        if self._copy is not None:
            self._copy.write(view)
        self.bytes += len(view)
        return len(view)

    def tell(self) -> int:
        return self.bytes

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self.close() if kind is None else self.abandon()

    def __del__(self) -> None:
        self.abandon()

    def close(self) -> None:
        if self.closed:
            return
        super().close()
        self.digest.finish()
        if self._copy is not None:
            self._copy.keep("sha256:" + self.digest.hexdigest())
        self._file.close()
        if self._uri is not None:
            inventory.record(self._uri, {"bytes": self.bytes, "sha256": self.digest.hexdigest()})

    def abandon(self) -> None:
        """Half a file is neither uploaded nor kept as a copy."""
        if self.closed:
            return
        super().close()
        self.digest.finish()
        if self._copy is not None:
            self._copy.discard()
        getattr(self._file, "abandon", self._file.close)()
