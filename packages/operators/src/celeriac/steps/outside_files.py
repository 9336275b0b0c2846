"""Notes the files that a model's code reads from outside its version, and finds out later whether they changed.

An audit hook sees only what Python opens. The paths go to a file, so that other processes can add theirs.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import importlib.util
import os
import pkgutil
import re
import sys
import sysconfig
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from types import FrameType
from typing import IO, Any

from ..runtime.system import SYSTEM_PATHS

MOST_FILES = 200
_PACKAGED = r"/(site-packages|dist-packages|zoneinfo|[^/]+\.(dist|egg)-info)/"
_UNPACKED = r"/celeriac-(step|model|pyfunc)-(\d+-)?\w{8}/"
_RUNNERS = ("celeriac.imported.", "celeriac.steps.program", "celeriac.steps.modules", "celeriac.steps.devices")

_journals: list[IO[bytes]] = []


@contextlib.contextmanager
def watch_files() -> Iterator[Callable[[], dict[str, str]]]:
    """Gives a function that returns the hash of each outside file that was read so far, by path."""
    with tempfile.NamedTemporaryFile(dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as journal:

        def hash_files() -> dict[str, str]:
            paths = dict.fromkeys(os.fsdecode(Path(journal.name).read_bytes()).split("\0")[:-1])
            present = [path for path in paths if _identify(path)][:MOST_FILES]
            return {path: digest for path in present if (digest := _hash(path))}

        _start(journal.name)
        try:
            yield hash_files
        finally:
            _journals.pop().close()


def extend_watch(factory: str, arguments: tuple[Any, ...]) -> tuple[str, tuple[Any, ...]]:
    """Rewrites a call for another process, so that it is watched if this one is."""
    if not _journals:
        return factory, arguments
    return f"{__name__}:{create_watched.__name__}", (_journals[-1].name, factory, *arguments)


def create_watched(journal: str, factory: str, *arguments: Any) -> Any:
    create = pkgutil.resolve_name(factory)
    _start(journal)
    return create(*arguments)


class OutsideFiles:
    """Create it before the model is loaded. A file is hashed again only after it was touched."""

    def __init__(self, hashes: dict[str, str]) -> None:
        self._hashes = hashes
        self._seen: dict[str, tuple[object, bool]] = {}
        # The model may keep what it read while loading, so restoring such a file does not help.
        self._loaded_changed = set(filter(self._differs, hashes))

    def list_changes(self) -> list[str]:
        """Callers get these, so they name no folders."""
        changed = [path for path in self._hashes if path in self._loaded_changed or self._differs(path)]
        return [f"the file {Path(path).name} {'differs' if _identify(path) else 'is missing'}" for path in changed]

    def _differs(self, path: str) -> bool:
        identity = _identify(path)
        if path not in self._seen or self._seen[path][0] != identity:
            self._seen[path] = identity, identity is None or _hash(path) != self._hashes[path]
        return self._seen[path][1]


def _start(journal: str) -> None:
    _install_hook()
    _journals.append(Path(journal).open("ab", buffering=0))  # noqa: SIM115


@functools.cache
def _install_hook() -> None:
    """Python cannot remove an audit hook, so there is one for all watches."""
    own = (*SYSTEM_PATHS, f"{sysconfig.get_path('stdlib')}/", f"{Path(__file__).parents[1]}/")

    def note(event: str, arguments: tuple[Any, ...]) -> None:
        if not _journals or event not in ("open", "sqlite3.connect"):
            return
        # An error here would fail the user's call. The first argument may be a descriptor.
        with contextlib.suppress(OSError, TypeError, ValueError):
            if event == "open" and arguments[2] & (os.O_WRONLY | os.O_CREAT):
                return
            path = os.path.abspath(os.fsdecode(arguments[0]))  # noqa: PTH100  a link may get another target
            path = importlib.util.source_from_cache(path) if "/__pycache__/" in path else path
            if not path.startswith(own) and not re.search(f"{_PACKAGED}|{_UNPACKED}", path) and _is_model_reading():
                _journals[-1].write(os.fsencode(path) + b"\0")

    sys.addaudithook(note)


def _is_model_reading() -> bool:
    """Leaves out Celeriac's own reads, tracebacks, and the settings and caches that a library reads on import."""
    frame: FrameType | None = sys._getframe(1).f_back
    while frame is not None:
        module, code = str(frame.f_globals.get("__name__")), frame.f_code
        if module == "linecache" or (code.co_name == "<module>" and re.search(_PACKAGED, code.co_filename)):
            return False
        if module.startswith("celeriac."):
            return module.startswith(_RUNNERS)
        frame = frame.f_back
    return True  # The model has started this thread.


def _identify(path: str) -> tuple[int, ...] | None:
    with contextlib.suppress(OSError):
        if (file := Path(path)).is_file():
            facts = file.stat()
            return facts.st_ino, facts.st_size, facts.st_mtime_ns, facts.st_ctime_ns
    return None


def _hash(path: str) -> str | None:
    with contextlib.suppress(OSError), Path(path).open("rb") as file:
        digest = hashlib.sha256()
        while block := file.read(1 << 20):
            digest.update(block)
        return digest.hexdigest()
    return None
