"""The artifact store on S3. Each request is repeated while the store is unreachable; see `outages`."""

from __future__ import annotations

import contextlib
import io
import os
import shutil
from collections.abc import Iterator
from typing import IO, Any, cast

from ..errors import OperatorError
from . import local_copies, outages, s3_client
from .s3_client import PART_BYTES, Entries, RequestRefused
from .store import ArtifactStore

FIRST_BLOCK_BYTES, LARGEST_BLOCK_BYTES = 1 << 20, 16 << 20


class S3Store(ArtifactStore):
    """One bucket. Besides FileNotFoundError, each method may raise StoreUnavailable or StoreRefused."""

    def __init__(self, bucket: str) -> None:
        self.bucket = bucket

    def _send(self, action: str, *arguments: Any) -> Any:
        return outages.retry(lambda: s3_client.send(self.bucket, action, *arguments))

    def open_read(self, key: str) -> IO[bytes]:
        return io.BufferedReader(_Download(self, key))

    def open_write(self, key: str) -> IO[bytes]:
        return cast(IO[bytes], _Upload(self, key))

    def get(self, key: str, start: int = 0, length: int = -1) -> bytes:
        if start == 0 and length < 0:
            return self.fetch(key, None)[0]
        return self.fetch(key, (start, start + length))[0] if length > 0 else super().get(key, start, length)

    def fetch(self, key: str, span: tuple[int, int] | None, etag: str | None = None) -> tuple[bytes, int, str | None]:
        """A range of the object, its size and its ETag. A range beyond the end gives no bytes and the size 0."""
        try:
            return cast("tuple[bytes, int, str | None]", self._send("fetch", key, span, etag))
        except RequestRefused as problem:
            if problem.details["code"] in ("InvalidRange", "416"):
                return b"", 0, None
            if problem.details["code"] in ("PreconditionFailed", "412"):
                raise OperatorError(f"s3://{self.bucket}/{key} was replaced while it was read") from None
            raise

    def head(self, key: str) -> int | None:
        try:
            return cast(int, self._send("head", key)) if key else None
        except FileNotFoundError:
            return None

    def exists(self, key: str) -> bool:
        return self.head(key) is not None or bool(self._send("has_any", key))

    def put(self, key: str, content: bytes | IO[bytes], *, durable: bool = True) -> None:
        self._send("put", key, content)

    def create(self, key: str, content: bytes) -> bool:
        """If a response is lost, the repeated request finds this writer's own object and returns False."""
        try:
            self._send("create", key, content)
        except FileExistsError:
            return False
        return True

    def entries(self, prefix: str, *, recursive: bool = False) -> Entries:
        """The size and the time of the last change by name, and unless `recursive` the names of the folders."""
        objects, folders = self._send("scan", prefix, recursive)
        start = f"{prefix}/" if prefix else ""
        # S3 consoles store a folder as an empty object, and obstore drops the slash at the end of its name.
        parents = {key.rpartition("/")[0] for key in objects}
        files = {key: facts for key, facts in objects.items() if key != prefix and (facts[0] or key not in parents)}
        return {key.removeprefix(start): files[key] for key in files}, [name.removeprefix(start) for name in folders]

    def _scan(self, prefix: str, recursive: bool) -> Iterator[tuple[str, int]]:
        return ((name, size) for name, (size, _) in self.entries(prefix, recursive=recursive)[0].items())

    def delete(self, key: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            self._send("delete", [key])

    def delete_prefix(self, prefix: str) -> None:
        if keys := [f"{prefix}/{name}" for name in self.list(prefix)]:
            self._send("delete", keys)

    def copy(self, source: str, target: str) -> None:
        try:
            self._send("copy", source, target)
        except RequestRefused as problem:
            if problem.details["code"] not in ("EntityTooLarge", "InvalidRequest"):
                raise
            # S3 copies at most 5 GiB in one request.
            with self.open_read(source) as original, self.open_write(target) as copy:
                shutil.copyfileobj(original, copy, PART_BYTES)


class _Download(io.RawIOBase):
    """Reads by ranges, which grow while the reads are sequential. All ranges come from one version of the object."""

    def __init__(self, store: S3Store, key: str) -> None:
        super().__init__()
        self._store, self._key = store, key
        self._block, self._size, self._etag = store.fetch(key, (0, FIRST_BLOCK_BYTES))
        self._block_start = self._position = 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = max(0, offset + (0, self._position, self._size)[whence])
        return self._position

    def readinto(self, buffer: Any) -> int:
        if self._position >= self._size:
            return 0
        offset = self._position - self._block_start
        if not 0 <= offset < len(self._block):
            ahead = 4 * len(self._block) if offset == len(self._block) else 0
            length = min(max(len(buffer), ahead, FIRST_BLOCK_BYTES), LARGEST_BLOCK_BYTES)
            self._block = self._store.fetch(self._key, (self._position, self._position + length), self._etag)[0]
            self._block_start, offset = self._position, 0
        part = memoryview(self._block)[offset : offset + len(buffer)]
        memoryview(buffer).cast("B")[: len(part)] = part
        self._position += len(part)
        return len(part)


class _Upload(io.RawIOBase):
    """Collects the object on this host and uploads it on `close`, so that the upload can start over after an outage."""

    def __init__(self, store: S3Store, key: str) -> None:
        super().__init__()
        self._store, self._key = store, key
        self._spool: IO[bytes] = io.BytesIO()

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        if isinstance(self._spool, io.BytesIO) and self._spool.tell() + memoryview(data).nbytes > PART_BYTES:
            start = self._spool.getvalue()
            self._spool = local_copies.open_scratch_file()
            self._spool.write(start)
        return self._spool.write(data)

    def tell(self) -> int:
        return self._spool.tell()

    def close(self) -> None:
        if self.closed:
            return
        try:
            self._store.put(self._key, self._spool.getvalue() if isinstance(self._spool, io.BytesIO) else self._spool)
        finally:
            self.abandon()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self.close() if kind is None else self.abandon()

    def __del__(self) -> None:
        self.abandon()

    def abandon(self) -> None:
        super().close()
        with contextlib.suppress(OSError):  # A full disk refuses the last buffer too.
            self._spool.close()
