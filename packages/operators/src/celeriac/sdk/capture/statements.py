"""Collects the statements that an operator needs from its module or notebook, and nothing else from there."""

from __future__ import annotations
import __future__

import ast
import builtins
import contextlib
import dis
import functools
import inspect
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import PurePath
from types import CodeType
from typing import Any, NamedTuple, get_origin

from ...masking.stored import NOT_A_SECRET
from ..errors import DagError
from .constants import CannotTravel, write_constant
from .imports import derive_import, rewrite_import
from .registries import Registries, remove_members, write_refill
from .sources import Definition, Namespace, Spot, Unit, first_line, list_functions


@dataclass
class Statement:
    """`line` is where it belongs in the user's file. Only a function or class has a `unit`."""

    text: str
    line: float
    unit: Unit | None = None
    is_import: bool = False


class Decoration(NamedTuple):
    """Recognises `@operator`, which the captured code leaves out. `unwrap` returns other values unchanged."""

    is_decorator: Callable[[Any], bool]
    unwrap: Callable[[Any], Any]


class Collector:
    """`statements` lists each one after those that it needs in order to run."""

    def __init__(self, namespace: Namespace, decoration: Decoration) -> None:
        self._decoration = decoration
        self.statements: list[Statement] = []
        self.has_lazy_annotations = namespace.values.get("annotations") is __future__.annotations
        self._namespace = namespace
        self._values: dict[str, object] = {}
        self._lines: dict[str, float] = {}
        self._unfinished: set[str] = set()
        self.constants: set[str] = set()
        # The name and the text of each value that is written as source, and the statement that assigned it.
        self.values: list[tuple[str, str, Spot]] = []
        # The worker computes these variables again, so that they lead to its copy of the project.
        self.relative_paths = frozenset[str]()
        # The assignment of each of them that the operator uses.
        self.path_variables: dict[str, str] = {}
        self._registries = Registries(namespace)
        self._unfilled: list[tuple[str, str]] = []

    @property
    def names(self) -> frozenset[str]:
        return frozenset(self._values)

    def fill_registries(self) -> None:
        """Gives the variables that decorators fill their current values, after all decorators have run again."""
        endings = []
        # A registered function may use another registry, which extends the list.
        for name, place in self._unfilled:
            try:
                text = write_constant(self._values[name], functools.partial(self._refer_registered, name))
            except CannotTravel as problem:
                raise DagError(f"{name} {problem}", place) from None
            earlier = {name, *self._registries.list_members(name), *re.findall(r"\w+", text)}
            line = max(self._lines.get(each, 0) for each in earlier) + 0.5
            endings.append(Statement(self._note_value(name, write_refill(name, self._values[name], text)), line))
        self.statements += endings

    def _refer_registered(self, registry: str, value: Any) -> str:
        name = value.__name__
        bound = self._namespace.values.get(name)
        bound = bound if bound is value else self._decoration.unwrap(bound)
        if bound is value or not self._is_own(value) or name not in self._registries.list_members(registry):
            return self._refer(value, self._lines[registry])
        if getattr(bound, "__wrapped__", None) is value:
            return f"{self.add_definition(bound)}.__wrapped__"
        raise CannotTravel(
            f"holds {name}, but that name now means something else; give each function its own name, and let the "
            f"decorator return the function. In a notebook, run the cells again from the one that creates {registry}"
        )

    def add_definition(self, value: Any) -> str:
        """Adds a function or class of the namespace, and returns the expression for it."""
        value = self._decoration.unwrap(value)
        inner = value if inspect.isclass(value) else inspect.unwrap(value)
        unit, node = self._namespace.find_definition(inner)
        functions = list_functions(inner)
        scope = dict(self._namespace.values)
        for function in functions:
            for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
                with contextlib.suppress(ValueError):
                    scope[name] = cell.cell_contents
        if isinstance(node, ast.Lambda):
            self._add_names(ast.unparse(node), node, unit, scope, are_deferred=None)
            return f"({ast.unparse(node)})"
        if not self._claim(node.name, value):
            return node.name
        place = f"{unit.label}, line {node.lineno}"
        if inner is not value and not node.decorator_list:
            raise DagError(f"{node.name} was wrapped after it was defined; apply the wrapper as a decorator", place)
        if not isinstance(node, ast.ClassDef):
            for name, default in _list_named_defaults(inner, node):
                # A default keeps its value from when the function was defined, but the worker would read it again.
                if "<locals>" in inner.__qualname__:
                    scope[name] = default
                elif scope.get(name, default) is not default and (scope[name] == default) is not True:
                    raise DagError(f"{name} changed after {node.name} took it as a default; define it again", place)
        lines, start = unit.cut(node), first_line(node)
        # The worker needs only the plain function. Blank lines keep the numbers of the others.
        for each in node.decorator_list:
            if _is_operator_decorator(each, scope, self._decoration):
                for line in range(each.lineno, (each.end_lineno or 0) + 1):
                    lines[line - start] = ""
        text = "\n".join(lines).lstrip("\n")
        self._lines[node.name] = node.end_lineno or start
        self._unfinished.add(node.name)
        self._add_names(text, node, unit, scope, are_deferred=False)
        self._unfinished.remove(node.name)
        self.statements.append(Statement(text, start + len(lines) - text.count("\n") - 1, unit))
        self._add_names(text, node, unit, scope, are_deferred=True)
        return node.name

    def _add_names(self, text: str, node: Any, unit: Unit, scope: Mapping[str, Any], are_deferred: bool | None) -> None:
        """Adds the globals that `text` reads: when it is called, when it is defined, or, for None, both."""
        try:
            code = compile(text, unit.label, "exec", dont_inherit=True)
        except SyntaxError as problem:
            raise DagError(
                f"this code cannot run on its own: {problem.msg}", f"{unit.label}, line {node.lineno}"
            ) from None
        names = [name for name, is_deferred in _list_globals(code, False) if are_deferred in (None, is_deferred)]
        for name in dict.fromkeys([*names, *(_list_query_names(node) if are_deferred is not False else ())]):
            lines = [each.lineno for each in ast.walk(node) if isinstance(each, ast.Name) and each.id == name]
            user = getattr(node, "name", "this code")
            if name.startswith("__") or (name not in scope and (name not in names or hasattr(builtins, name))):
                continue
            try:
                if name in scope:
                    self._add_value(name, scope[name])
                    # Python 3.14 allows a hint before its definition, but the worker's Python may be older.
                    is_below = self._namespace.file and self._lines.get(name, 0) > node.lineno
                    if not are_deferred and (is_below or name in self._unfinished) and name in _list_hint_names(node):
                        self.has_lazy_annotations = True
                elif not are_deferred and name in _list_hint_names(node):
                    self.has_lazy_annotations = True
                else:
                    raise CannotTravel("is not defined; import or define it, and run that code first")
            except CannotTravel as problem:
                place = f"{unit.label}, line {min(lines, default=node.lineno)}"
                raise DagError(f"{user} uses {name}, which {problem}", place) from None

    def _add_value(self, name: str, value: Any) -> None:
        value = self._decoration.unwrap(value) if self._is_own(value) else value
        if self._is_own(value) and value.__name__ == name and not _is_made_by_call(value, self._namespace):
            self.add_definition(value)
            return
        if not self._claim(name, value):
            return
        bindings = list(self._namespace.find_bindings(name))
        line = self._lines[name] = bindings[0][1].lineno if bindings else 1
        package = self._namespace.values.get("__package__") or ""
        imports = [
            text
            for _, node in bindings
            if isinstance(node, ast.Import | ast.ImportFrom)
            for text in rewrite_import(node, name, value, package)
        ]
        if imports:
            # `import a.b` and `import a.c` bind the same name, and both are needed.
            self.statements += [Statement(text, line, is_import=True) for text in dict.fromkeys(imports)]
            return
        assignments = [(unit, node) for unit, node in bindings if isinstance(node, ast.Assign | ast.AnnAssign)]
        is_relative = (
            name in self.relative_paths and len(assignments) == 1 and self._namespace.values.get(name) is value
        )
        if assignments and (
            (is_relative and isinstance(value, str | PurePath))
            or type(value).__module__ == "typing"
            or get_origin(value)
            or _is_made_by_call(value, self._namespace)
        ):
            # A type alias or a `namedtuple(…)` has no other source than its assignment.
            unit, node = assignments[0]
            self._add_names(ast.unparse(node), node, unit, self._namespace.values, are_deferred=None)
            self.statements.append(Statement(ast.unparse(node), line))
            if is_relative:
                self.path_variables[name] = ast.unparse(node)
            return
        self.constants.add(name)
        if assignments and (members := self._registries.list_members(name)):
            unit, node = assignments[0]
            # Functions that were added in other ways may not be defined yet either.
            members |= {
                each.name for each in unit.list_statements() if isinstance(each, Definition) and each.lineno > line
            }
            start = write_constant(remove_members(value, members), lambda target: self._refer(target, line))
            self.statements.append(Statement(self._note_value(name, f"{name} = {start}"), line))
            self._unfilled.append((name, f"{unit.label}, line {node.lineno}"))
            return
        needed: list[str] = []

        def refer(target: Any) -> str:
            needed.append(self._refer(target, line))
            return needed[-1]

        text = f"{name} = {write_constant(value, refer)}"
        after = max((self._lines[each] + 0.5 for each in needed if self._lines.get(each, 0) > line), default=line)
        self._lines[name] = after
        self.statements.append(Statement(self._note_value(name, text), after))

    def _note_value(self, name: str, text: str) -> str:
        """Returns the text with the comment that dismisses a false alarm, if its assignment has that."""
        spot = self._find_assignment(name)
        self.values.append((name, text, spot))
        comment = NOT_A_SECRET.search(spot.source)
        return f"{text}  {comment[0]}" if comment else text

    def _find_assignment(self, name: str) -> Spot:
        """A closure's variable is assigned inside a function, or is a parameter of it."""
        for unit, binding in self._namespace.find_bindings(name):
            return Spot.of(unit, binding)
        for unit in self._namespace.units:
            for node in unit.parents:
                is_stored = isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store) and node.id == name
                if isinstance(node, ast.Name | ast.arg) and (is_stored or getattr(node, "arg", "") == name):
                    return Spot.of(unit, unit.statements[node.lineno])
        return Spot(self._namespace.units[0].label, 1, "")

    def _refer(self, value: Any, line: float) -> str:
        if self._is_own(value):
            if not _is_made_by_call(value, self._namespace):
                return self.add_definition(value)
            self._add_value(value.__name__, value)
            return str(value.__name__)
        original: str = value.__name__
        if getattr(builtins, original, None) is value:
            return original
        name = original.replace(".", "_")
        while self._values.get(name, self._namespace.values.get(name, value)) is not value or hasattr(builtins, name):
            name = f"_{name}"
        if (text := derive_import(value, name)) is None:
            raise CannotTravel(f"holds {original}, which cannot be imported by name; create it inside the operator")
        self.statements.append(Statement(text, line, is_import=True))
        return name

    def _is_own(self, value: Any) -> bool:
        if inspect.isclass(value):
            return bool(value.__module__ == self._namespace.values.get("__name__"))
        function = inspect.unwrap(value) if callable(value) and hasattr(value, "__name__") else None
        return (
            inspect.isfunction(function)
            and function.__globals__ is self._namespace.values
            and not inspect.ismethod(value)
        )

    def _claim(self, name: str, value: object) -> bool:
        """Returns whether the name is new."""
        if name not in self._values:
            self._values[name] = value
            return True
        if self._values[name] is not value:
            raise DagError(f"the operator needs two different things named {name}; rename one, or run its cells again")
        return False


