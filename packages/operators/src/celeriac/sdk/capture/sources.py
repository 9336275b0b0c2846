"""Finds the statements that defined things, in a file or in the cells of a notebook."""

from __future__ import annotations

import ast
import contextlib
import functools
import inspect
import linecache
import os
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..errors import DagError

Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef


@dataclass(frozen=True)
class Unit:
    """A file or a cell. `label` is the user's name for it."""

    label: str
    text: str

    @functools.cached_property
    def tree(self) -> ast.Module:
        # A notebook's history also holds the cells that had syntax errors.
        with contextlib.suppress(SyntaxError, ValueError):
            return ast.parse(self.text)
        return ast.Module([], [])

    @functools.cached_property
    def parents(self) -> dict[ast.AST, ast.AST]:
        """Leaves out nodes such as `ast.Load`, which the parser shares."""
        return {
            child: node
            for node in ast.walk(self.tree)
            for child in ast.iter_child_nodes(node)
            if child._fields or hasattr(child, "lineno")
        }

    @functools.cached_property
    def functions(self) -> list[ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda]:
        return [node for node in self.parents if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda)]

    @functools.cached_property
    def lines(self) -> list[str]:
        return self.text.split("\n")

    @functools.cached_property
    def statements(self) -> dict[int, ast.stmt]:
        """The innermost statement at each line."""
        nodes = (node for node in ast.walk(self.tree) if isinstance(node, ast.stmt))
        return {line: node for node in nodes for line in range(first_line(node), (node.end_lineno or 0) + 1)}

    def list_statements(self) -> Iterator[ast.AST]:
        """The statements that run at the top level, also inside `if`, `try` and `with`."""
        pending: list[ast.AST] = list(reversed(self.tree.body))
        while pending:
            node = pending.pop()
            yield node
            if not isinstance(node, Definition):
                children = ast.iter_child_nodes(node)
                pending += reversed([each for each in children if isinstance(each, ast.stmt | ast.ExceptHandler)])

    def cut(self, node: Definition) -> list[str]:
        """The lines of a definition, moved to the left margin. Lines inside a string stay as they are."""
        strings = [each for each in ast.walk(node) if isinstance(each, ast.Constant | ast.JoinedStr)]
        inside = {line for each in strings for line in range(each.lineno + 1, (each.end_lineno or 0) + 1)}
        lines = self.text.split("\n")
        margin = lines[node.lineno - 1][: node.col_offset]
        numbers = range(first_line(node), (node.end_lineno or 0) + 1)
        return [lines[at - 1] if at in inside else lines[at - 1].removeprefix(margin) for at in numbers]


@dataclass(frozen=True)
class Spot:
    """A statement of the user's. Of a definition or a block, `source` has only the lines before the body."""

    label: str
    line: int
    source: str = field(repr=False)

    @classmethod
    def of(cls, unit: Unit, node: ast.stmt) -> Spot:
        start, body = first_line(node), getattr(node, "body", None)
        end = max(node.lineno, first_line(body[0]) - 1) if body else node.end_lineno
        return cls(unit.label, start, "\n".join(unit.lines[start - 1 : end]))

    def find_line(self, text: str) -> int:
        """The line that holds the text, or else the first one."""
        return self.line + self.source.count("\n", 0, max(0, self.source.find(text)))


def find_spot(filename: str, line: int) -> Spot:
    unit = read_unit(filename)
    return Spot.of(unit, unit.statements[line]) if line in unit.statements else Spot(unit.label, line, "")


# Each operator of a DAG reads the same source, and it is parsed only once.
_make_unit = functools.lru_cache(maxsize=1024)(Unit)


