"""Joins the two halves of a call: Celery's tracer, which blocks in a thread, and the coroutine on the event loop."""

import asyncio
import concurrent.futures
import contextlib
import enum
import logging
import threading
import types
from collections import deque
from collections.abc import Callable, Coroutine, Generator
from contextvars import Context, ContextVar, copy_context
from functools import partial
from queue import SimpleQueue
from typing import Any, Literal

from celery.exceptions import SoftTimeLimitExceeded

from .event_loop import EventLoop

logger = logging.getLogger("celery.worker")

Interruption = Literal["soft", "terminate", "kill"]
AnyCoroutine = Coroutine[Any, Any, Any]

# After a hard time limit, a coroutine has this long to clean up.
CLEANUP_S = 1.0
# A coroutine that is further ahead of its thread waits for it.
_MOST_DEFERRED = 100

_joining = threading.Lock()

current_call: ContextVar["AwaitedCall | None"] = ContextVar("awaited_call", default=None)


class Interrupted(BaseException):
    """Passes through the tracer, which then stores nothing. The parent reports such a call."""


class _SoftCancellation(asyncio.CancelledError, SoftTimeLimitExceeded):  # type: ignore[misc]
    """Libraries clean up as after any cancellation, and a task can catch it as it does with `def`."""

    def __reduce__(self) -> tuple[Any, ...]:
        return SoftTimeLimitExceeded, ()


# `self.retry(exc=error)` stores the error under this name.
_SoftCancellation.__module__ = SoftTimeLimitExceeded.__module__
_SoftCancellation.__name__ = _SoftCancellation.__qualname__ = SoftTimeLimitExceeded.__name__


class _Wake(enum.Enum):
    ERRAND = enum.auto()
    # The loop waits for the errand, so it runs without a turn.
    URGENT_ERRAND = enum.auto()
    END = enum.auto()


class Turns:
    """Decides when the thread of a call may work. Here it always may."""

    def request(self, wake: Callable[[], None]) -> None:
        wake()

    def on_sleep(self, *, has_turn: bool) -> None:
        """Is called in the thread, before it waits."""


