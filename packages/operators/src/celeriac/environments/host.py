"""A child of an environment's warm parent. It holds one object, and answers the calls of its `Remote`."""

from __future__ import annotations

import contextlib
import functools
import os
import pkgutil
import socket
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

from ..runtime import fork_state, system
from ..runtime.output import open_output, reset_warnings
from ..runtime.supervision import sit_out_stop_signals
from . import messages


def serve(channel: socket.socket, parent_pid: int) -> None:
    """Waits on `channel` for a scratch folder, a stream, stdout and stderr. Returns when the caller has gone."""
    os.setsid()
    system.die_with_parent(parent_pid)
    system.adopt_orphans()
    sit_out_stop_signals()
    fork_state.reseed()
    rehearse()
    with channel:
        scratch, descriptors, _, _ = socket.recv_fds(channel, 8192, 3)
    if not descriptors:
        return
    stream, output = socket.socket(fileno=descriptors[0]), descriptors[1:]
    stream.set_inheritable(False)
    # A fork of the user's must not keep the stream open, or the caller would not notice a crash.
    os.register_at_fork(after_in_child=stream.close)
    for target, descriptor in enumerate(output, start=1):
        os.dup2(descriptor, target)
        os.close(descriptor)
    open_output()
    reset_warnings()
    host = _Host(stream, os.fsdecode(scratch))
    with contextlib.suppress(ConnectionError):
        # The worker must know this process before any of the user's code runs, to apply the memory limit.
        messages.send(stream, (os.getpid(), system.read_held_bytes()))
        while True:
            host.answer()
    fork_state.run_exit_handlers()
    stream.close()


def rehearse() -> None:
    """Does what most calls do, without starting a thread.

    In the warm parent, this triggers lazy imports. In a new host, it takes the page faults before a caller waits.
    """
    with contextlib.suppress(Exception):  # A call that fails in the same way reports it.
        import pyarrow as pa

        from ..dataframes import frames
        from ..steps import modules

        modules.import_picklers()
        sender, receiver = socket.socketpair()
        with sender, receiver:
            messages.send(sender, pa.table({"number": [1, 2], "share": [0.5, None], "text": ["a", None]}))
            frame = frames.to_frame(messages.receive(receiver))
        frames.to_table(frame.assign(sum=frame["number"] + 1), "table", {})


class _Host:
    def __init__(self, stream: socket.socket, scratch: str) -> None:
        self._stream, self._scratch = stream, scratch
        self._object: Any = None
        # Threads of the user's may call back at once, but only while the caller waits for an answer.
        self._turn, self._is_called = threading.RLock(), False

    def answer(self) -> None:
        method, arguments = messages.receive(self._stream, self._find_callback)
        try:
            with self._allow_callbacks():
                result = getattr(self._object, method)(*arguments) if method else self._create(*arguments)
            del arguments
            self._send("result", result)
        except BaseException as error:
            self._send("error", messages.make_portable(error))

    @contextlib.contextmanager
    def _allow_callbacks(self) -> Iterator[None]:
        self._is_called = True
        try:
            yield
        finally:
            with self._turn:
                self._is_called = False

    def _create(self, variables: dict[str, str], factory: str, arguments: tuple[Any, ...]) -> int:
        """The caller's variables include the GPUs and processors that its attempt was granted."""
        os.environ.update(variables, CELERIAC_SCRATCH_DIR=self._scratch)
        os.environ["PATH"] = f"{sys.prefix}/bin{os.pathsep}{os.environ.get('PATH', os.defpath)}"
        before = system.read_held_bytes()
        self._object = pkgutil.resolve_name(factory)(*arguments)
        return max(0, system.read_held_bytes() - before)

    def _find_callback(self, index: int) -> Callable[..., Any]:
        return functools.partial(self._call_back, index)

    def _call_back(self, index: int, *arguments: Any) -> Any:
        with self._turn:
            if not self._is_called:
                raise RuntimeError("the step has ended; join its threads before it returns")
            self._send("callback", (index, arguments))
            kind, value = messages.receive(self._stream)
        if kind == "error":
            raise value
        return value

    def _send(self, kind: str, value: Any) -> None:
        for output in (sys.stdout, sys.stderr):
            with contextlib.suppress(OSError, ValueError):  # The code may have closed them.
                output.flush()
        messages.send(self._stream, (kind, value))