class Namespace:
    """The globals of a module or a notebook, and the source that made them."""

    def __init__(self, values: dict[str, Any], filename: str) -> None:
        self.values = values
        self.file = Path(filename) if _find_cell(filename) is None and Path(filename).is_file() else None
        self._read = functools.cache(read_unit)
        history = [] if self.file else list(enumerate(_list_cells()))
        self.units = [_make_unit(f"Cell In[{number}]", text) for number, text in reversed(history)] or [
            self._read(filename)
        ]

    def find_bindings(
        self, name: str
    ) -> Iterator[tuple[Unit, ast.Import | ast.ImportFrom | ast.Assign | ast.AnnAssign]]:
        """Imports and assignments of the name. The newest cell comes first."""
        for unit in self.units:
            for node in unit.list_statements():
                if isinstance(node, ast.Import | ast.ImportFrom):
                    if any(bound_name(alias) in (name, "*") for alias in node.names):
                        yield unit, node
                elif isinstance(node, ast.Assign | ast.AnnAssign):
                    targets = node.targets if isinstance(node, ast.Assign) else [node.target]
                    if any(getattr(each, "id", None) == name for target in targets for each in ast.walk(target)):
                        yield unit, node

    def find_definition(self, value: Any) -> tuple[Unit, Definition | ast.Lambda]:
        """Finds a class through one of its methods, because the class itself does not record its cell."""
        is_class = inspect.isclass(value)
        codes = [function.__code__ for function in list_functions(value)]
        units = [self._read(codes[0].co_filename)] if codes else self.units
        for unit in units:
            found: list[Definition | ast.Lambda] = [
                node
                for node in ast.walk(unit.tree)
                if isinstance(node, Definition | ast.Lambda) and isinstance(node, ast.ClassDef) == is_class
                if getattr(node, "name", "<lambda>") == (value.__name__ if is_class else codes[0].co_name)
            ]
            if is_class and codes:
                # Since Python 3.14, annotations are a method too. It begins at the first decorator of the class.
                start = codes[0].co_firstlineno
                found = [node for node in found if first_line(node) <= start <= (node.end_lineno or 0)]
            elif codes:
                found = [node for node in found if first_line(node) == codes[0].co_firstlineno]
            if codes and len(found) > 1:
                # Several lambdas share the line. The innermost one whose body holds the instructions is meant.
                spots = {(line, column) for line, _, column, end in codes[0].co_positions() if column}
                found = [node for node in found if isinstance(node, ast.Lambda) and _holds_all(node, spots)]
            if found:
                return unit, found[-1]
        if units[0].text and codes:
            raise DagError(f"{units[0].label} changed after {value.__name__} was defined; reload it or restart Python")
        raise DagError(
            f"the source of {value.__name__} is not available; define it in a file or in a plain notebook cell"
        )


def list_functions(value: Any) -> list[Any]:
    """The function itself, or the methods that are written in the body of a class."""
    if not inspect.isclass(value):
        return [value]
    members = [getattr(member, "fget", None) or getattr(member, "func", member) for member in vars(value).values()]
    functions = [inspect.unwrap(member) for member in members if callable(member) or isinstance(member, classmethod)]
    prefix = f"{value.__qualname__}."
    return [each for each in functions if inspect.isfunction(each) and each.__code__.co_qualname.startswith(prefix)]


def first_line(node: ast.stmt | ast.Lambda) -> int:
    return min(each.lineno for each in [node, *getattr(node, "decorator_list", [])])


def bound_name(alias: ast.alias) -> str:
    return alias.asname or alias.name.partition(".")[0]


def name_place(filename: str, line: int) -> str:
    return f"{name_file(filename)}, line {line}"


def _holds_all(function: ast.Lambda, spots: set[tuple[Any, Any]]) -> bool:
    node, head = function.body, (function.lineno, function.col_offset)
    start, end = (node.lineno, node.col_offset), (node.end_lineno, node.end_col_offset)
    return any(start <= spot < end for spot in spots) and all(head <= spot < end for spot in spots)


def read_unit(filename: str) -> Unit:
    linecache.checkcache(filename)
    return _make_unit(name_file(filename), "".join(linecache.getlines(filename)))


def name_file(filename: str) -> str:
    if (number := _find_cell(filename)) is not None:
        return f"Cell In[{number}]"
    return filename.removeprefix(f"{Path.cwd()}{os.sep}")


def _list_cells() -> list[str]:
    """IPython keeps the text of each cell that ran in `_ih`, with its magics turned into Python."""
    return list(getattr(sys.modules.get("__main__"), "_ih", []))


def _find_cell(filename: str) -> int | None:
    cells = _list_cells()
    text = "".join(linecache.getlines(filename)).strip() if cells else ""
    return next((at for at in reversed(range(len(cells))) if text and cells[at].strip() == text), None)
