"""Packs an operator's statements, the user's modules that they import, and its data files."""

from __future__ import annotations

import base64
import codecs
import contextlib
import hashlib
import inspect
import json
import os
import re
import sys
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...masking.stored import NOT_A_SECRET
from ..errors import DagError, Json
from ..projects import find_project
from .imports import collect_local_modules
from .sources import Namespace, Spot, list_functions
from .statements import Collector, Decoration, Statement

NOTEBOOK_FILE = "notebook.py"


@dataclass(frozen=True)
class Bundle:
    id: str
    files: Json
    entry: str
    function: str
    # The user's file or cell, and the line there, for each line of the entry.
    places: dict[int, tuple[str, int]]
    # The user's file for each module of the bundle. A notebook has none.
    origins: dict[str, str]
    # The names that the entry defines, and those of them that it has as finished values.
    names: frozenset[str]
    constants: frozenset[str]
    # The live function or class, and the globals of its module. A script has neither.
    target: Any = field(compare=False)
    globals: dict[str, Any] = field(compare=False, repr=False)
    # The name, the text and the assignment of each constant that the entry holds.
    values: Sequence[tuple[str, str, Spot]] = field(default=(), compare=False, repr=False)

    def relocate(self, text: str) -> str:
        """Names the user's own places in a message or traceback from the worker."""

        def replace(found: re.Match[str]) -> str:
            label, line = self.places.get(int(found[2]), (self.entry, found[2]))
            return f"{label}{found[1]}{line}"

        return re.sub(rf'(?<![\w/.]){re.escape(self.entry)}("?, line )(\d+)', replace, text)


