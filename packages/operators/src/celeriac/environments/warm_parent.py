"""The warm parent of an environment: imports its libraries once, and forks a host for each request on descriptor 0.

A host lives only as long as its lifeline, a socket that the caller holds. The parent exits once it has no hosts and
its requests have ended, which they also do after a time without any.
"""

from __future__ import annotations

import contextlib
import gc
import importlib
import os
import selectors
import shutil
import signal
import socket
import sys
import tempfile
import traceback
from pathlib import Path
from typing import NamedTuple

from ..runner import descendants
from ..runner.library_defaults import set_library_defaults
from ..runner.supervision import sit_out_stop_signals
from . import folders, host
from .warm_parents import DESCRIPTORS

IDLE_S = 600


class _Host(NamedTuple):
    lifeline: socket.socket
    scratch: str


class WarmParent:
    def __init__(self, requests: socket.socket) -> None:
        self._requests = requests
        self._hosts: dict[int, _Host] = {}
        self._selector = selectors.PollSelector()
        self._wake_up = socket.socketpair()

    def serve(self) -> None:
        reader, writer = self._wake_up
        writer.setblocking(False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(writer.fileno(), warn_on_full_buffer=False)
        self._selector.register(self._requests, selectors.EVENT_READ)
        self._selector.register(reader, selectors.EVENT_READ)
        while self._hosts or self._requests in self._selector.get_map():
            events = self._selector.select(None if self._hosts else IDLE_S)
            if not events:
                # A request that is under way is still served. A later one fails, and starts a new parent.
                self._requests.shutdown(socket.SHUT_RD)
            for key, _ in events:
                if key.fileobj is reader:
                    reader.recv(4096)
                elif key.fileobj is self._requests:
                    self._accept()
                else:
                    self._selector.unregister(key.fileobj)
                    _kill(key.data)
            self._reap()

    def _accept(self) -> None:
        request, descriptors, _, _ = socket.recv_fds(self._requests, 1, DESCRIPTORS)
        if not request:
            self._selector.unregister(self._requests)
            return
        stream, lifeline = (socket.socket(fileno=each) for each in descriptors[:2])
        scratch, parent = tempfile.mkdtemp(prefix="celeriac-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")), os.getpid()
        pid = os.fork()
        if pid == 0:
            try:
                signal.set_wakeup_fd(-1)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                for each in (self._requests, lifeline, *self._wake_up, *(h.lifeline for h in self._hosts.values())):
                    each.close()
                host.serve(stream, descriptors[2:], scratch, parent)
            except BaseException:
                traceback.print_exc()
            finally:
                os._exit(1)
        for descriptor in (stream.detach(), *descriptors[2:]):
            os.close(descriptor)
        self._hosts[pid] = _Host(lifeline, scratch)
        self._selector.register(lifeline, selectors.EVENT_READ, pid)

    def _reap(self) -> None:
        for pid in list(self._hosts):
            reaped, status = os.waitpid(pid, os.WNOHANG)
            if not reaped:
                continue
            lifeline, scratch = self._hosts.pop(pid)
            if self._hosts or descendants.has_any():  # The search for descendants takes milliseconds.
                descendants.end_all(keep=self._hosts.keys())
            shutil.rmtree(scratch, ignore_errors=True)
            with contextlib.suppress(KeyError):
                self._selector.unregister(lifeline)
            with lifeline, contextlib.suppress(OSError):
                lifeline.sendall(b"%d" % os.waitstatus_to_exitcode(status))


def _kill(pid: int) -> None:
    """A host that has only just been forked has no process group yet."""
    for kill in (os.killpg, os.kill):
        with contextlib.suppress(OSError):
            kill(pid, signal.SIGKILL)


def main() -> None:
    set_library_defaults()
    sit_out_stop_signals()
    descendants.adopt_orphans()
    folder, requests = Path(sys.argv[1]), socket.socket(fileno=os.dup(0))
    with open(os.devnull, "rb") as null:
        os.dup2(null.fileno(), 0)
    with folders.mark_in_use(folder):
        stamp = folders.read_stamp(folder)
        for module in stamp["preload"] if stamp else []:
            with contextlib.suppress(Exception):  # The code that imports it gets the error.
                importlib.import_module(module)
        gc.collect()
        gc.freeze()
        try:
            WarmParent(requests).serve()
        finally:
            descendants.end_all()


if __name__ == "__main__":
    main()
    os._exit(0)
