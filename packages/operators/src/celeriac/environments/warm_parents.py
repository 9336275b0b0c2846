"""Starts the warm parent of each environment, and passes requests for a host on to it.

A child of the pool must end all its descendants after an attempt. So the runner's parent owns the warm parents, and
its children send their requests there. Any other process, such as a stock Celery worker's, owns them itself.

A request is one byte with four descriptors: the host's stream, its lifeline, stdout and stderr.
"""

from __future__ import annotations

import contextlib
import os
import socket
import sys

from ..runtime import system

DESCRIPTORS = 4
MOST_WARM_PARENTS = 8


class WarmParents:
    """An environment is named as `<build>:<folder>`."""

    def __init__(self) -> None:
        self.pids: set[int] = set()
        self._streams: dict[str, socket.socket] = {}  # The least recently used comes first.

    def request_host(self, environment: str, descriptors: list[int]) -> None:
        if stream := self._streams.pop(environment, None):
            try:
                socket.send_fds(stream, [b"h"], descriptors)
                self._streams[environment] = stream
                return
            except OSError:  # It was idle for too long, or has died.
                stream.close()
        if len(self._streams) >= MOST_WARM_PARENTS:
            self._streams.pop(next(iter(self._streams))).close()  # It exits after its last host.
        stream = self._streams[environment] = self._spawn(environment.partition(":")[2])
        socket.send_fds(stream, [b"h"], descriptors)

    def relay(self, inbox: socket.socket) -> None:
        """Passes on one request of a child. If that fails, the child sees its stream close."""
        environment, descriptors, _, _ = socket.recv_fds(inbox, 8192, DESCRIPTORS)
        try:
            for descriptor in descriptors:
                os.set_inheritable(descriptor, False)
            self.request_host(os.fsdecode(environment), descriptors)
        except OSError as problem:
            print(f"celeriac runner: cannot start an environment: {problem}", file=sys.stderr, flush=True)
        finally:
            for descriptor in descriptors:
                os.close(descriptor)

    def reap(self) -> None:
        for pid in list(self.pids):
            with contextlib.suppress(ChildProcessError):
                if not os.waitpid(pid, os.WNOHANG)[0]:
                    continue
            self.pids.remove(pid)

    def close(self) -> None:
        while self._streams:
            self._streams.popitem()[1].close()

    def _spawn(self, folder: str) -> socket.socket:
        ours, theirs = socket.socketpair()
        command = [f"{folder}/bin/python", "-P", "-m", f"{__package__}.warm_parent", folder]
        with theirs:
            actions = [(os.POSIX_SPAWN_DUP2, theirs.fileno(), 0), (os.POSIX_SPAWN_DUP2, 2, 1)]
            variables = {**system.FORK_VARIABLES, **os.environ}
            self.pids.add(os.posix_spawn(command[0], command, variables, file_actions=actions, setpgroup=0))
        return ours


_own = WarmParents()
_outbox: socket.socket | None = None


def send_requests_to(outbox: socket.socket) -> None:
    """Called in a child of the pool, with the datagram socket that its parent relays."""
    global _outbox
    _outbox = outbox


def request_host(environment: str, descriptors: list[int]) -> None:
    if _outbox is not None:
        socket.send_fds(_outbox, [os.fsencode(environment)], descriptors)
    else:
        _own.reap()
        _own.request_host(environment, descriptors)
