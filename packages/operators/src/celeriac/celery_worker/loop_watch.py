"""Notices from another thread that a call blocks the event loop, names it in the log, and interrupts it when due."""

import asyncio
import logging
import signal
import sys
import threading
import time
import traceback
from itertools import takewhile
from typing import Any
from weakref import WeakKeyDictionary

from . import awaited_call
from .awaited_call import AwaitedCall, current_call
from .event_loop import EventLoop

logger = logging.getLogger("celery.worker")

_BLOCKED_S = 1.0
_LOOP_FILES = (awaited_call.__file__, asyncio.events.__file__)


class LoopWatch:
    """Create it in the main thread, which must run the loop: only that thread can be interrupted by a signal."""

    def __init__(self, events: EventLoop) -> None:
        self._events = events
        self._thread_id = threading.get_ident()
        self._owners: WeakKeyDictionary[asyncio.Task[Any], AwaitedCall] = WeakKeyDictionary()
        self._has_answered = True
        self._suspect: asyncio.Task[Any] | None = None
        self._since = 0.0
        self._is_logged = False
        events.loop.set_task_factory(self._create_task)
        signal.signal(signal.SIGUSR1, _interrupt_current_call)

    def check(self) -> AwaitedCall | None:
        """Gives the call that has been blocking the loop, if there is one."""
        task, now = asyncio.current_task(self._events.loop), time.monotonic()
        # A loop that is only busy goes from task to task.
        if self._has_answered or task is not self._suspect:
            self._suspect, self._since, self._is_logged = task, now, False
        if self._has_answered:
            self._has_answered = False
            self._events.post(self._answer)
        call = None if task is None else self._owners.get(task)
        if now - self._since >= _BLOCKED_S:
            if not self._is_logged:
                self._is_logged = True
                self._log(call)
            if call is not None and call.is_interruption_due:
                signal.pthread_kill(self._thread_id, signal.SIGUSR1)
        return call if now > self._since else None

    def _answer(self) -> None:
        self._has_answered = True

    def _create_task(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
        """Before Python 3.12, a task does not show its context."""
        task = asyncio.Task(coroutine, loop=loop, **options)
        context = options.get("context")
        if (call := current_call.get() if context is None else context.get(current_call)) is not None:
            self._owners[task] = call
        return task

    def _log(self, call: AwaitedCall | None) -> None:
        frames = list(traceback.walk_stack(sys._current_frames()[self._thread_id]))
        own = takewhile(lambda each: not _is_loop_frame(each[0].f_code), frames)
        logger.warning(
            "The event loop is blocked by %s, so no other coroutine of this child runs. "
            "Await this code, or move it into asyncio.to_thread:\n%s",
            "a callback" if call is None else f"task {call.label}",
            "".join(reversed(traceback.StackSummary.extract(own).format())).rstrip(),
        )


def _is_loop_frame(code: Any) -> bool:
    return code.co_filename in _LOOP_FILES and code.co_name in ("_relay", "_run")


def _interrupt_current_call(*_: object) -> None:
    """A handler runs in the context of the code that it interrupts, so it cannot hit another call."""
    if (call := current_call.get()) is not None:
        call.raise_interruption()