def _is_made_by_call(value: Any, namespace: Namespace) -> bool:
    """Whether a class comes from a call such as `namedtuple(…)`."""
    if not inspect.isclass(value) or not issubclass(value, tuple) or list_functions(value):
        return False
    return any(isinstance(node, ast.Assign) for _, node in namespace.find_bindings(value.__name__))


def _list_globals(code: CodeType, is_deferred: bool) -> Iterator[tuple[str, bool]]:
    """Each global name that the code reads, and whether that happens only when a function is called."""
    stored = set()
    for instruction in dis.get_instructions(code):
        if instruction.opname == "STORE_NAME":
            stored.add(instruction.argval)
        elif (
            instruction.opname == "LOAD_GLOBAL"
            or (instruction.opname == "LOAD_NAME" and instruction.argval not in stored)
            or (instruction.opname == "LOAD_FROM_DICT_OR_GLOBALS" and code.co_name == "__annotate__")
        ):
            yield instruction.argval, is_deferred
    for inner in code.co_consts:
        if isinstance(inner, CodeType):
            # Class bodies, comprehensions and annotations may run at once.
            is_function = bool(inner.co_flags & inspect.CO_NEWLOCALS) and not inner.co_name.startswith(
                ("<", "__annotate")
            )
            yield from _list_globals(inner, is_deferred or is_function)


