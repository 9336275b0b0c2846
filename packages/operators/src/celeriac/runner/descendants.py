"""What an operator started ends with its attempt, also what went into a session of its own.

On Linux a process that adopts orphans (PR_SET_CHILD_SUBREAPER) gets every descendant whose parent has ended, so
whoever is left is found among its children, generation after generation. The child of the pool does so for the operator
that it runs; the warm parent for children that crashed or were killed. Elsewhere nothing adopts, and only a process
group is ended.
"""

from __future__ import annotations

import contextlib
import ctypes
import os
import resource
import signal
import sys
import time
from collections.abc import Collection, Iterator
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
WAIT_S = 1.0  # a killed process that is stuck in the kernel is not waited for any longer


def adopt_orphans() -> None:
    if sys.platform.startswith("linux"):
        with contextlib.suppress(OSError, AttributeError):
            ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def end_all(keep: Collection[int] = ()) -> bool:
    """Kills the descendants of this process, but for the children in `keep` and theirs; says whether any still ran."""
    any_ran = False
    deadline = time.monotonic() + WAIT_S
    while left := [(pid, runs) for pid, runs in _children() if pid not in keep]:
        for pid, runs in left:
            if runs:
                any_ran = True
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.SIGKILL)
        for pid, _ in left:
            _reap(pid, deadline)
        if time.monotonic() > deadline:
            break
    return any_ran


def has_any() -> bool:
    """Whether this process has children. Those that have ended are reaped."""
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        return False
    return True


def may_have_others(known: Collection[int]) -> bool:
    """Whether this process has children besides `known`. True where the system does not list them."""
    try:
        listed = [(task / "children").read_bytes() for task in Path("/proc/self/task").iterdir()]
    except OSError:
        return True
    return any(int(pid) not in known for pids in listed for pid in pids.split())


def ever_had_any() -> bool:
    """Whether this process has reaped a child since it began. Every process causes page faults."""
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_minflt > 0


def _reap(pid: int, deadline: float) -> None:
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(pid, os.WNOHANG)[0] == 0 and time.monotonic() < deadline:
            time.sleep(0.001)


def _children() -> Iterator[tuple[int, bool]]:
    """Process id of each child, and whether it still runs."""
    own = str(os.getpid())
    with contextlib.suppress(OSError):
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                # The name of the program stands in brackets, and may hold anything.
                state, parent = (folder / "stat").read_bytes().rpartition(b")")[2].split()[:2]
                if parent.decode() == own:
                    yield int(folder.name), state != b"Z"
