"""Reads modules, and finds the user's own behind an import."""

from __future__ import annotations

import ast
import contextlib
import functools
import importlib.util
import json
import os
import re
import sys
import sysconfig
from collections.abc import Iterator, Sequence
from pathlib import Path

from .project_files import Place, ProjectFiles

_CODING = re.compile(rb"(?:[ \t]*(?:#.*)?\n)?[ \t]*#.*?coding[:=][ \t]*(?!(?i:utf[-_]?8))([-\w.]+)")


def normalize_source(content: bytes) -> tuple[str, bytes]:
    """The text, and bytes that are the same in a checkout on Windows. Raises UnicodeError or LookupError."""
    raw = re.sub(rb"\r\n?", b"\n", content)
    if declared := _CODING.match(raw):
        return raw.decode(declared[1].decode()), raw
    text = re.sub(r"\r\n?", "\n", content.decode(json.detect_encoding(content)))
    return text, text.encode()


def is_library_file(path: Path) -> bool:
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(path.parts)
    return is_installed or path.is_relative_to(sysconfig.get_path("stdlib"))


def find_on_path(name: str, home: Place) -> list[Place] | None:
    """The user's file or folders that this process would import. Empty for a library, and None if it is unknown."""
    if name in ("celeriac", "__main__"):
        return []
    spec = None
    with contextlib.suppress(ImportError, ValueError):
        spec = importlib.util.find_spec(name)
    if spec is None:
        return None
    if spec.origin in ("built-in", "frozen"):
        return []
    folders = spec.submodule_search_locations
    found = [Path(os.path.normpath(Path(each).absolute())) for each in folders or filter(None, [spec.origin])]
    return [
        Place(each, name if folders else each.name, home.bound if each.is_relative_to(home.bound) else each.parent)
        for each in found
        if not is_library_file(each)
    ]


def find_members(project: ProjectFiles, folder: Place, name: str) -> list[Place]:
    """The modules and packages of that name, which may have a `*`. As in Python, a package hides a module."""
    folders = [each for each in project.match(folder, name) if each.location.is_dir()]
    if "*" not in name and any(project.find(each, "__init__.py") for each in folders):
        return folders
    return [*project.match(folder, f"{name}.py"), *folders]


def walk_import(project: ProjectFiles, found: Sequence[Place], parts: Sequence[str]) -> Iterator[Place]:
    """The files that Python runs on its way from the `found` ones down to the submodule with these parts."""
    for place in found:
        if not place.location.is_dir():
            yield place
            continue
        yield from project.match(place, "__init__.py")
        if parts:
            compiled = (each for end in ("*so", "*pyd") for each in project.match(place, f"{parts[0]}.{end}"))
            yield from walk_import(project, find_members(project, place, parts[0]) or list(compiled), parts[1:])


@functools.lru_cache(maxsize=1024)
def list_certain_imports(source: str, *, with_functions: bool) -> set[str]:
    """The top-level packages outside the standard library whose import has no `try` or `if` around it."""
    pending: list[ast.AST] = [ast.parse(source)]
    names = []
    for node in pending:
        match node:
            case ast.Import(aliases):
                names += [each.name for each in aliases]
            case ast.ImportFrom(str(name), _, 0) | ast.Call(
                ast.Name("import_module" | "__import__") | ast.Attribute(_, "import_module"),
                [ast.Constant(str(name))],
            ):
                names.append(name)
            case ast.If() | ast.Try() | ast.With():
                pass
            case _ if with_functions or not isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                pending += ast.iter_child_nodes(node)
    return {name.partition(".")[0] for name in names} - {"", "celeriac", "__main__", *sys.stdlib_module_names}
