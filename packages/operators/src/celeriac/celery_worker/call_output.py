"""Sends what a call logs, and its progress, to Node.js. Any pool can open the connection, on first use."""

import contextlib
import functools
import logging
import os
import threading
from collections import deque
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from celery import states
from celery.exceptions import SoftTimeLimitExceeded

from ..runtime.frames import Connection, encode
from ..shared_tables import HISTORY_LIMITS
from . import Frame, connect

_MOST_LINES = HISTORY_LIMITS["logLines"]
_MOST_CHARACTERS = HISTORY_LIMITS["logCharacters"]


class CallLog:
    """The latest records of a call. They also go with its end, which may overtake the connection."""

    last_record: logging.LogRecord | None = None

    def __init__(self) -> None:
        self._count = 0
        self._characters = 0
        self._lines: deque[Frame] = deque()

    def add(self, line: Frame) -> None:
        self._count += 1
        self._characters += len(line["text"])
        self._lines.append(line)
        while len(self._lines) > _MOST_LINES or self._characters > _MOST_CHARACTERS:
            self._characters -= len(self._lines.popleft()["text"])

    def describe(self) -> Frame:
        return {"count": self._count, "lines": list(self._lines)}


class CallOutput:
    """`current` holds the `Ending` of the call that runs in this thread, greenlet or coroutine."""

    def __init__(self, setup: Frame, current: ContextVar[Any]) -> None:
        self._setup = setup
        self._current = current
        self._reset()
        os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        self._link: Connection | None = None
        self._sending = threading.RLock()

    def watch_progress(self, app: Any) -> None:
        for task in app.tasks.values():
            task.update_state = self._report_progress(task.update_state)

    def watch_logs(self) -> None:
        """Joins every logger that has handlers. Only a record that one of them would write is kept."""
        for logger in [logging.root, *logging.root.manager.loggerDict.values()]:
            handlers = getattr(logger, "handlers", ())
            writing = [each for each in handlers if not isinstance(each, logging.NullHandler)]
            if (
                isinstance(logger, logging.Logger)
                and writing
                and not any(isinstance(each, _Handler) for each in writing)
            ):
                logger.addHandler(_Handler(self._report_record, min(each.level for each in writing)))

    def _find_running(self) -> Any:
        ending = self._current.get()
        return ending if ending is not None and ending.is_running and ending.is_recorded else None

    def _report_progress(self, update_state: Callable[..., Any]) -> Callable[..., Any]:
        @functools.wraps(update_state)
        def report(*args: Any, **kwargs: Any) -> Any:
            stored = update_state(*args, **kwargs)
            given = {**dict(zip(("task_id", "state", "meta"), args, strict=False)), **kwargs}
            ending, state, meta = self._find_running(), given.get("state"), given.get("meta")
            if ending and given.get("task_id") in (None, ending.request.id) and state not in states.READY_STATES:
                self._send(ending, lambda: {"progress": ending.display.describe_value(state if meta is None else meta)})
            return stored

        return report

    def _report_record(self, record: logging.LogRecord) -> None:
        # Celery's own lines about a call repeat what the history shows.
        is_own = record.name.startswith(("celery.app", "celery.worker", "celery.pool"))
        if is_own or (ending := self._find_running()) is None:
            return
        log = ending.log = ending.log or CallLog()

        def describe() -> Frame:
            text = ending.display.describe_log(logging.Formatter().format(record))
            line = {"at": round(record.created * 1_000), "level": record.levelname[:20], "text": text}
            with self._sending:
                log.add(line)
            return {"line": line}

        if log.last_record is not record:
            log.last_record = record
            self._send(ending, describe)

    def _send(self, ending: Any, describe: Callable[[], Frame]) -> None:
        """A value that cannot be shown, or a broken connection, must not fail the call."""
        try:
            self._write(
                encode(
                    "output",
                    id=ending.request.id,
                    retries=ending.request.request_dict.get("retries") or 0,
                    **describe(),
                )
            )
        except SoftTimeLimitExceeded:
            raise
        except Exception:
            return

    def _write(self, data: bytes) -> None:
        with self._sending:
            link = self._link = self._link or connect(self._setup, role="stdout", child_id="output")
            try:
                link.stream.sendall(data)
            except BaseException:
                # A time limit may have cut the frame short.
                self._link = None
                with contextlib.suppress(OSError):
                    link.close()
                raise


class _Handler(logging.Handler):
    def __init__(self, report: Callable[[logging.LogRecord], None], level: int) -> None:
        super().__init__(level)
        self._report = report

    def emit(self, record: logging.LogRecord) -> None:
        self._report(record)
