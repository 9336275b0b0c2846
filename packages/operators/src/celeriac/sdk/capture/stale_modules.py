"""Finds modules that were edited after this process imported them. A run gets the file, not the loaded code."""

from __future__ import annotations

import ast
import functools
import inspect
import os
import re
import struct
import sys
from collections import Counter
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import CodeType, FunctionType

from .sources import list_functions


def find_edited_line(path: str, file: Path, user_code: str) -> int | None:
    """A line that differs from the loaded module, unless `user_code` assigns its variable. Raises SyntaxError."""
    tree, codes = _compile(file.read_bytes(), str(file))
    module = sys.modules.get(path.removesuffix(".py").removesuffix("/__init__").replace("/", "."))
    values = getattr(module, "__dict__", {})
    # Another loader, such as pytest's, may rewrite the code.
    if type(values.get("__loader__")) is not SourceFileLoader or os.path.normpath(values["__file__"]) != str(file):
        return None
    for value in list(values.values()):
        if isinstance(value, type) and value.__module__ == values["__name__"]:
            functions = list_functions(value)
        else:
            functions = [inspect.getattr_static(value, "__wrapped__", value)]
        for code in (each.__code__ for each in functions if isinstance(each, FunctionType)):
            if code.co_filename == values["__file__"] and code not in codes:
                return code.co_firstlineno
    for name, node in _list_constants(tree).items():
        is_assigned = re.search(rf"""\.{name}\s*[-+*/|]?=(?!=)|["']{name}["']""", user_code)
        is_comparable = name in values and type(values[name]) in (int, float, str, bool)
        if is_comparable and not is_assigned and values[name] != node.value:
            return node.lineno
    return 1 if _is_newer_than_bytecode(file, values["__spec__"].cached) else None


def _is_newer_than_bytecode(file: Path, cached: str | None) -> bool:
    """An import brings the bytecode up to date, so a later edit shows here, whatever it has changed."""
    if sys.dont_write_bytecode or cached is None or not os.access(cached, os.W_OK):
        return False
    header, status = Path(cached).read_bytes()[4:16], file.stat()
    return header[:4] == bytes(4) and header[4:] != struct.pack("<II", int(status.st_mtime) % 2**32, status.st_size)


@functools.lru_cache(maxsize=1024)
def _compile(content: bytes, filename: str) -> tuple[ast.Module, set[CodeType]]:
    tree = ast.parse(content, filename)
    codes = [compile(tree, filename, "exec", dont_inherit=True)]
    for code in codes:
        codes += filter(inspect.iscode, code.co_consts)
    return tree, set(codes)


@functools.lru_cache(maxsize=1024)
def _list_constants(tree: ast.Module) -> dict[str, ast.Constant]:
    """The variables that the module assigns only once, from a literal. An import or `globals()` could assign any."""
    nodes = list(ast.walk(tree))
    if any(getattr(node, "name", "") == "*" or getattr(node, "id", "") == "globals" for node in nodes):
        return {}
    stores = Counter(node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store))
    stores.update(node.asname or node.name for node in nodes if isinstance(node, ast.alias))
    constants = {}
    for node in tree.body:
        match node:
            case ast.Assign([ast.Name(name)], ast.Constant() as value) | ast.AnnAssign(
                ast.Name(name), _, ast.Constant() as value
            ) if stores[name] == 1:
                constants[name] = value
    return constants
