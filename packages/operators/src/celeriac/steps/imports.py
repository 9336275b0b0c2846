"""Finds the user's modules that code imports, and keeps them from outliving an attempt in a warm process."""

from __future__ import annotations

import ast
import contextlib
import importlib.util
import os
import sys
from collections.abc import Iterator, Sequence
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path

from ..runtime import user_code


@contextlib.contextmanager
def forget_imports(own_folders: Sequence[Path] = ()) -> Iterator[None]:
    """Restores `sys.path`, and drops the modules that came from `own_folders` or from outside that path."""
    user_code.admit()
    path, known, wrote_bytecode = sys.path[:], set(sys.modules), sys.dont_write_bytecode
    installed = {Path(entry).resolve() for entry in path} - set(own_folders)
    # Python takes cached bytecode for current if an edit keeps the file's size and second.
    sys.dont_write_bytecode = True
    importlib.invalidate_caches()
    try:
        yield
    finally:
        files = {name: _find_file(name) for name in sys.modules.keys() - known}
        # A compiled module cannot be loaded twice, so its package stays.
        compiled = {_top(name) for name, file in files.items() if file.endswith(tuple(EXTENSION_SUFFIXES))}
        # A package is judged by its own file if it has one, since libraries list modules under other names too.
        roots = {
            name: file for name, file in files.items() if file and (name == _top(name) or not files.get(_top(name)))
        }
        own = {_top(name) for name, file in roots.items() if _is_own(name, Path(file), installed)} - compiled - known
        for name in files:
            if _top(name) in own:
                del sys.modules[name]
        for entry in {*sys.path} - {*path}:
            sys.path_importer_cache.pop(entry, None)
        sys.path[:], sys.dont_write_bytecode = path, wrote_bytecode


def read_neighbours(source: str | bytes, folder: Path) -> dict[str, bytes]:
    """The modules and packages that the source imports from `folder`, directly or not. It must be on `sys.path`."""
    found: dict[str, bytes] = {}
    sources, seen = [source], set[str]()
    for text in sources:
        for name in list_imports(text) - seen:
            seen.add(name)
            for file in _list_files(name, folder):
                sources.append(found.setdefault(file.relative_to(folder).as_posix(), file.read_bytes()))
    return found


def _list_files(name: str, folder: Path) -> list[Path]:
    """Empty if the name is not found in the folder, or if an installed library takes precedence."""
    module, package = folder / f"{name}.py", folder / name
    spec = importlib.util.find_spec(name) if module.is_file() or package.is_dir() else None
    if spec is not None and str(package) in (spec.submodule_search_locations or ()):
        return sorted(file for file in package.rglob("*.py") if file.is_file())
    return [module] if spec is not None and spec.origin == str(module) else []


def list_imports(source: str | bytes) -> set[str]:
    try:
        nodes = list(ast.walk(ast.parse(source)))
    except (SyntaxError, ValueError):
        return set()  # The import reports it, if the file is ever imported.
    names = [alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names]
    names += [node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.module and not node.level]
    return set(map(_top, names))


def _top(name: str) -> str:
    return name.partition(".")[0]


def _find_file(name: str) -> str:
    # Asking a lazy module for an attribute would load it.
    file = getattr(sys.modules[name], "__dict__", {}).get("__file__")
    return file if isinstance(file, str) else ""


def _is_own(name: str, file: Path, installed: set[Path]) -> bool:
    if not {"site-packages", "dist-packages"}.isdisjoint(file.parts):
        return False
    levels = name.count(".") + 1 + (file.stem == "__init__")
    return Path(os.path.normpath(file.joinpath(*[".."] * levels))).resolve() not in installed
