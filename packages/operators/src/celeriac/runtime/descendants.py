"""What an operator started ends with its attempt, also what went into a session of its own.

On Linux a process that adopts orphans (PR_SET_CHILD_SUBREAPER) gets every descendant whose parent has ended, so
whoever is left is found among its children, generation after generation. The child of the pool does so for the operator
that it runs; the warm parent for children that crashed or were killed. Elsewhere nothing adopts, so a program escapes
if it has both left the process group and lost its parent.
"""

from __future__ import annotations

import contextlib
import os
import signal
import time
from collections.abc import Collection

from . import system

WAIT_S = 1.0  # a killed process that is stuck in the kernel is not waited for any longer


def end_all(keep: Collection[int] = ()) -> bool:
    """Kills the descendants of this process, but for the children in `keep` and theirs; says whether any still ran."""
    any_ran = False
    deadline = time.monotonic() + WAIT_S
    while left := system.list_dependents(keep).items():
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


def may_have_any() -> bool:
    """A quick check whether `end_all` could find anything. Children that have ended are reaped."""
    try:
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    except ChildProcessError:
        return system.may_have_lost_orphans()
    return True


def _reap(pid: int, deadline: float) -> None:
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(pid, os.WNOHANG)[0] == 0 and time.monotonic() < deadline:
            time.sleep(0.001)
