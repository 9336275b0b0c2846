"""Writes an operator's statements as a file, and has the packer add all that they need."""

from __future__ import annotations

import functools
import inspect
import os
import re
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...masking.stored import NOT_A_SECRET
from ..errors import DagError, Json
from ..packing.computed_paths import ModulePaths
from ..packing.packer import Code
from ..packing.project_files import Place
from ..packing.references import Reference, list_references
from ..projects import find_project
from .compilation import Compilation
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
    imports: Sequence[str] = ()
    # The files and folders that the code wants, but that are ignored or refused.
    left_behind: Sequence[str] = ()
    # The assignment of each variable that is derived from `__file__`.
    path_variables: Mapping[str, str] = field(default_factory=dict, compare=False)

    def relocate(self, text: str) -> str:
        """Names the user's own places in a message or traceback from the worker."""

        def replace(found: re.Match[str]) -> str:
            label, line = self.places.get(int(found[2]), (self.entry, found[2]))
            return f"{label}{found[1]}{line}"

        return re.sub(rf'(?<![\w/.]){re.escape(self.entry)}("?, line )(\d+)', replace, text)


def capture_code(
    target: Any,
    patterns: Sequence[str],
    decoration: Decoration,
    others: Sequence[Any] = (),
    compilation: Compilation | None = None,
    arguments: object = None,
) -> Bundle:
    """Raises DagError if something that the function or class uses cannot travel."""
    functions = list_functions(target if inspect.isclass(target) else inspect.unwrap(target))
    values = functions[0].__globals__ if functions else vars(sys.modules[target.__module__])
    namespace = Namespace(values, functions[0].__code__.co_filename if functions else values.get("__file__", ""))
    if target.__name__ == "<lambda>":
        raise DagError("an operator needs a name; define it with def")
    compilation = compilation or Compilation()
    file = Path(os.path.abspath(namespace.file or NOTEBOOK_FILE))  # noqa: PTH100  keeps links
    packages = [*filter(None, (values.get("__package__") or "").split("."))] if namespace.file else []
    home = compilation.open_home(file.parents[min(len(packages), len(file.parents) - 1)])
    entry = Place(file, "/".join([*packages, file.name]), home.bound)
    user_code = "\n".join(each.text for each in namespace.units)
    is_in_project = bool(namespace.file and find_project(namespace.file))
    collector = Collector(namespace, decoration)
    if is_in_project:
        collector.relative_paths = _list_relative_paths(user_code, entry)
    function = collector.add_definition(target)
    for other in others:
        collector.add_definition(other)
    collector.fill_registries()
    statements = collector.statements
    if collector.has_lazy_annotations:
        statements.insert(0, Statement("from __future__ import annotations", 0, is_import=True))
    text, places = _keep_lines(statements) if namespace.file else _join_cells(statements)
    listed = [*(Reference("files", each, 0) for each in patterns), *_list_outer_comments(namespace)]
    # Outside a project, released DAGs keep their hash.
    code = Code(entry, text, listed, arguments, is_live=True, keeps_line_ends=not is_in_project)
    packed = compilation.pack_code(home, code, places, user_code)
    if entry.path in packed.modules:
        # Another module imports this one, and may need any part of it.
        places, collector.values, collector.path_variables = {}, [], {}
    modules = {entry.path: namespace.file, **packed.modules}
    origins = {path: str(each.absolute()) for path, each in modules.items() if each}
    live = collector.names, frozenset(collector.constants), target, values, collector.values
    notes = packed.imports, packed.left_behind, collector.path_variables
    return Bundle(packed.id, packed.files, entry.path, function, places, origins, *live, *notes)


def capture_script(
    file: Path, folder: Path, patterns: Sequence[str], compilation: Compilation, args: object, ports: Sequence[str]
) -> Bundle:
    """The script runs as if it were started in `folder`, or in its own folder if it is not below that."""
    folder, file = Path(os.path.abspath(folder)), Path(os.path.abspath(folder / file))  # noqa: PTH100  keeps links
    if not file.is_file() or file.suffix != ".py":
        raise DagError(f"there is no Python file {file}; give the script's path from {folder}")
    home = compilation.open_home(folder if file.is_relative_to(folder) else file.parent)
    entry, listed = file.relative_to(home.location).as_posix(), [Reference("files", each, 0) for each in patterns]
    code = Code(Place(file, entry, home.bound), None, listed, args, ports, is_live=True, keeps_line_ends=True)
    packed = compilation.pack_code(home, code, {})
    origins, none = {path: str(each) for path, each in packed.modules.items()}, frozenset[str]()
    notes = packed.imports, packed.left_behind
    return Bundle(packed.id, packed.files, entry, entry, {}, origins, none, none, None, {}, (), *notes)


@functools.lru_cache(maxsize=64)
def _list_relative_paths(source: str, entry: Place) -> frozenset[str]:
    """The variables that come from `__file__`. It is empty if the code writes there, as a run would lose that."""
    owners = dict[str, ModulePaths]()
    paths = ModulePaths(source, entry, owners)
    if any(each.action == "write" and each.pattern.start for each in paths.list_uses()):
        return frozenset()
    return frozenset(name for name in owners if (found := paths.look_up(name, 0)).start and "*" not in found.text)


def _list_outer_comments(namespace: Namespace) -> list[Reference]:
    """An `include` or `exclude` outside any definition applies to each operator of its file."""
    if namespace.file is None:
        return []
    (unit,) = namespace.units
    comments = (each for each in list_references(unit.text) if each.kind in ("include", "exclude"))
    return [each for each in comments if not unit.lines[each.line - 1].startswith((" ", "\t"))]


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
