"""The warm parent of an environment: imports its libraries once, and has a new host for each request on descriptor 0.

The next host is forked before it is requested, because the fork and its page faults take longer than a small step.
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

from ..runtime import descendants, system
from ..runtime.library_defaults import set_library_defaults
from ..runtime.supervision import sit_out_stop_signals
from . import folders, host
from .warm_parents import DESCRIPTORS

IDLE_S = 600


class _Host(NamedTuple):
    lifeline: socket.socket
    scratch: str


class _Spare(NamedTuple):
    """A host that waits for its request on `channel`. It has run none of the user's code."""

    pid: int
    channel: socket.socket


class WarmParent:
    def __init__(self, requests: socket.socket) -> None:
        self._requests = requests
        self._hosts: dict[int, _Host] = {}
        self._spare: _Spare | None = None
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
        for descriptor in descriptors:
            os.set_inheritable(descriptor, False)
        stream, lifeline, *output = descriptors
        scratch = tempfile.mkdtemp(prefix="celeriac-", dir=os.environ.get("CELERIAC_SCRATCH_DIR"))
        accepted = _Host(socket.socket(fileno=lifeline), scratch)
        pid = self._hand_over([stream, *output], accepted)
        for descriptor in (stream, *output):
            os.close(descriptor)
        self._hosts[pid] = accepted
        self._selector.register(accepted.lifeline, selectors.EVENT_READ, pid)
        with contextlib.suppress(OSError):  # The running hosts go on, and the next request tries again.
            self._spare = self._fork_spare([])

    def _hand_over(self, descriptors: list[int], accepted: _Host) -> int:
        """Gives the request to the spare, and returns its process id."""
        while True:
            pid, channel = self._spare or self._fork_spare([accepted.lifeline.fileno(), *descriptors])
            was_waiting, self._spare = self._spare is not None, None
            with channel:
                try:
                    socket.send_fds(channel, [os.fsencode(accepted.scratch)], descriptors)
                except ConnectionError:
                    if was_waiting:  # It was killed in the meantime.
                        os.waitpid(pid, 0)
                        continue
            return pid

    def _fork_spare(self, foreign: list[int]) -> _Spare:
        """The spare closes the `foreign` descriptors, and those of this object."""
        (ours, theirs), parent = socket.socketpair(), os.getpid()
        with theirs:
            if pid := os.fork() if system.may_fork() else _spawn_host(theirs):
                return _Spare(pid, ours)
            try:
                signal.set_wakeup_fd(-1)
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                for each in (self._requests, ours, *self._wake_up, *(h.lifeline for h in self._hosts.values())):
                    each.close()
                for descriptor in foreign:
                    os.close(descriptor)
                host.serve(theirs, parent)
            except BaseException:
                traceback.print_exc()
            finally:
                os._exit(1)

    def _reap(self) -> None:
        for pid in list(self._hosts):
            reaped, status = os.waitpid(pid, os.WNOHANG)
            if not reaped:
                continue
            lifeline, scratch = self._hosts.pop(pid)
            keep = {*self._hosts, *([self._spare.pid] if self._spare else [])}
            if system.may_have_other_children(keep):  # The search for descendants takes milliseconds.
                with contextlib.suppress(OSError):  # Where nobody adopts the orphans of a host, its group has them.
                    os.killpg(pid, signal.SIGKILL)
                descendants.end_all(keep)
            shutil.rmtree(scratch, ignore_errors=True)
            with contextlib.suppress(KeyError):
                self._selector.unregister(lifeline)
            with lifeline, contextlib.suppress(OSError):
                lifeline.sendall(b"%d" % os.waitstatus_to_exitcode(status))


def _spawn_host(channel: socket.socket) -> int:
    """Starts this program again. The process id of its parent as a second argument makes it a host."""
    command = [sys.executable, "-P", "-m", f"{__package__}.warm_parent", sys.argv[1], str(os.getpid())]
    return os.posix_spawn(command[0], command, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, channel.fileno(), 0)])


def _kill(pid: int) -> None:
    """A host that has only just been forked has no process group yet."""
    for kill in (os.killpg, os.kill):
        with contextlib.suppress(OSError):
            kill(pid, signal.SIGKILL)


def main() -> None:
    set_library_defaults()
    sit_out_stop_signals()
    system.export_proxies()
    system.adopt_orphans()
    folder, requests = Path(sys.argv[1]), socket.socket(fileno=os.dup(0))
    with open(os.devnull, "rb") as null:
        os.dup2(null.fileno(), 0)
    with folders.mark_in_use(folder):
        stamp = folders.read_stamp(folder)
        for module in stamp["preload"] if stamp else []:
            with contextlib.suppress(Exception):  # The code that imports it gets the error.
                importlib.import_module(module)
        if parent := sys.argv[2:]:
            host.serve(requests, int(parent[0]))
            return
        host.rehearse()
        gc.collect()
        gc.freeze()
        try:
            WarmParent(requests).serve()
        finally:
            signal.set_wakeup_fd(-1)
            descendants.end_all()


if __name__ == "__main__":
    main()
    os._exit(0)
