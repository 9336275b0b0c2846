"""The log of one attempt: a bounded buffer, and a thread that stores it every few seconds."""

from __future__ import annotations

import functools
import json
import logging
import threading
import time
from collections.abc import Callable

from ..errors import StoreUnavailable
from ..masking import Masker, create_masker
from ..storage import storage, uris
from .segments import SegmentAppender

MAX_LINE_CHARS = 16 << 10
MAX_BUFFERED_BYTES = 4 << 20
MAX_LOG_BYTES = 64 << 20
SHORTEST_PAUSE_S, LONGEST_PAUSE_S, PAUSE_PER_AGE = 2.0, 5.0, 1 / 30
MAX_WAIT_S, GIVE_UP_AFTER_S = 30, 3600


class AttemptLog:
    """A log that cannot be written never fails its attempt."""

    def __init__(self, uri: str, attempt_id: str, masker: Masker | None = None) -> None:
        # A printed line is masked for Celery's log first, and for this one when its newline follows.
        self.mask = functools.lru_cache(maxsize=2)((masker or create_masker()).mask_text)
        self._uri, self._tag = uri, attempt_id[-8:]
        self._lock = threading.RLock()  # A signal handler may print while the lock is held.
        self._partial = {"stdout": "", "stderr": ""}
        self._lines: list[bytes] = []
        self._buffered = self._total = self._dropped = 0
        self._closed_at: float | None = None
        self._wake = threading.Event()
        self._thread = threading.Thread(target=self._store_lines, name="celeriac-log", daemon=True)
        self._thread.start()

    def write(self, stream: str, text: str) -> None:
        with self._lock:
            *lines, rest = (self._partial[stream] + text).split("\n")
            self._partial[stream] = rest[: MAX_LINE_CHARS + 1]
            for line in lines:
                self._add(stream, line)

    def close(self, last_note: str | None = None) -> None:
        """Waits until the log is stored. If the store is unreachable, the thread goes on after half a minute."""
        for stream, rest in self._partial.items():
            if rest:
                self.write(stream, "\n")
        if last_note is not None:
            with self._lock:
                self._add("system", last_note)
        self._closed_at = time.monotonic()
        self._wake.set()
        self._thread.join(MAX_WAIT_S)

    def _add(self, stream: str, text: str) -> None:
        if self._total >= MAX_LOG_BYTES:
            return
        line = self._encode(stream, self.mask(text if len(text) <= MAX_LINE_CHARS else f"{text[:MAX_LINE_CHARS]}…"))
        if self._buffered + len(line) > MAX_BUFFERED_BYTES:
            self._dropped += 1
            return
        self._lines.append(line)
        self._buffered += len(line)
        self._total += len(line)
        if self._total >= MAX_LOG_BYTES:
            self._lines.append(self._encode("system", f"the log was truncated at {MAX_LOG_BYTES >> 20} MiB"))
        if self._buffered >= MAX_BUFFERED_BYTES // 4:
            self._wake.set()

    def _encode(self, stream: str, text: str) -> bytes:
        line = {"at": int(time.time() * 1000), "stream": stream, "text": text, "tag": self._tag}
        return json.dumps(line, ensure_ascii=False).encode(errors="replace") + b"\n"

    def _take(self) -> bytes:
        with self._lock:
            lines, dropped = self._lines, self._dropped
            self._lines, self._buffered, self._dropped = [], 0, 0
        if dropped:
            lines.append(self._encode("system", f"{dropped} lines were dropped: the artifact store could not keep up"))
        return b"".join(lines)

    def _store_lines(self) -> None:
        began = time.monotonic()
        try:
            appender = SegmentAppender(self._uri) if self._has_segments() else None
            is_last = False
            while not is_last:
                self._wake.wait(min(max((time.monotonic() - began) * PAUSE_PER_AGE, SHORTEST_PAUSE_S), LONGEST_PAUSE_S))
                self._wake.clear()
                is_last = self._closed_at is not None
                if content := self._take():
                    self._retry(appender.append if appender else self._append_to_file, content)
            if appender:
                self._retry(appender.finish)
        except Exception as problem:
            logging.getLogger(__name__).error("the log %s could not be written: %s", self._uri, problem)

    def _has_segments(self) -> bool:
        """A disk has them if an unfinished log was copied from an object store."""
        return not uris.is_local(self._uri) or storage.exists(self._uri.removesuffix(".jsonl"))

    def _append_to_file(self, content: bytes) -> None:
        path = uris.to_path(self._uri)
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("ab") as file:
            file.write(content)

    def _retry(self, request: Callable[..., None], *arguments: bytes) -> None:
        while True:
            try:
                return request(*arguments)
            except StoreUnavailable:
                if self._closed_at is not None and time.monotonic() - self._closed_at > GIVE_UP_AFTER_S:
                    raise
                time.sleep(SHORTEST_PAUSE_S)
