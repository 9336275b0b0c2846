"""Imports a step's code and bundle, and keeps their modules apart from those of every other step in the process."""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import itertools
import linecache
import operator
import os
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextvars import ContextVar
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType
from typing import Any

from ..runtime import fork_state, user_code
from ..runtime.compat import chdir
from .source import Source, unpack_project

# Pickled state names its classes by module, so this name is part of the stored format.
PACKAGE = "celeriac_step"
CODE_NAME = "<code>"
# `Dag.test` compiles a bundle under the names of the user's own files, so that a debugger finds them.
original_files: ContextVar[frozenset[str]] = ContextVar("original_files", default=frozenset())

_lock = threading.RLock()
_activations = itertools.count()
_last_folder: str | None = None


class UserModules:
    """The modules are in `sys.modules` only inside `active()`. Two versions of a bundle can so be served at once."""

    def __init__(self, source: Source) -> None:
        user_code.admit()
        self._source = source
        self._modules: dict[str, ModuleType] = {}
        self._preloaded = len(sys.modules)
        self._directory = tempfile.TemporaryDirectory(
            prefix="celeriac-step-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")
        )
        self._outer = Path(self._directory.name).resolve()
        self.folder = unpack_project(source["files"], self._outer)
        self._entry = (str(self.folder), source["file"], source["code"])
        # New interpreters of joblib and multiprocessing inherit `sys.path`, and import the code through this file.
        loader = f"from {__name__} import load_package\nload_package(*{self._entry!a})"
        (self._outer / f"{PACKAGE}.py").write_text(loader, encoding="utf-8")
        beside = (source["file"] or "").rpartition("/")[0]
        self._roots = [str(self.folder), *([str(self.folder / beside)] if beside else [])]
        paths = {*source["files"], *(name.removeprefix(f"{beside}/") for name in source["files"])}
        modules = {path.removesuffix("/__init__.py").removesuffix(".py") for path in paths if path.endswith(".py")}
        # The bundle's `statistics.py` takes precedence over a module of that name that is loaded already.
        self._shadowing = {PACKAGE, *(name for name in modules if "/" not in name)}
        self._tops = self._shadowing | {path.partition("/")[0] for path in paths}

    def close(self) -> None:
        self._modules.clear()
        with contextlib.suppress(OSError):
            self._directory.cleanup()

    @contextlib.contextmanager
    def active(self) -> Iterator[None]:
        """Imports and relative paths work as if Python had been started in the bundle's folder."""
        global _last_folder
        folder, outer = str(self.folder), str(self._outer)
        with _lock, chdir(folder):
            if _last_folder != folder:
                fork_state.stop_joblib_workers()
                _last_folder = folder
            hidden = {name: sys.modules.pop(name) for name in _loaded_below(self._shadowing)}
            path = sys.path[:]
            sys.modules.update(self._modules)
            sys.path[:0] = [*self._roots, outer]
            if (code := self._source["code"]) is not None:
                linecache.cache[CODE_NAME] = (len(code), None, code.splitlines(keepends=True), CODE_NAME)
            # New entries come after the marker. Reading all names would cost a new fork milliseconds of page faults.
            marker = f"_{PACKAGE}_{next(_activations)}"
            sys.modules[marker] = ModuleType(marker)
            sys.path_importer_cache[marker] = None
            try:
                yield
            finally:
                # The code may have put a subfolder on the path, so new modules are recognised by their files.
                own = [name for name in _cut_marker(sys.modules, marker) if self._is_own(name)]
                self._modules = {name: sys.modules.pop(name) for name in [*self._modules, *own] if name in sys.modules}
                sys.modules.update(hidden)
                sys.path[:] = path
                for entry in _cut_marker(sys.path_importer_cache, marker):
                    if str(entry).startswith((outer, ".")):
                        del sys.path_importer_cache[entry]

    def import_entry(self) -> ModuleType:
        """Runs the step's file or code. It is a member of `PACKAGE`, so its name collides with no library's."""
        return importlib.import_module(load_package(*self._entry))

    def list_loaded(self) -> list[str]:
        """The modules that this process has loaded since the code was opened."""
        return list(sys.modules)[self._preloaded :]

    def read_sources(self) -> dict[str, bytes]:
        """The Python files by their paths in a single folder from which another process can import them."""
        # There, the package of relative imports is another name for the folder itself.
        sources = {f"{PACKAGE}/__init__.py": b"import os\n__path__ = [os.path.dirname(os.path.dirname(__file__))]\n"}
        for root in map(Path, reversed(self._roots)):
            files = [file for file in root.rglob("*.py") if file.is_file()]
            sources |= {file.relative_to(root).as_posix(): file.read_bytes() for file in files}
        return sources

    def name_file(self, filename: str) -> str | None:
        """The name by which the user knows a file, or None if it is not theirs."""
        if filename in original_files.get():
            return filename
        if filename.startswith(f"{self._outer}{os.sep}bundle-files{os.sep}"):
            return os.path.relpath(filename, self.folder)
        return filename if filename == CODE_NAME else None

    def _is_own(self, name: str) -> bool:
        # Asking a lazy module for an attribute would load it.
        file = getattr(sys.modules[name], "__dict__", {}).get("__file__")
        if isinstance(file, str):
            return self.name_file(file) is not None
        return name.partition(".")[0] in self._tops and "__path__" in getattr(sys.modules[name], "__dict__", {})


