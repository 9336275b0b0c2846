"""Records whether this process has loaded a user's code, which may have changed any setting of any library.

Every loader calls `admit` first. A child of the pool then exits after its attempt. A process that has to stay, such as
a shared predict process, works inside `refuse` and has the work done elsewhere. This prevents accidents, not attacks.
"""

from __future__ import annotations

import builtins
import contextlib
import contextvars
import functools
import multiprocessing
import os
import sys
from collections.abc import Iterator
from typing import Any

# The packages that pickles of ordinary models name. `_loss` is a compiled module of scikit-learn.
_LIBRARIES = {
    *("celeriac", "joblib", "lightgbm", "numpy", "pandas", "pyarrow", "scipy", "sklearn", "_loss", "xgboost"),
    *("_codecs", "collections", "copyreg", "datetime", "decimal", "functools", "zoneinfo"),
}
ALGORITHMS_PACKAGE = "celeriac.user_algorithms"

_was_loaded = False
_is_fork_preset = False
# One entry for each open `refuse`. Forks are not affected, because they end with their work.
_refusing_pids: list[int] = []
_is_unpickling = contextvars.ContextVar("is_unpickling", default=False)


class NeedsOwnProcess(BaseException):
    """None of the code has run. This is no `Exception`, so that a broad `except` lets it pass."""


def admit() -> None:
    """Call it before a user's code runs in this process. Raises NeedsOwnProcess inside `refuse`."""
    global _was_loaded
    if os.getpid() in _refusing_pids:
        raise NeedsOwnProcess("a user's code cannot run in a shared process")
    if _is_fork_preset and not _was_loaded:
        multiprocessing.set_start_method(None, force=True)
    _was_loaded = True


def preset_fork() -> None:
    """Sets the start method of `multiprocessing` until a user's code is loaded, which may choose its own.

    Under any other method, even a thread pool starts a resource tracker, and a child that leaves one is not reused.
    """
    global _is_fork_preset
    if not _was_loaded:
        multiprocessing.set_start_method("fork", force=True)
        _is_fork_preset = True


def was_loaded() -> bool:
    return _was_loaded


@contextlib.contextmanager
def refuse() -> Iterator[None]:
    """Keeps users' code out of all threads of this process."""
    _refusing_pids.append(pid := os.getpid())
    try:
        yield
    finally:
        _refusing_pids.remove(pid)


def admit_unless_library(module: str, name: str) -> None:
    """Judges a class or function that a stored model names."""
    if module == "builtins":
        is_library = name == "getattr" or isinstance(getattr(builtins, name, None), type)
    else:
        is_library = module.partition(".")[0] in _LIBRARIES and not module.startswith(ALGORITHMS_PACKAGE)
    if not is_library:
        admit()


@contextlib.contextmanager
def watch_pickles() -> Iterator[None]:
    """Judges each name that is unpickled in the block, before its module is imported."""
    _install_audit_hook()
    token = _is_unpickling.set(True)
    try:
        yield
    finally:
        _is_unpickling.reset(token)


@functools.cache
def _install_audit_hook() -> None:
    """`joblib.load` takes no custom unpickler."""

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "pickle.find_class" and _is_unpickling.get():
            admit_unless_library(*arguments)

    sys.addaudithook(on_event)