def _list_query_names(node: ast.AST) -> Iterator[str]:
    """pandas reads variables from strings, as in `frame.query("amount > @LIMIT")`."""
    for call in ast.walk(node):
        if isinstance(call, ast.Call) and getattr(call.func, "attr", "") in ("query", "eval") and call.args:
            yield from re.findall(r"@(\w+)", ast.unparse(call.args[0]))


def _is_operator_decorator(node: ast.expr, scope: Mapping[str, Any], decoration: Decoration) -> bool:
    first, *attributes = ast.unparse(node.func if isinstance(node, ast.Call) else node).split(".")
    value = scope.get(first)
    for attribute in attributes:
        value = getattr(value, attribute, None)
    return decoration.is_decorator(value) or (first == "operator" and value is None)


def _list_named_defaults(function: Any, node: ast.FunctionDef | ast.AsyncFunctionDef) -> list[tuple[str, Any]]:
    written = [*node.args.defaults, *filter(None, node.args.kw_defaults)]
    values = [*(function.__defaults__ or ()), *(function.__kwdefaults__ or {}).values()]
    return [(each.id, value) for each, value in zip(written, values, strict=False) if isinstance(each, ast.Name)]


def _list_hint_names(node: ast.AST) -> set[str]:
    hints = [getattr(each, "annotation", None) or getattr(each, "returns", None) for each in ast.walk(node)]
    return {each.id for hint in hints if hint for each in ast.walk(hint) if isinstance(each, ast.Name)}
