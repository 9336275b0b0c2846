"""A new Python interpreter that loads a model as a predict worker would, with nothing of this process's state.

A fork would not do: it keeps the hash seed. The model travels as files, so the interpreter needs no artifact store.
"""

from __future__ import annotations

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pyarrow as pa

from ...environments import close_remotes, messages
from ...errors import OperatorError
from ...runtime import system
from ...storage import uris
from ...transforms.python_step import PythonStep
from ..deployments import Deployment

END_WAIT_S = 5
# The path is passed as arguments. PYTHONPATH would also reach the environments, and override their packages.
_PROGRAM = f"""
import sys
sys.path[:] = sys.argv[3:]
from celeriac.runtime.library_defaults import set_library_defaults
set_library_defaults()
from {__name__} import serve
serve(int(sys.argv[1]), int(sys.argv[2]))
"""


class ModelFailed(Exception):
    """The model raised an error in the new interpreter."""


class Interpreter:
    def __init__(self, stream: socket.socket, folder: Path) -> None:
        self._stream, self._folder = stream, folder

    def load(self, files: dict[str, bytes]) -> None:
        for name, content in files.items():
            (self._folder / name).write_bytes(content)
        self.call("load", uris.from_path(self._folder))

    def call(self, method: str, *arguments: Any) -> Any:
        """Calls a method of `_Served`. Raises ModelFailed."""
        try:
            messages.send(self._stream, (method, arguments))
            result, failure = messages.receive(self._stream)
        except ConnectionError:
            raise OperatorError("the process of the serving check ended unexpectedly; the log may say why") from None
        if failure is not None:
            raise failure if isinstance(failure, MemoryError) else ModelFailed(str(failure))
        return result


@contextlib.contextmanager
def start_interpreter() -> Iterator[Interpreter]:
    """Returns at once, so the caller can work while the interpreter imports its libraries."""
    ours, theirs = socket.socketpair()
    with ours, tempfile.TemporaryDirectory(dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as folder:
        with theirs:
            process = subprocess.Popen(
                [sys.executable, "-c", _PROGRAM, str(theirs.fileno()), str(os.getpid()), *sys.path],
                env={**os.environ, "PYTHONHASHSEED": "random", "CELERIAC_SCRATCH_DIR": folder},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
            )
        try:
            yield Interpreter(ours, Path(folder))
            with contextlib.suppress(OSError, subprocess.TimeoutExpired):
                ours.shutdown(socket.SHUT_WR)
                process.wait(END_WAIT_S)
        finally:
            process.kill()
            process.wait()


class _Served:
    def load(self, uri: str) -> None:
        self._deployment = Deployment.load(uri, committed=False)
        if self._deployment.model.is_object:
            self._deployment.model.estimator.stored.require_own_answers()

    def predict(self, rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
        return self._deployment.predict(rows)

    def apply(self, number: int, rows: pa.Table) -> pa.Table:
        """Applies one of the model's Python operators, counted from 0."""
        operators = [each for each in self._deployment.chain if isinstance(each, PythonStep)]
        return operators[number].apply(rows, serving=True)


def serve(descriptor: int, parent_pid: int) -> None:
    system.die_with_parent(parent_pid)
    stream, served = socket.socket(fileno=descriptor), _Served()
    stream.set_inheritable(False)
    os.register_at_fork(after_in_child=stream.close)  # Or a fork of the user's would hide a crash from the caller.
    with contextlib.suppress(ConnectionError):
        while True:
            method, arguments = messages.receive(stream)
            try:
                messages.send(stream, (getattr(served, method)(*arguments), None))
            except Exception as error:
                messages.send(stream, (None, messages.make_portable(error)))
    close_remotes()
    os._exit(0)  # Threads of the user's code must not delay the end.
