"""The user's modules and functions as syntax, with the statements that bind each name."""

from __future__ import annotations

import ast
import contextlib
import functools
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any

from ..packing.modules import is_library_file
from .sources import Definition, Namespace, Unit, bound_name, first_line, read_unit

Function = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
_SDK_FOLDER = Path(__file__).parents[2]


@dataclass(frozen=True)
class Code:
    """A node of syntax, and where it runs."""

    node: Any
    scope: Scope
    unit: Unit

    def at(self, node: ast.AST | None) -> Code:
        return Code(node, self.scope, self.unit)

    def hold(self, value: Any) -> Code:
        """Represents a live object as a constant."""
        return self.at(ast.Constant(value))

    @property
    def parent(self) -> Code:
        return self.at(self.unit.parents.get(self.node))

    @property
    def statement(self) -> Code:
        return self.at(next((each for each in self.list_ancestors() if isinstance(each, ast.stmt)), self.node))

    def list_ancestors(self) -> Iterator[Any]:
        """The node itself comes first."""
        node = self.node
        while node is not None:
            yield node
            node = self.unit.parents.get(node)


@dataclass(eq=False)
class Scope:
    """A module, a notebook, or one call of a function. `values` are its globals, or else its closure."""

    project: Project
    roots: list[tuple[Unit, Any]]
    values: dict[str, Any]
    outer: Scope | None = None
    call: Code | None = None
    arguments: dict[str, Code] = field(default_factory=dict)
    # Caches of meanings.py and changes.py.
    callees: dict[ast.AST, list[Scope]] = field(default_factory=dict)
    meanings: dict[ast.AST, list[Code]] = field(default_factory=dict)
    changes: list[Change] | None = None

    @property
    def module(self) -> Scope:
        return self.outer.module if self.outer else self

    @property
    def root(self) -> Code:
        return Code(self.roots[-1][1], self, self.roots[-1][0])

    @functools.cached_property
    def order(self) -> dict[Code, int]:
        """Numbers the nodes as they are evaluated, without the bodies of inner definitions."""
        codes = (Code(node, self, unit) for unit, root in self.roots for node in _walk_body(root))
        return {code: index for index, code in enumerate(codes)}

    @functools.cached_property
    def bindings(self) -> dict[str, list[Code]]:
        found: dict[str, list[Code]] = {}
        foreign: list[str] = []
        for code in self.order:
            match code.node:
                case ast.Name(name, ast.Store()) | ast.arg(name) | ast.FunctionDef(name) | ast.ClassDef(name):
                    found.setdefault(name, []).append(code)
                case ast.alias():
                    found.setdefault(bound_name(code.node), []).append(code)
                case ast.Global(names) | ast.Nonlocal(names) if self.outer:
                    foreign += names
        return {name: codes for name, codes in found.items() if name not in foreign}

    def find_home(self, name: str) -> Scope:
        return self if self.outer is None or name in self.bindings else self.outer.find_home(name)

    def find_bindings(self, name: str, use: Code | None = None) -> list[Code]:
        """The bindings that may hold at `use`, or at the end of the scope. The latest comes first."""
        home, found = self.find_home(name), []
        around = set(use.list_ancestors()) if use else set()
        for code in reversed(home.bindings.get(name, [])):
            holder = next(
                each for each in code.list_ancestors() if isinstance(each, ast.stmt | ast.comprehension | Function)
            )
            block: Any = code.unit.parents[holder]
            is_later = use in home.order and home.order[code] >= home.order[use]
            if is_later or (isinstance(holder, ast.comprehension) and block not in around):
                continue
            found.append(code)
            body = getattr(block, "body", None)
            is_in_same_block = isinstance(body, list) and holder in body and not around.isdisjoint(body)
            if isinstance(holder, ast.comprehension) or isinstance(block, ast.Module | Function) or is_in_same_block:
                break
        return found


class Project:
    """Opens the user's own code, and never that of a library."""

    def __init__(self) -> None:
        self._modules: dict[int, Scope | None] = {}
        self._read = functools.cache(read_unit)
        # For each function, the scopes of its deeply nested calls so far.
        self.calls: dict[ast.AST, list[Scope]] = {}
        # The scope of a function apart from any call, which all operators share.
        self.open_definition = functools.cache(self.open_function)

    def open_module(self, values: dict[str, Any], *, is_own: bool = False) -> Scope | None:
        """`is_own` is for the module of a DAG or an operator, which may be installed like a library."""
        if id(values) not in self._modules or (is_own and self._modules[id(values)] is None):
            file = str(values.get("__file__") or "")
            is_own |= "_ih" in values or (
                file.endswith(".py") and not is_library_file(Path(file)) and not Path(file).is_relative_to(_SDK_FOLDER)
            )
            units = Namespace(values, file).units[::-1] if is_own else []
            self._modules[id(values)] = Scope(self, [(unit, unit.tree) for unit in units], values) if units else None
        return self._modules[id(values)]

    def open_import(self, name: str) -> Scope | None:
        return self.open_module(vars(sys.modules[name])) if sys.modules.get(name) else None

    def open_function(self, function: FunctionType) -> Scope | None:
        if scope := self.open_code(function.__code__, function.__globals__):
            for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
                with contextlib.suppress(ValueError):
                    scope.values[name] = cell.cell_contents
        return scope

    def open_code(self, code: CodeType, values: dict[str, Any]) -> Scope | None:
        if (scope := self.open_module(values)) is None:
            return None
        unit = self._read(code.co_filename)
        for node in unit.functions:
            if (getattr(node, "name", "<lambda>"), first_line(node)) == (code.co_name, code.co_firstlineno):
                for each in reversed(list(Code(node, scope, unit).list_ancestors())):
                    if isinstance(each, Function):
                        scope = Scope(self, [(unit, each)], {}, scope)
                return scope
        return None


def _walk_body(root: ast.Module | Function) -> Iterator[ast.AST]:
    if isinstance(root, Function):
        yield from (each for each in ast.iter_child_nodes(root.args) if isinstance(each, ast.arg))
    for each in root.body if isinstance(root.body, list) else [root.body]:
        yield from _walk(each)


def _walk(node: ast.AST) -> Iterator[ast.AST]:
    children = list(ast.iter_child_nodes(node))
    if isinstance(node, Definition | ast.Lambda):
        children = []
    elif isinstance(node, ast.Assign | ast.AnnAssign | ast.AugAssign | ast.NamedExpr):
        children.reverse()
    else:
        source = getattr(node, "iter", None)
        children.sort(key=lambda each: each is not source and not isinstance(each, ast.comprehension))
    for child in children:
        yield from _walk(child)
    yield node


@dataclass(frozen=True)
class Change:
    """`code` changes the attribute or item `key` of `target`. The key `...` means any part.

    `path` leads from the script's own line to `code`.
    """

    code: Code
    target: Code
    key: Any
    path: tuple[Code, ...]

    def list_bases(self) -> list[Code]:
        """For the target `a.b[0]`, these are `a.b[0]`, `a.b` and `a`."""
        return list_bases(self.target)


def list_bases(code: Code) -> list[Code]:
    match code.node:
        case ast.Call(ast.Name("vars" | "getattr"), [base, *_]) | ast.Call(base):
            return [code, *list_bases(code.at(base))]
        case ast.Attribute(base) | ast.Subscript(base):
            return [code, *list_bases(code.at(base))]
    return [code]
