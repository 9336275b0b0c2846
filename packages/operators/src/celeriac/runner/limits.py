"""Limits on a child: memory by RLIMIT_AS or by polling, soft time by SIGALRM, cancel by SIGTERM.

Signals act on the task, not on the process, while a task runs: SIGTERM raises Cancelled in the operator, SIGALRM
raises SoftTimeLimitExceeded. Between tasks SIGTERM ends the process. While outputs are committed a signal is held back
(`shielded`), so an attempt is either committed or not. `supervision` narrows which SIGTERM counts.

Python runs a handler between two bytecodes. A signal that arrives after the last check before a blocking system call
waits for that call to return (seen once in some hundred cancels of a sleeping operator). The alarm therefore repeats
until it is handled; after a lost SIGTERM, the worker sends SIGKILL when the grace period ends.
"""

from __future__ import annotations

import contextlib
import os
import resource
import signal
import threading
from collections.abc import Callable, Iterator
from types import FrameType

from .. import system
from ..errors import Cancelled, SoftTimeLimitExceeded

ALARM_REPEAT_S = 0.5
MEMORY_POLL_S = 0.05
MEMORY_REPEAT_S = 1.0  # An operator gets this long to clean up before the next MemoryError.
MOST_UNHANDLED_SIGNALS = 10

_resident_bound: int | None = None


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
        if self.quit_requested:
            raise Quit
        self._idle = True
        try:
            yield
        finally:
            self._idle = False

    def is_interruptible(self) -> bool:
        return self._in_task and not self._shields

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
def memory(limit_bytes: int | None, is_interruptible: Callable[[], bool] = lambda: True) -> Iterator[None]:
    """Lets the process grow by at most `limit_bytes` within the block; beyond it, MemoryError.

    The limit counts address space. Where the system cannot limit that, resident memory is polled, and the error is
    raised in the main thread once `is_interruptible` allows it.
    """
    if not limit_bytes:
        yield
        return
    soft, hard = resource.getrlimit(resource.RLIMIT_AS)
    if not _try_limit_address_space(int(limit_bytes), hard):
        with _poll_memory(int(limit_bytes), is_interruptible):
            yield
        return
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))


def _try_limit_address_space(limit_bytes: int, hard: int) -> bool:
    if size := system.read_address_space_bytes():
        bound = size + limit_bytes if hard == resource.RLIM_INFINITY else min(size + limit_bytes, hard)
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(resource.RLIMIT_AS, (bound, hard))
            return True
    return False


@contextlib.contextmanager
def _poll_memory(limit_bytes: int, is_interruptible: Callable[[], bool]) -> Iterator[None]:
    global _resident_bound
    outer, bound = _resident_bound, system.read_resident_bytes() + limit_bytes
    main, ended, unhandled = threading.get_ident(), threading.Event(), 0
    peak = system.read_peak_bytes()

    def watch() -> None:
        nonlocal unhandled, peak
        while not ended.wait(MEMORY_POLL_S):
            earlier_peak, peak = peak, system.read_peak_bytes()
            # `ps` is slow, so it is asked only if an earlier peak hides the answer.
            if peak <= bound or (peak == earlier_peak and system.read_resident_bytes() <= bound):
                continue
            if unhandled >= MOST_UNHANDLED_SIGNALS and is_interruptible():
                os.write(2, b"native code stays above the memory limit, so its process is killed\n")
                os.kill(os.getpid(), signal.SIGKILL)
            unhandled += 1
            signal.pthread_kill(main, signal.SIGURG)
            ended.wait(MEMORY_REPEAT_S)

    def on_signal(_signal: int, _frame: FrameType | None) -> None:
        nonlocal unhandled
        was_sent, unhandled = unhandled > 0, 0
        if was_sent and not ended.is_set() and is_interruptible():
            raise MemoryError

    # SIGURG is ignored by default, so one that arrives after the block does no harm.
    previous, watcher = signal.signal(signal.SIGURG, on_signal), None
    try:
        _resident_bound = bound
        watcher = system.start_watcher(watch)
        yield
    finally:
        ended.set()
        _resident_bound = outer
        if watcher is not None:
            watcher.join()  # Its `ps` must not be found among the processes that the operator left behind.
        signal.signal(signal.SIGURG, previous or signal.SIG_DFL)


@contextlib.contextmanager
def lift_memory_limit() -> Iterator[None]:
    """A process that is started within the block does not inherit the limit of the attempt."""
    soft, hard = resource.getrlimit(resource.RLIMIT_AS)
    if soft == hard:
        yield
        return
    resource.setrlimit(resource.RLIMIT_AS, (hard, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))


def memory_left() -> int | None:
    """By how many bytes this process may still grow; None without a limit."""
    if _resident_bound is not None:
        return _resident_bound - system.read_resident_bytes()
    bound, _ = resource.getrlimit(resource.RLIMIT_AS)
    return None if bound == resource.RLIM_INFINITY else bound - system.read_address_space_bytes()
