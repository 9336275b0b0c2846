"""Under a worker, the worker alone decides when an operator ends.

systemd, a closing terminal and a machine that shuts down signal every process, in any order. Those signals are meant
for the worker, which lets its operators finish or hands them back, so its Python processes sit them out. The worker's
own cancel is a SIGTERM too, but a `cancel` frame goes before it.
"""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from types import FrameType

from .frames import Connection
from .limits import TaskSignals

STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT)


def sit_out_stop_signals() -> None:
    """Installs handlers, because SIG_IGN would pass on to the programs that an operator starts and wants to stop."""
    own_pid = os.getpid()

    def on_signal(number: int, _frame: FrameType | None) -> None:
        if os.getpid() != own_pid:
            _die_of(number)

    for number in STOP_SIGNALS:
        signal.signal(number, on_signal)


class SupervisedSignals(TaskSignals):
    """Takes a SIGTERM for a cancel only when the worker has announced it. Nothing else is sent during a task."""

    def __init__(self, control: Connection) -> None:
        self._control = control
        self._pid = os.getpid()
        self._was_signalled = False
        sit_out_stop_signals()
        super().__init__()

    @contextlib.contextmanager
    def idle(self) -> Iterator[None]:
        """No signal ends the process, so an idle one need not wake up."""
        self._in_task = False
        yield

    def _on_task_begun(self) -> None:
        # A cancel can overtake the task that it is meant for.
        if self._was_signalled:
            self._on_term(signal.SIGTERM, None)

    def _on_term(self, number: int, frame: FrameType | None) -> None:
        if os.getpid() != self._pid:
            _die_of(number)
        self._was_signalled = True
        if self._in_task and self._control.has_more():
            super()._on_term(number, frame)


def _die_of(number: int) -> None:
    """A fork inherits the handlers, but `multiprocessing` counts on its processes to end when it terminates them."""
    signal.signal(number, signal.SIG_DFL)
    os.kill(os.getpid(), number)
