"""Limits on a child: soft time by SIGALRM, cancel by SIGTERM, and memory, which the worker measures.

Signals act on the task, not on the process, while a task runs: SIGTERM raises Cancelled in the operator, SIGALRM
raises SoftTimeLimitExceeded. Between tasks SIGTERM ends the process. While outputs are committed a signal is held back
(`shielded`), so an attempt is either committed or not. `supervision` narrows which SIGTERM counts.

Python runs a handler between two bytecodes. A signal that arrives after the last check before a blocking system call
waits for that call to return (seen once in some hundred cancels of a sleeping operator). The alarm therefore repeats
until it is handled, and it keeps interrupting the wait for a task. After a lost SIGTERM in a task, the worker sends
SIGKILL when the grace period ends.
"""

from __future__ import annotations

import contextlib
import signal
from collections.abc import Callable, Iterator
from types import FrameType

from ..errors import Cancelled, SoftTimeLimitExceeded
from . import system

ALARM_REPEAT_S = 0.5

_held_bound: int | None = None
_tell_worker: Callable[..., None] | None = None


class Quit(BaseException):
    """SIGTERM arrived between tasks."""


class TaskSignals:
    """Routes SIGTERM and SIGALRM of a child. One instance per process, used from its main thread."""

    def __init__(self) -> None:
        self.quit_requested = False
        self.timeout: SoftTimeLimitExceeded | None = None
        self._in_task = False
        self._idle = False
        self._shields = 0
        self._held: BaseException | None = None
        self._soft_limit_s: float | None = None
        signal.signal(signal.SIGTERM, self._on_term)
        signal.signal(signal.SIGALRM, self._on_alarm)

    @contextlib.contextmanager
    def task(self, soft_limit_s: float | None) -> Iterator[None]:
        """The time in which signals raise in the operator."""
        self._held = self.timeout = None
        self._soft_limit_s = soft_limit_s
        self._in_task = True
        try:
            if soft_limit_s:
                signal.setitimer(signal.ITIMER_REAL, max(soft_limit_s, 0.001), ALARM_REPEAT_S)
            self._on_task_begun()
            yield
        finally:
            self._in_task = False
            signal.setitimer(signal.ITIMER_REAL, 0)
            # An operator may have changed them (see test_crash's hang).
            signal.signal(signal.SIGTERM, self._on_term)
            signal.signal(signal.SIGALRM, self._on_alarm)

    @contextlib.contextmanager
    def shielded(self) -> Iterator[None]:
        """Holds signals back. A commit that was reached is completed: what was held back is dropped."""
        self._shields += 1
        try:
            if self._held is not None:
                raise self._held
            yield
            self._in_task = False  # the attempt is committed: nothing may fail it any more
        finally:
            self._shields -= 1

    @contextlib.contextmanager
    def shielded_io(self) -> Iterator[None]:
        """Holds signals back while a frame is sent, so that it is never cut; then raises what was held back."""
        self._shields += 1
        try:
            yield
        finally:
            self._shields -= 1
        if self._shields == 0 and self._held is not None:
            held, self._held = self._held, None
            raise held

    @contextlib.contextmanager
    def idle(self) -> Iterator[None]:
        """The time in which SIGTERM ends the process."""
        self._in_task = False  # a signal may have cut the end of `task` short
        self._idle = True
        try:
            if self.quit_requested:
                raise Quit
            signal.setitimer(signal.ITIMER_REAL, ALARM_REPEAT_S, ALARM_REPEAT_S)
            yield
        finally:
            self._idle = False
            signal.setitimer(signal.ITIMER_REAL, 0)

    def _on_task_begun(self) -> None:
        """Lets a subclass raise what came before the task."""

    def _on_term(self, _signal: int, _frame: FrameType | None) -> None:
        if self._in_task:
            self._raise(Cancelled("the operator task was cancelled"))
        elif self._idle:
            raise Quit
        else:
            self.quit_requested = True

    def _on_alarm(self, _signal: int, _frame: FrameType | None) -> None:
        if not self._idle:
            signal.setitimer(signal.ITIMER_REAL, 0)
        if self._in_task:
            self.timeout = SoftTimeLimitExceeded(f"the soft time limit of {self._soft_limit_s:g} s was exceeded")
            self._raise(self.timeout)

    def _raise(self, error: BaseException) -> None:
        if self._shields:
            self._held = error
        else:
            raise error


@contextlib.contextmanager
def memory(limit_bytes: int | None, tell_worker: Callable[..., None] | None = None) -> Iterator[None]:
    """Records the memory limit of the attempt that runs within the block. The worker enforces it from outside.

    `tell_worker` sends its keyword arguments as a `memory` frame.
    """
    global _held_bound, _tell_worker
    outer = _held_bound, _tell_worker
    try:
        _held_bound, _tell_worker = system.read_held_bytes() + limit_bytes if limit_bytes else None, tell_worker
        yield
    finally:
        _held_bound, _tell_worker = outer


def count_host(pid: int, held_bytes: int) -> None:
    """Counts a process that is no descendant of this one towards the memory of the attempt."""
    if _tell_worker is not None:
        _tell_worker(host={"pid": pid, "held_bytes": held_bytes})


@contextlib.contextmanager
def lift_memory_limit() -> Iterator[None]:
    """Suspends the attempt's own limit within the block, for work that is not the operator's."""
    if _tell_worker is None:
        yield
        return
    _tell_worker(is_lifted=True)
    try:
        yield
    finally:
        _tell_worker(is_lifted=False)


def memory_left() -> int | None:
    """By how many bytes this process may still grow; None without a limit."""
    return None if _held_bound is None else _held_bound - system.read_held_bytes()
