"""The caller's handle on an object that lives in a process of an environment."""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import sys
import weakref
from typing import Any

from ..errors import OperatorError
from ..runtime import limits
from . import messages
from .warm_parents import request_host

END_WAIT_S = 5

_remotes: weakref.WeakSet[Remote] = weakref.WeakSet()


class ProcessDied(OperatorError):
    """The process of an environment crashed or was killed."""

    code = "TASK_PROCESS_DIED"


class Remote:
    """After `close`, a crash or a fork, the next call makes the object again in a new process. Not for threads."""

    def __init__(self, environment: str, factory: str, arguments: tuple[Any, ...], keeps_alive: object) -> None:
        self._environment, self._recipe, self._keeps_alive = environment, (factory, arguments), keeps_alive
        self._pid: int | None = None
        self._is_idle = False
        self.held_bytes = 0
        _remotes.add(self)
        self._start()

    def call(self, method: str, *arguments: Any) -> Any:
        """The method's result. Raises its OperatorError or MemoryError, or ProcessDied."""
        if self._pid != os.getpid():
            self._start()
        return self._exchange(method, arguments)

    def close(self) -> int | None:
        """Ends the process and all that it started. Returns its exit code, if that is known."""
        if self._pid == os.getpid() and self._is_idle:
            self._is_idle = False
            # The host closes its end once it has run its exit handlers.
            with contextlib.suppress(OSError):
                self._stream.settimeout(END_WAIT_S)
                self._stream.shutdown(socket.SHUT_WR)
                self._stream.recv(1)
        was_open, self._pid, self.held_bytes = self._pid is not None, None, 0
        return self._end() if was_open else None

    def _start(self) -> None:
        self.close()
        (self._stream, stream), (lifeline, their_lifeline) = socket.socketpair(), socket.socketpair()
        self._pid = os.getpid()
        self._end = weakref.finalize(self, _end_host, self._stream, lifeline, self._pid)
        with stream, their_lifeline:
            request_host(self._environment, [stream.fileno(), their_lifeline.fileno(), 1, 2])
        try:
            self.held_bytes = self._exchange("", (dict(os.environ), *self._recipe))
        except BaseException:
            self.close()
            raise

    def _exchange(self, method: str, arguments: tuple[Any, ...]) -> Any:
        sys.stdout.flush()  # The host writes to the same log.
        self._is_idle = False
        try:
            callbacks = messages.send(self._stream, (method, arguments))
            if not method:
                limits.count_host(*messages.receive(self._stream))
            while (answer := messages.receive(self._stream))[0] == "callback":
                index, given = answer[1]
                try:
                    reply = ("result", callbacks[index](*given))
                except OperatorError as error:
                    reply = ("error", messages.make_portable(error))
                messages.send(self._stream, reply)
        except ConnectionError:
            raise ProcessDied(f"the process that ran the code {describe_end(self.close())}") from None
        except BaseException:  # A cancel or a time limit. The host may be in the middle of anything.
            self.close()
            raise
        self._is_idle = True
        kind, value = answer
        if kind == "result":
            return value
        if isinstance(value, MemoryError):
            self.close()
        raise value


def close_remotes() -> None:
    """Ends the processes of all remotes, as at the end of an attempt."""
    if _remotes:
        for remote in list(_remotes):
            remote.close()


def remote_bytes() -> int:
    """About how much memory the objects of all remotes took when they were made."""
    return sum(remote.held_bytes for remote in _remotes)


def _end_host(stream: socket.socket, lifeline: socket.socket, owner: int) -> int | None:
    """The warm parent kills a host whose lifeline ends, and answers once all its processes are gone."""
    with stream, lifeline, contextlib.suppress(OSError, ValueError):
        if os.getpid() == owner:
            lifeline.settimeout(END_WAIT_S)
            lifeline.shutdown(socket.SHUT_WR)
            return int(lifeline.recv(16))
    return None


def describe_end(code: int | None) -> str:
    if code is None:
        return "ended unexpectedly; the worker's debug log may say why"
    if code >= 0:
        return f"exited with code {code}"
    hint = ", perhaps for lack of memory" if -code == signal.SIGKILL else ""
    return f"was ended by {signal.Signals(-code).name}{hint}"