def load_package(folder: str, file: str | None, code: str | None) -> str:
    """Puts `PACKAGE` into `sys.modules`, and returns the name by which the entry can then be imported."""
    spec = ModuleSpec(PACKAGE, None, is_package=True)
    spec.submodule_search_locations = [folder]
    package = sys.modules[PACKAGE] = importlib.util.module_from_spec(spec)
    if file is None:
        package.__file__ = str(Path(folder, CODE_NAME))
        exec(compile((code or "").removeprefix("\ufeff"), CODE_NAME, "exec", dont_inherit=True), package.__dict__)
        return PACKAGE
    parts = file.removesuffix(".py").removesuffix("/__init__").split("/")
    if not any("." in part for part in parts):
        return ".".join([PACKAGE, *parts])
    # No import statement can name a path with dots.
    name, path = f"{PACKAGE}.main", Path(folder, file)
    module = sys.modules[name] = ModuleType(name)
    module.__file__, module.__package__ = str(path), PACKAGE
    exec(compile(path.read_bytes(), str(path), "exec", dont_inherit=True), module.__dict__)
    return name


@contextlib.contextmanager
def pickle_as_script() -> Iterator[None]:
    """joblib sends the entry's functions with the current values of their globals, as it does those of a script."""
    with contextlib.ExitStack() as stack:
        for pickler in import_picklers():
            pickler.register_pickle_by_value(sys.modules[PACKAGE])
            stack.callback(pickler.unregister_pickle_by_value, sys.modules[PACKAGE])
        yield


@functools.cache
def import_picklers() -> list[ModuleType]:
    """Older releases of joblib have their own copy of cloudpickle, and a cluster may have neither."""
    found = {}
    for name in ("cloudpickle", "joblib.externals.cloudpickle"):
        with contextlib.suppress(ImportError, AttributeError):
            module = importlib.import_module(name)
            found[module.register_pickle_by_value] = module  # One may be an alias of the other.
    return list(found.values())


def _cut_marker(entries: dict[str, Any], marker: str) -> list[str]:
    """Removes the marker, and returns the keys that came after it. If the code has removed it, these are all keys."""
    later = list(itertools.takewhile(functools.partial(operator.ne, marker), reversed(entries)))
    entries.pop(marker, None)
    return later


def _loaded_below(tops: set[str]) -> list[str]:
    loaded = tops & sys.modules.keys()
    return [name for name in list(sys.modules) if name.partition(".")[0] in loaded] if loaded else []
