"""Writes the import of a name, and collects the user's own modules that imports lead to."""

from __future__ import annotations

import ast
import contextlib
import importlib.util
import inspect
import sys
from pathlib import Path
from typing import Any

from ..packing.packer import Code
from .compilation import Compilation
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


def collect_local_modules(source: str, package: str, found: dict[str, Path]) -> None:
    """Adds the user's modules that the source imports to `found`, by their paths in a bundle. Raises DagError."""
    compilation = Compilation()
    home = compilation.open_home(Path.cwd())
    path = Path(*package.split("."), "__main__.py")
    entry = home._replace(location=home.location / path, path=path.as_posix())
    found |= compilation.pack_code(home, Code(entry, source, is_live=True), {}).modules


def resolve_module(node: ast.ImportFrom, package: str) -> str:
    with contextlib.suppress(ImportError):
        return importlib.util.resolve_name("." * node.level + (node.module or ""), package)
    return ""