def capture_code(target: Any, patterns: Sequence[str], decoration: Decoration, others: Sequence[Any] = ()) -> Bundle:
    """Raises DagError if something that the function or class uses cannot travel."""
    functions = list_functions(target if inspect.isclass(target) else inspect.unwrap(target))
    values = functions[0].__globals__ if functions else vars(sys.modules[target.__module__])
    namespace = Namespace(values, functions[0].__code__.co_filename if functions else values.get("__file__", ""))
    if target.__name__ == "<lambda>":
        raise DagError("an operator needs a name; define it with def")
    collector = Collector(namespace, decoration)
    function = collector.add_definition(target)
    for other in others:
        collector.add_definition(other)
    collector.fill_registries()
    statements = collector.statements
    if collector.has_lazy_annotations:
        statements.insert(0, Statement("from __future__ import annotations", 0, is_import=True))
    text, places = _keep_lines(statements) if namespace.file else _join_cells(statements)
    package = values.get("__package__") or ""
    entry = "/".join([*filter(None, package.split(".")), namespace.file.name]) if namespace.file else NOTEBOOK_FILE
    modules: dict[str, Path] = {}
    collect_local_modules(text, package, modules)
    if entry in modules:
        # Another module imports this one, and may need any part of it.
        places, collector.values = {}, []
    data = _read_files(patterns, namespace.file.parent if namespace.file else Path.cwd(), entry)
    contents = data | {entry: text.encode()} | {path: file.read_bytes() for path, file in modules.items()}
    if namespace.file and find_project(namespace.file):
        # A checkout on Windows gets the same hash. Outside a project, released DAGs keep theirs.
        contents |= {path: contents[path].removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n") for path in modules}
    origins = {path: str(file.absolute()) for path, file in {entry: namespace.file, **modules}.items() if file}
    (digest, files), constants = _pack(contents), frozenset(collector.constants)
    return Bundle(
        digest, files, entry, function, places, origins, collector.names, constants, target, values, collector.values
    )


def capture_script(file: Path, folder: Path, patterns: Sequence[str]) -> Bundle:
    """The script runs as if it were started in `folder`, or in its own folder if it is not below that."""
    folder, file = Path(os.path.abspath(folder)), Path(os.path.abspath(folder / file))  # noqa: PTH100  keeps links
    if not file.is_file() or file.suffix != ".py":
        raise DagError(f"there is no Python file {file}; give the script's path from {folder}")
    root = folder if file.is_relative_to(folder) else file.parent
    entry, found = file.relative_to(root).as_posix(), dict[str, Path]()
    try:
        collect_local_modules(file.read_bytes(), "", found, [str(file.parent), str(root)])
    except SyntaxError as problem:
        raise DagError(f"SyntaxError: {problem.msg}", f"{file}, line {problem.lineno}") from None
    beside = entry.removesuffix(file.name)
    modules = {beside + path if each == file.parent / path else path: each for path, each in found.items()}
    modules[entry] = file
    digest, files = _pack(_read_files(patterns, root, "") | {path: each.read_bytes() for path, each in modules.items()})
    origins = {path: str(each) for path, each in modules.items()}
    return Bundle(digest, files, entry, entry, {}, origins, frozenset(), frozenset(), None, {})


def _pack(contents: dict[str, bytes]) -> tuple[str, Json]:
    """The bundle's id and its files."""
    # These are the bytes that `encodeBundle` of packages/artifacts hashes. JavaScript sorts by UTF-16 code units.
    files = {path: _encode(contents[path]) for path in sorted(contents, key=lambda path: path.encode("utf-16-be"))}
    stored = json.dumps({"files": files}, ensure_ascii=False, separators=(",", ":"))
    return hashlib.sha256(stored.encode()).hexdigest(), files


def _keep_lines(statements: Sequence[Statement]) -> tuple[str, dict[int, tuple[str, int]]]:
    """Puts each definition on its own line numbers, so that errors match the user's file in the console too."""
    lines: list[str] = []
    places: dict[int, tuple[str, int]] = {}
    may_join = False
    for statement in sorted(statements, key=lambda each: each.line):
        is_alone = statement.unit is not None or NOT_A_SECRET.search(statement.text) is not None
        if not is_alone and may_join and statement.line <= len(lines):
            lines[-1] += f"; {statement.text}"
            continue
        lines += [""] * (int(statement.line) - 1 - len(lines))
        _append(statement, lines, places)
        may_join = not is_alone
    return "\n".join([*lines, ""]), places


def _join_cells(statements: Sequence[Statement]) -> tuple[str, dict[int, tuple[str, int]]]:
    """Leaves out the numbers of the cells, so that running them again does not make a new version of the DAG."""
    lines = list(dict.fromkeys(statement.text for statement in statements if statement.is_import))
    places: dict[int, tuple[str, int]] = {}
    for statement in statements:
        if not statement.is_import:
            lines += ["", ""] if lines else []
            _append(statement, lines, places)
    return "\n".join([*lines, ""]), places


def _append(statement: Statement, lines: list[str], places: dict[int, tuple[str, int]]) -> None:
    for offset, line in enumerate(statement.text.split("\n")):
        lines.append(line)
        if statement.unit is not None:
            places[len(lines)] = statement.unit.label, int(statement.line) + offset


def _read_files(patterns: Sequence[str], folder: Path, entry: str) -> dict[str, bytes]:
    files: dict[str, bytes] = {}
    for pattern in patterns:
        if Path(pattern).is_absolute() or ".." in Path(pattern).parts:
            raise DagError(f"files names {pattern}, but it can only name paths below {folder}")
        # As in a shell, a wildcard does not match hidden files such as .env.
        matches = [folder / pattern] if (folder / pattern).is_file() else folder.glob(pattern)
        paths = [path.relative_to(folder) for path in matches if path.is_file()]
        paths = [path for path in paths if path == Path(pattern) or not re.search(r"(^|/)\.", path.as_posix())]
        if not paths:
            raise DagError(f"files names {pattern}, but no file in {folder} matches it")
        files |= {(Path(entry).parent / path).as_posix(): (folder / path).read_bytes() for path in paths}
    return files


def _encode(content: bytes) -> str | Json:
    with contextlib.suppress(UnicodeDecodeError):
        if b"\0" not in content:
            return content.decode()
    return {"base64": base64.b64encode(content).decode()}
