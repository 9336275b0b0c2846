"""The warm parent: `python -m celeriac.runner --socket PATH`, the token in CELERIAC_RUNNER_TOKEN.

One thread, one loop over the socket and the wake-up pipe of SIGCHLD. It exits when its socket closes.
"""

from __future__ import annotations

from ..runtime import system
from ..runtime.library_defaults import set_library_defaults

set_library_defaults()

import argparse
import contextlib
import gc
import importlib
import os
import selectors
import signal
import socket
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NoReturn

from ..environments import warm_parents
from ..runtime import descendants
from ..runtime.frames import Connection, ProtocolError
from ..runtime.supervision import sit_out_stop_signals
from . import tracing

EX_SOFTWARE, EX_OSERR = 70, 71  # exit codes as in sysexits.h

PRELOADED = (
    "pandas",
    "pyarrow.parquet",
    "pyarrow.compute",
    "pyarrow.csv",
    "joblib",
    "sklearn.linear_model",
    "sklearn.ensemble",
    "sklearn.cluster",
    "sklearn.preprocessing",
    "sklearn.metrics",
    "sklearn.model_selection",
    # Every Python operator has a new process, and would import these again.
    "celeriac.preview.step",
    "celeriac.sdk.operators",
    "celeriac.steps.program",
)


