"""Writes the import of a name, and collects the user's own modules that imports lead to."""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib.util
import inspect
import sys
import sysconfig
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from typing import Any

from ..errors import DagError
from .sources import bound_name

_MISSING = object()


def rewrite_import(node: ast.Import | ast.ImportFrom, name: str, value: object, package: str) -> list[str]:
    """Absolute imports of this name alone. There are none if the statement would not give the name its `value`."""
    aliases = [alias for alias in node.names if bound_name(alias) in (name, "*")]
    if isinstance(node, ast.Import):
        return [
            ast.unparse(ast.Import([alias]))
            for alias in aliases
            if alias.name in sys.modules and sys.modules.get(alias.name if alias.asname else name) is value
        ]
    module = resolve_module(node, package)
    return [
        f"from {module} import {original}" + (original != name) * f" as {name}"
        for original in (name if alias.name == "*" else alias.name for alias in aliases)
        if getattr(sys.modules.get(module), original, _MISSING) is value
    ]


def derive_import(value: Any, name: str) -> str | None:
    """An import of a module, class or function by its shortest path, which is usually the public one."""
    if inspect.ismodule(value):
        return f"import {value.__name__}" + (value.__name__ != name) * f" as {name}"
    parts = (getattr(value, "__module__", None) or type(value).__module__).split(".")
    original: str = value.__name__
    for module in (".".join(parts[:length]) for length in range(1, len(parts) + 1)):
        if module != "__main__" and getattr(sys.modules.get(module), original, _MISSING) is value:
            return f"from {module} import {original}" + (original != name) * f" as {name}"
    return None


def collect_local_modules(source: str | bytes, package: str, found: dict[str, Path], roots: Sequence[str] = ()) -> None:
    """Adds the user's modules that the source imports to `found`, by their paths in a bundle.

    `roots` are searched before `sys.path`.
    """
    for node in _list_imports(source):
        prefix = f"{resolve_module(node, package)}." if isinstance(node, ast.ImportFrom) else ""
        for alias in node.names:
            _collect(f"{prefix}{alias.name}".split("."), found, roots)


@functools.lru_cache(maxsize=1024)
def _list_imports(source: str | bytes) -> list[ast.Import | ast.ImportFrom]:
    return [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.Import | ast.ImportFrom)]


def _collect(parts: list[str], found: dict[str, Path], roots: Sequence[str]) -> None:
    spec = None
    if parts[0] not in ("", "celeriac", "__main__"):
        with contextlib.suppress(ImportError, ValueError):
            spec = PathFinder.find_spec(parts[0], roots) or importlib.util.find_spec(parts[0])
    for depth in range(1, len(parts) + 1):
        if spec is None or _is_library(spec):
            return
        folders = spec.submodule_search_locations
        path = "/".join(parts[:depth]) + (".py" if folders is None else "/__init__.py")
        if spec.origin is not None and path not in found:
            if not spec.origin.endswith(".py"):
                raise DagError(f"the module {spec.name} is compiled, so it cannot travel; name it in requirements")
            found[path] = Path(spec.origin).absolute()
            try:
                collect_local_modules(
                    found[path].read_bytes(), ".".join(parts[: depth - (folders is None)]), found, roots
                )
            except SyntaxError as problem:
                raise DagError(f"SyntaxError: {problem.msg}", f"{spec.origin}, line {problem.lineno}") from None
        # Unlike `importlib.util.find_spec`, this does not run the package.
        spec = PathFinder.find_spec(parts[depth], list(folders)) if folders and depth < len(parts) else None


def _is_library(spec: ModuleSpec) -> bool:
    place = Path(spec.origin or next(iter(spec.submodule_search_locations or ()), ""))
    return spec.origin in ("built-in", "frozen") or is_library_file(place)


def is_library_file(path: Path) -> bool:
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(path.parts)
    return is_installed or path.is_relative_to(sysconfig.get_path("stdlib"))


def resolve_module(node: ast.ImportFrom, package: str) -> str:
    with contextlib.suppress(ImportError):
        return importlib.util.resolve_name("." * node.level + (node.module or ""), package)
    return ""