class AwaitedCall:
    def __init__(self, events: EventLoop, turns: Turns) -> None:
        self.label = "a call"
        self.loop = events.loop
        self.thread_id = threading.get_ident()
        self.started_at: float | None = None  # Only after a head start.
        self.is_awaiting = False
        self.is_holding_loop = False
        self.is_killed = False
        self.was_abandoned = False
        self._events = events
        self._turns = turns
        self._inbox: SimpleQueue[_Wake] = SimpleQueue()
        self._errands: deque[Callable[[], object]] = deque()
        self._pending: Interruption | None = None
        self._is_terminated = False
        self._is_soft_cancel = False
        self._running: tuple[asyncio.Task[Any], AnyCoroutine, Context] | None = None
        self._early_context: Context | None = None  # It is set until the tracer has joined a head start.
        self._summon: Callable[[bool], None] | None = None
        self._value: Any = None
        self._error: BaseException | None = None
        self._overriding_error: BaseException | None = None

    # The following methods run in the call's thread.

    def wait_for(self, coroutine: AnyCoroutine) -> Any:
        """Runs the coroutine on the loop, and its errands here. Context variables pass both ways, as in a function."""
        if self.is_killed:
            coroutine.close()
            raise Interrupted
        context = copy_context()
        context.run(current_call.set, self)
        self.is_awaiting = True
        self._events.post(partial(self._start, coroutine, context))
        self._serve_errands()
        return self._take_outcome(context)

    def join(self) -> Any:
        """Does the rest of `wait_for`, for a coroutine that `start_early` has started."""
        with _joining:
            context, self._early_context, has_ended = self._early_context, None, not self.is_awaiting
        assert context is not None
        self._run_errands()
        if not has_ended:
            self._serve_errands()
        return self._take_outcome(context)

    def _serve_errands(self) -> None:
        wake = None
        while wake is not _Wake.END:
            self._turns.on_sleep(has_turn=wake is not _Wake.URGENT_ERRAND)
            wake = self._receive()
            self._run_errands()

    def _run_errands(self) -> None:
        while self._errands:
            self._errands.popleft()()

    def _receive(self) -> _Wake:
        """An ordinary child is interrupted by signals, whose handlers raise their errors here."""
        while True:
            try:
                return self._inbox.get()
            except SoftTimeLimitExceeded:
                self.interrupt("soft")
            except BaseException as error:
                self.override_outcome(error)
                self.interrupt("terminate")

    def _take_outcome(self, context: Context) -> Any:
        for variable, own in context.items():
            if variable is not current_call and variable.get(None) is not own:
                variable.set(own)
        value, error = self._value, self._overriding_error or self._error
        self._value = self._error = self._overriding_error = None
        if self.is_killed:
            raise Interrupted
        if error is None:
            return value
        if isinstance(error, BaseExceptionGroup) and error.subgroup(_SoftCancellation):  # noqa: F821
            raise SoftTimeLimitExceeded from error
        if isinstance(error, _SoftCancellation):
            raise SoftTimeLimitExceeded().with_traceback(error.__traceback__)
        if isinstance(error, asyncio.CancelledError):
            # The tracer fails a call only for an `Exception`, which asyncio's class is not.
            raise Interrupted if self._is_terminated else concurrent.futures.CancelledError from error
        raise error

    # Any thread may call these.

    def override_outcome(self, error: BaseException) -> None:
        self._overriding_error = error

    def interrupt(self, how: Interruption) -> None:
        self.is_killed |= how == "kill"
        self._is_terminated |= how == "terminate"
        self._pending = how
        self._events.post(self._cancel)

    @property
    def is_interruption_due(self) -> bool:
        return self.is_awaiting and (self.is_killed or self._pending is not None)

    # The rest runs on the loop.

    def start_early(self, coroutine: AnyCoroutine, context: Context, summon: Callable[[bool], None]) -> None:
        """Calls `summon` when the tracer is needed, with True if the coroutine has returned and left no errand."""
        self.is_awaiting, self._early_context, self._summon = True, context, summon
        self._start(coroutine, context)

    def defer(self, errand: Callable[[], object]) -> None:
        """The call's thread runs its errands in order, and before the call is settled."""
        if len(self._errands) >= _MOST_DEFERRED:
            self.run_errand(errand)
        else:
            self._errands.append(partial(copy_context().run, errand))
            self._wake(_Wake.ERRAND)

    def run_errand(self, errand: Callable[[], Any]) -> Any:
        """Blocks the loop until the call's thread has the answer."""
        answer: concurrent.futures.Future[Any] = concurrent.futures.Future()

        def run() -> None:
            try:
                answer.set_result(errand())
            except BaseException as error:
                answer.set_exception(error)

        self.is_holding_loop = True
        try:
            self._errands.append(partial(copy_context().run, run))
            self._wake(_Wake.URGENT_ERRAND)
            return answer.result()
        finally:
            self.is_holding_loop = False

    def raise_interruption(self) -> None:
        """Interrupts code that blocks the loop, and so can never be cancelled."""
        if self.is_interruption_due:
            how, self._pending = self._pending, None
            raise _SoftCancellation if how == "soft" and not self.is_killed else asyncio.CancelledError

    def _start(self, coroutine: AnyCoroutine, context: Context) -> None:
        self.loop.create_task(self._run(coroutine, context), context=context)

    async def _run(self, coroutine: AnyCoroutine, context: Context) -> None:
        task = asyncio.current_task()
        assert task is not None
        running = self._running = task, coroutine, context
        if self._pending is not None:
            self._cancel()
        value, error = None, None
        try:
            value = await self._relay(task, coroutine)
        except BaseException as raised:
            error = raised
        if self._running is running:
            self._end(value, error)

    @types.coroutine
    def _relay(self, task: asyncio.Task[Any], coroutine: AnyCoroutine) -> Generator[Any, Any, Any]:
        """Awaits the coroutine, and gives it the cancellation of a soft time limit under that name."""
        error: BaseException | None = None
        while True:
            try:
                awaited = coroutine.send(None) if error is None else coroutine.throw(error)
            except StopIteration as stop:
                return stop.value
            try:
                error = None
                yield awaited
            except BaseException as thrown:
                error = thrown
            if self._is_soft_cancel and isinstance(error, asyncio.CancelledError):
                self._is_soft_cancel, error = False, _SoftCancellation()
                task.uncancel()

    def _cancel(self) -> None:
        if self._running is None:
            return
        task, _, context = self._running
        if self.is_killed:
            self.loop.call_later(CLEANUP_S, self._abandon, context=context)
        if self._pending is not None:
            self._is_soft_cancel, self._pending = self._pending == "soft", None
            task.cancel()

    def _abandon(self) -> None:
        if self._running is None:
            return
        task, coroutine, _ = self._running
        logger.error("Task %s has not ended after its cancellation, so its coroutine is closed", self.label)
        with contextlib.suppress(BaseException):
            coroutine.close()
        task.cancel()
        self.was_abandoned = True
        self._end(None, None)

    def _end(self, value: Any, error: BaseException | None) -> None:
        self._value, self._error = value, error
        self._running = self._pending = None
        self._wake(_Wake.END)

    def _wake(self, wake: _Wake) -> None:
        with _joining:
            self.is_awaiting = wake is not _Wake.END
            is_early = self._early_context is not None
        if is_early:
            # The tracer finds the errands and the outcome when it joins.
            summon, self._summon = self._summon, None
            if summon is not None:
                summon(wake is _Wake.END and self._error is None and not self.is_killed)
        elif wake is _Wake.URGENT_ERRAND:
            self._inbox.put(wake)
        else:
            self._turns.request(partial(self._inbox.put, wake))
