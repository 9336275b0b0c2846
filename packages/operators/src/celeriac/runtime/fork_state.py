"""Makes a forked process begin and end as a new interpreter would."""

from __future__ import annotations

import atexit
import contextlib
import gc
import multiprocessing
import os
import signal
import sys
import threading

EXIT_WAIT_S = 2.0


def reseed() -> None:
    """Otherwise every fork would draw the same numbers. Python's `random` reseeds itself."""
    for name in ("numpy.random", "torch.random"):
        if module := sys.modules.get(name):
            module.seed()


def stop_joblib_workers() -> None:
    """joblib keeps its processes for later calls, with the modules and the `sys.path` of the first."""
    if any(type(each).__module__.startswith("joblib.") for each in multiprocessing.active_children()):
        sys.modules["joblib.externals.loky"].get_reusable_executor(reuse=True).shutdown()


def run_exit_handlers() -> None:
    """Releases temporary folders, semaphores and shared memory, which `os._exit` or a kill would leave behind."""
    with contextlib.suppress(RuntimeError):  # The code may have used up all threads.
        thread = threading.Thread(target=_clean_up, daemon=True)  # A handler may never return.
        thread.start()
        thread.join(EXIT_WAIT_S)


def _clean_up() -> None:
    stop_joblib_workers()
    # The exit handler of `multiprocessing` would wait for these. It terminates the daemons itself.
    for process in multiprocessing.active_children():
        if process.pid and not process.daemon:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process.pid, signal.SIGKILL)
    atexit._run_exitfuncs()  # As `multiprocessing` does in its own forks.
    gc.collect()