def main(unconfined: str | None = None) -> int:
    """`unconfined` is the reason why the secrets of the data directory could not be hidden."""
    parser = argparse.ArgumentParser(prog="python -m celeriac.runner")
    parser.add_argument("--socket", required=True, help="path of the Unix socket Node listens on")
    parser.add_argument("--supervised", action="store_true", help="leave the signals that stop a service to the worker")
    parser.add_argument("--child", nargs=2, metavar=("ID", "PARENT_PID"), help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    # Taken out of the environment: operators and what they start have no use for it.
    token = os.environ.pop("CELERIAC_RUNNER_TOKEN", None)
    if token is None:
        parser.error("CELERIAC_RUNNER_TOKEN is not set: the shared secret that is sent in every hello")
    # Workers start Python with -P. The user's modules come last, so that a six.py there cannot replace the library.
    with contextlib.suppress(FileNotFoundError):
        sys.path.append(str(Path.cwd()))
    if arguments.supervised:
        sit_out_stop_signals()
    system.export_proxies()
    preload()
    if arguments.child:
        child_id, parent_pid = arguments.child
        with _exit_on_failure(child_id):
            warm_parents.send_requests_to(socket.socket(fileno=os.dup(0)))
            _run_child(arguments.socket, token, child_id, int(parent_pid), arguments.supervised)
    return Parent(arguments.socket, token, arguments.supervised, unconfined).serve()


class Parent:
    """Starts children on demand and reports when they end."""

    def __init__(self, path: str, token: str, is_supervised: bool = False, unconfined: str | None = None) -> None:
        self._unconfined = unconfined
        self._is_supervised = is_supervised
        self._path = path
        self._token = token
        self._children: dict[int, str] = {}
        self._environments = warm_parents.WarmParents()
        self._inbox, self._outbox = socket.socketpair(type=socket.SOCK_DGRAM)

    def serve(self) -> int:
        system.adopt_orphans()
        if not self._is_supervised:
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
        try:
            return self._serve()
        finally:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGTERM, signal.SIG_IGN)
            descendants.end_all()

    def _serve(self) -> int:
        control = Connection.open(self._path)
        control.send(
            "hello", role="parent", token=self._token, pid=os.getpid(), versions=versions(), unconfined=self._unconfined
        )
        reader, writer = socket.socketpair()
        for end in (reader, writer):
            end.setblocking(False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(writer.fileno(), warn_on_full_buffer=False)
        own = (reader, writer, control.stream, self._inbox)
        with selectors.DefaultSelector() as selector:
            selector.register(control.stream, selectors.EVENT_READ)
            selector.register(reader, selectors.EVENT_READ)
            selector.register(self._inbox, selectors.EVENT_READ)
            while True:
                for key, _ in selector.select():
                    if key.fileobj is reader:
                        with contextlib.suppress(BlockingIOError):
                            reader.recv(4096)
                        self._reap(control)
                    elif key.fileobj is self._inbox:
                        self._environments.relay(self._inbox)
                    elif not control.fill():
                        return 0
                    else:
                        while (frame := control.buffered()) is not None:
                            if frame["type"] == "stop":
                                return 0
                            self._fork(frame, control, own, selector)

    def _fork(
        self,
        frame: dict[str, Any],
        control: Connection,
        own: tuple[socket.socket, ...],
        selector: selectors.BaseSelector,
    ) -> None:
        if frame["type"] != "fork":
            raise ProtocolError(f"the parent takes no {frame['type']} frame")
        child_id, parent_pid = frame["child_id"], os.getpid()
        try:
            pid = os.fork() if system.may_fork() else self._spawn(child_id)
        except OSError as problem:  # no memory or too many processes: this child is lost, the others are not
            print(f"celeriac runner: cannot fork: {problem}", file=sys.stderr, flush=True)
            control.send("exited", child_id=child_id, pid=0, exit_code=EX_OSERR, signal=None)
            return
        if pid:
            self._children[pid] = child_id
            return
        with _exit_on_failure(child_id):
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            selector.close()
            for stream in own:
                stream.close()
            self._environments.close()
            warm_parents.send_requests_to(self._outbox)
            _run_child(self._path, self._token, child_id, parent_pid, self._is_supervised)

    def _spawn(self, child_id: str) -> int:
        """Starts the child as a new interpreter, with the outbox as its descriptor 0."""
        command = [sys.executable, "-P", "-m", "celeriac.runner", *sys.argv[1:], "--child", child_id, str(os.getpid())]
        variables = {**os.environ, "CELERIAC_RUNNER_TOKEN": self._token}
        actions = [(os.POSIX_SPAWN_DUP2, self._outbox.fileno(), 0)]
        return os.posix_spawn(command[0], command, variables, file_actions=actions)

    def _reap(self, control: Connection) -> None:
        ended = []
        with contextlib.suppress(ChildProcessError):
            while (reaped := os.waitpid(-1, os.WNOHANG))[0]:
                ended.append(reaped)
        # What a child left behind is ours now. It ends first: who hears of the end may rely on it.
        if ended:
            self._environments.pids -= {pid for pid, _ in ended}
            keep = self._children.keys() | self._environments.pids
            if system.may_have_other_children(keep):  # The search for descendants takes milliseconds.
                descendants.end_all(keep)
        for pid, status in ended:
            child_id = self._children.pop(pid, None)
            if child_id is None:
                continue
            code = os.waitstatus_to_exitcode(status)
            name = signal.Signals(-code).name if code < 0 else None
            control.send("exited", child_id=child_id, pid=pid, exit_code=code if code >= 0 else None, signal=name)


def _run_child(path: str, token: str, child_id: str, parent_pid: int, is_supervised: bool) -> NoReturn:
    from . import child

    _exit(child.main(path, token, child_id, parent_pid, is_supervised))


@contextlib.contextmanager
def _exit_on_failure(child_id: str) -> Iterator[None]:
    """A child must never return into the code of its parent."""
    try:
        yield
    except BaseException as problem:
        print(f"celeriac runner child {child_id}: {problem!r}", file=sys.stderr)
    finally:
        _exit(EX_SOFTWARE)


def _exit(code: int) -> NoReturn:
    try:
        sys.stdout.flush()
        sys.stderr.flush()
    finally:
        os._exit(code)


def preload() -> None:
    """Imports what operators use, and takes it out of the garbage collector's sight: pages stay shared after forks."""
    gc.disable()  # Imports leave little garbage, and looking for it takes a sixth of their time.
    for name in PRELOADED:
        importlib.import_module(name)
    with contextlib.suppress(ImportError):  # It starts its threads only with the first request.
        importlib.import_module("obstore.store")
    from ..environments.host import rehearse
    from ..execution.cache import code
    from ..manifests import registry
    from . import child

    registry.import_builtins()
    rehearse()
    code.digest_package()
    tracing.prepare()
    child.fill_caches()
    gc.freeze()
    gc.collect()  # This empties the free lists. Each fork would copy the hundreds of pages that they span.
    gc.enable()


def versions() -> dict[str, str]:
    import platform

    import pandas
    import pyarrow
    import sklearn

    from ..runtime import __version__

    return {
        "python": platform.python_version(),
        "scikit_learn": sklearn.__version__,
        "pandas": pandas.__version__,
        "pyarrow": pyarrow.__version__,
        "celeriac": __version__,
    }


if __name__ == "__main__":
    sys.exit(main())
