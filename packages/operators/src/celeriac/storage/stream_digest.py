"""The SHA-256 of a stream. Hashing takes as long as encoding Parquet, so a spare core hashes a long stream."""

from __future__ import annotations

import hashlib
from collections import deque
from concurrent.futures import Future, ThreadPoolExecutor

from ..runtime.processors import spare_cores

LONG_BYTES = 4 << 20
BATCH_BYTES = 1 << 20
MOST_WAITING_BYTES = 8 << 20


class StreamDigest:
    def __init__(self) -> None:
        self._hash = hashlib.sha256()
        self._bytes = self._batch_bytes = self._waiting_bytes = 0
        self._batch: list[memoryview] = []
        self._waiting: deque[Future[int]] = deque()
        self._thread: ThreadPoolExecutor | None = None

    def update(self, data: memoryview) -> None:
        self._bytes += len(data)
        if self._thread is None and self._bytes > LONG_BYTES and spare_cores() > 1:
            self._thread = ThreadPoolExecutor(1)
        if self._thread is None:
            self._hash.update(data)
            return
        # The caller may reuse any memory but that of bytes.
        self._batch.append(data if isinstance(data.obj, bytes) else memoryview(bytes(data)))
        self._batch_bytes += len(data)
        if self._batch_bytes >= BATCH_BYTES:
            self._waiting.append(self._thread.submit(self._add, self._batch))
            self._waiting_bytes += self._batch_bytes
            self._batch, self._batch_bytes = [], 0
        self._wait(MOST_WAITING_BYTES)

    def hexdigest(self) -> str:
        self.finish()
        return self._hash.hexdigest()

    def finish(self) -> None:
        """Hashes what is waiting, and ends the thread."""
        if self._thread is not None:
            self._thread.shutdown()
            self._thread = None
        self._wait(0)
        self._add(self._batch)
        self._batch, self._batch_bytes = [], 0

    def _wait(self, most_bytes: int) -> None:
        while self._waiting and self._waiting_bytes > most_bytes:
            self._waiting_bytes -= self._waiting.popleft().result()

    def _add(self, batch: list[memoryview]) -> int:
        for data in batch:
            self._hash.update(data)
        return sum(map(len, batch))
