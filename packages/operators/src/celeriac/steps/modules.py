"""Imports a step's code and bundle, and keeps their modules apart from those of every other step in the process."""

from __future__ import annotations

import contextlib
import importlib.util
import linecache
import os
import sys
import tempfile
import threading
from collections.abc import Iterator
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType

from ..compat import chdir
from .source import Source, unpack

# Pickled state names its classes by module, so this name is part of the stored format.
PACKAGE = "celeriac_step"
CODE_NAME = "<code>"

_lock = threading.RLock()


class UserModules:
    """The modules are in `sys.modules` only inside `active()`. Two versions of a bundle can so be served at once."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._modules: dict[str, ModuleType] = {}
        self._directory = tempfile.TemporaryDirectory(
            prefix="celeriac-step-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")
        )
        self.folder = Path(self._directory.name).resolve()
        unpack(source["files"], self.folder)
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
        folder = str(self.folder)
        with _lock, chdir(folder):
            hidden = {name: sys.modules.pop(name) for name in _loaded_below(self._shadowing)}
            path = sys.path[:]
            sys.modules.update(self._modules)
            sys.path[:0] = self._roots
            if (code := self._source["code"]) is not None:
                linecache.cache[CODE_NAME] = (len(code), None, code.splitlines(keepends=True), CODE_NAME)
            known = set(sys.modules)
            try:
                yield
            finally:
                # The code may have put a subfolder on the path, so new modules are recognised by their files.
                own = [name for name in sys.modules.keys() - known if self._is_own(name)]
                self._modules = {name: sys.modules.pop(name) for name in [*self._modules, *own] if name in sys.modules}
                sys.modules.update(hidden)
                sys.path[:] = path
                for entry in [entry for entry in sys.path_importer_cache if str(entry).startswith((folder, "."))]:
                    del sys.path_importer_cache[entry]

    def import_entry(self) -> ModuleType:
        """Runs the step's file or code. It is a member of `PACKAGE`, so its name collides with no library's."""
        spec = ModuleSpec(PACKAGE, None, is_package=True)
        spec.submodule_search_locations = [str(self.folder)]
        package = sys.modules[PACKAGE] = importlib.util.module_from_spec(spec)
        file = self._source["file"]
        if file is None:
            package.__file__ = str(self.folder / CODE_NAME)
            code = (self._source["code"] or "").removeprefix("\ufeff")
            exec(compile(code, CODE_NAME, "exec", dont_inherit=True), package.__dict__)
            return package
        parts = file.removesuffix(".py").removesuffix("/__init__").split("/")
        if not any("." in part for part in parts):
            return importlib.import_module(".".join([PACKAGE, *parts]))
        # No import statement can name a path with dots.
        module = sys.modules[f"{PACKAGE}.main"] = ModuleType(f"{PACKAGE}.main")
        module.__file__, module.__package__ = str(self.folder / file), PACKAGE
        exec(compile((self.folder / file).read_bytes(), module.__file__, "exec", dont_inherit=True), module.__dict__)
        return module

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
        prefix = f"{self.folder}{os.sep}"
        return filename.removeprefix(prefix) if filename == CODE_NAME or filename.startswith(prefix) else None

    def _is_own(self, name: str) -> bool:
        # Asking a lazy module for an attribute would load it.
        file = getattr(sys.modules[name], "__dict__", {}).get("__file__")
        if isinstance(file, str):
            return self.name_file(file) is not None
        return name.partition(".")[0] in self._tops and "__path__" in getattr(sys.modules[name], "__dict__", {})


def _loaded_below(tops: set[str]) -> list[str]:
    loaded = tops & sys.modules.keys()
    return [name for name in list(sys.modules) if name.partition(".")[0] in loaded] if loaded else []
