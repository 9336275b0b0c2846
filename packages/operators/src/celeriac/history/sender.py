"""Publishes records in batches, from a thread and a connection of its own."""

from __future__ import annotations

import atexit
import json
import os
import threading
import time
import uuid
from collections import deque
from collections.abc import Callable
from typing import Any

from celery import Celery

from .records import BATCH_LIMIT, Record, logger, now_ms
from .transports import Transport

INTERVAL_S = 0.5
# Without a recorder, or while its queue is full, records are dropped for this long.
PAUSE_S = 10
FLUSH_TIMEOUT_S = 2
# While the broker is unreachable, sampled records may use a quarter of this.
BUFFER_BYTES = 16 * 2**20
BATCH_BYTES = BATCH_LIMIT // 4


class Sender:
    def __init__(self, app: Celery, queue: str) -> None:
        self._app = app
        self._queue = queue
        self._transport: Transport | None = None
        self._inherited: list[Transport | None] = []
        self._reset()
        os.register_at_fork(after_in_child=self._reset)
        atexit.register(self.flush_at_exit)

    def _reset(self) -> None:
        """A forked child starts empty. It keeps a reference to its parent's connection, so that nothing closes that."""
        self._inherited.append(self._transport)
        self._transport = None
        self._changed = threading.Condition()
        self._thread: threading.Thread | None = None
        self._worker: str | None = None
        self._on_tick: Callable[[], None] = lambda: None
        self._records: deque[str] = deque()
        self._bytes = 0
        self._counts: dict[tuple[str, str, str], Record] = {}
        self._unconfirmed: bytes | None = None
        # Additions are numbered, so that a flush waits only for those that precede it.
        self._last_added = self._last_taken = self._last_settled = 0
        self._paused_until = 0.0
        self._is_urgent = False
        self._is_slow = False
        self._problem: str | None = None

    @property
    def is_paused(self) -> bool:
        return time.monotonic() < self._paused_until

    def serve_worker(self, name: str, on_tick: Callable[[], None]) -> None:
        with self._changed:
            self._worker, self._on_tick = name, on_tick
            self._start_thread()

    def add(self, record: Record, *, may_drop: bool = False) -> bool:
        """Returns False if there is no room for the record."""
        text = json.dumps({name: value for name, value in record.items() if value is not None}, separators=(",", ":"))
        with self._changed:
            if self._bytes + len(text) > (BUFFER_BYTES // 4 if may_drop else BUFFER_BYTES):
                return False
            self._records.append(text)
            self._bytes += len(text)
            self._last_added += 1
            self._start_thread()
            return True

    def count(self, key: tuple[str, str, str], runtime_ms: float, *, is_recorded: bool) -> None:
        """Counts an attempt under its task name, queue and outcome."""
        with self._changed:
            entry = self._counts.get(key)
            if entry is None:
                entry = self._counts[key] = dict(zip(("name", "queue", "outcome"), key, strict=True))
                entry.update(count=0, runtime_ms=0, unrecorded=0)
            self._last_added += 1
            entry["count"] += 1
            entry["runtime_ms"] += runtime_ms
            entry["unrecorded"] += not is_recorded

    def flush(self) -> None:
        """Waits briefly for the broker's confirm. After a timeout it stops waiting until the broker answers."""
        with self._changed:
            last = self._last_added
            if self._is_slow or self._last_settled >= last:
                return
            self._is_urgent = True
            self._changed.notify_all()
            if not self._changed.wait_for(lambda: self._is_slow or self._last_settled >= last, FLUSH_TIMEOUT_S):
                self._is_slow = True

    def flush_at_exit(self, **_: Any) -> None:
        self.flush()

    def _start_thread(self) -> None:
        if self._thread is None:
            self._thread = threading.Thread(target=self._run, name="celeriac-history", daemon=True)
            self._thread.start()

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._is_urgent, INTERVAL_S)
                self._is_urgent = False
            self._on_tick()
            while (batch := self._take_batch()) is not None:
                if not self._publish(batch):
                    time.sleep(1)
                    break
                if len(batch) < BATCH_BYTES:
                    break

    def _take_batch(self) -> bytes | None:
        """An unconfirmed batch is sent again unchanged, because the recorder adds counts once per batch id."""
        with self._changed:
            if self._unconfirmed is None and (self._records or self._counts):
                records, size = [], 0
                while self._records and size < BATCH_BYTES:
                    records.append(self._records.popleft())
                    size += len(records[-1])
                self._bytes -= size
                counts = [self._counts.pop(key) for key in list(self._counts)[:200]]
                if not self._records and not self._counts:
                    self._last_taken = self._last_added
                sender = {"worker": self._worker, "needs_metrics": self._worker is not None}
                head = json.dumps({"id": str(uuid.uuid4()), "at": now_ms(), **sender, "counts": counts})
                self._unconfirmed = f'{head[:-1]}, "records": [{",".join(records)}]}}'.encode()
            return self._unconfirmed

    def _publish(self, batch: bytes) -> bool:
        """Returns False if the broker did not answer."""
        try:
            self._transport = self._transport or Transport(self._app, self._queue)
            refusal = self._transport.publish(batch)
        except Exception as error:
            # The text of a connection error may hold the broker's URL.
            self._report(f"the broker is unreachable ({type(error).__name__}); records are kept in memory")
            transport, self._transport = self._transport, None
            with self._changed:
                self._is_slow = True
                self._changed.notify_all()
            if transport is not None:
                transport.abandon()
            return False
        self._report(refusal and f"{refusal}; records are dropped")
        with self._changed:
            self._unconfirmed, self._is_slow = None, False
            if refusal is not None:
                self._paused_until = time.monotonic() + PAUSE_S
                self._records.clear()
                self._counts.clear()
                self._bytes, self._last_taken = 0, self._last_added
            self._last_settled = self._last_taken
            self._changed.notify_all()
        return True

    def _report(self, problem: str | None) -> None:
        if problem is not None and problem != self._problem:
            logger.warning("task history: %s", problem)
        self._problem = problem
