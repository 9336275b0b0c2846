"""Reads from a Python operator's code which columns it may learn from, so that an evaluation can warn of leakage.

The label is known only downstream, and code with side effects cannot be run again to find out. So a column counts if
`fit` selects it, or if it is selected in a grouping, a window, a cross table or the fit of an estimator.
"""

from __future__ import annotations

import ast
import contextlib
import re
import warnings
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import pyarrow as pa

from ..artifacts.tables import TableArtifact
from ..steps.probing import is_passed_on
from ..steps.source import Source

_LEARNING = {"groupby", "pivot_table", "crosstab", "corrwith", "fit", "fit_transform"}
_LEARNING |= {"rolling", "expanding", "ewm", "shift", "over"}
_TAKING_NAMES = {"groupby", "pivot_table", "agg", "aggregate", "pop", "get", "col"}
_MAY_LEARN = re.compile(rf"\b({'|'.join(_LEARNING)})\b")


def describe_learning(
    source: Source, table: pa.Table | TableArtifact, output: pa.Table, target: str | None = None
) -> dict[str, Any]:
    """The fields that the operator's lineage entry gets. Empty if it learns from no column."""
    rows = table.rows if isinstance(table, TableArtifact) else table.num_rows
    # Much fewer rows are a summary, whose rows are not those that it was made from.
    if target is None and 2 * output.num_rows <= rows:
        return {}
    code = _Code(source)
    if target is not None:
        return {"kind": "rows"} if code.ignores_labels() else {"columns": [target]}
    if not (columns := code.find_learnt().intersection(table.schema.names)):
        return {}
    made = {name for name in output.column_names if name not in table.schema.names or output.num_rows != rows}
    # A new column settles the matter. Only without one is a stored table read again.
    for name in [] if made - columns else output.column_names:
        if name not in made and not is_passed_on(name, _select_column(table, name), output):
            made.add(name)
    # A column that is only used to change itself gives nothing away.
    learnt = sorted(name for name in columns if made - {name})
    return {"kind": "rows", "columns": learnt} if learnt else {}


def _select_column(table: pa.Table | TableArtifact, name: str) -> pa.Table:
    return table.read([name]) if isinstance(table, TableArtifact) else table.select([name])


class _Code:
    """The definitions that the operator reaches by name, in any of its files. Scopes are ignored."""

    def __init__(self, source: Source) -> None:
        files = [text for path, text in source["files"].items() if path.endswith(".py")]
        texts = [text for text in (source["code"], *files) if isinstance(text, str)]
        self._texts = {name: {value} for name, value in source["params"].items() if isinstance(value, str)}
        self._groupings: set[str] = set()
        defined: dict[str, list[ast.AST]] = defaultdict(list)
        for text in texts if any(map(_MAY_LEARN.search, texts)) else []:
            # A bundle may hold files that are never imported.
            with contextlib.suppress(SyntaxError, ValueError, RecursionError), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                self._read(ast.parse(text.removeprefix("\ufeff")), defined)
        self._reached: list[ast.AST] = []
        names = [source["function"]] if source["function"] else ["run", "fit", "transform"]
        while names:
            for definition in defined.pop(names.pop(), []):
                self._reached.append(definition)
                names += map(_name_of, ast.walk(definition))
        nodes = [node for each in self._reached for node in ast.walk(each)]
        self._functions = {node.name: node for node in nodes if isinstance(node, ast.FunctionDef)}
        self._fits = [node for node in nodes if isinstance(node, ast.FunctionDef) and node.name == "fit"]

    def _read(self, module: ast.Module, defined: dict[str, list[ast.AST]]) -> None:
        for statement in module.body:
            if isinstance(statement, (ast.FunctionDef, ast.ClassDef)):
                defined[statement.name].append(statement)
        for node in ast.walk(module):
            if isinstance(node, ast.Assign) and (name := _name_of(node.targets[0])):
                self._texts.setdefault(name, set()).update(self._resolve(node.value))
                if isinstance(node.value, ast.Call) and _name_of(node.value.func) == "groupby":
                    self._groupings.add(name)

    def ignores_labels(self) -> bool:
        """False also for a `fit` that is inherited from a library."""
        for fit in self._fits:
            names = [each.arg for each in (*fit.args.posonlyargs, *fit.args.args) if each.arg not in ("self", "params")]
            if any(isinstance(node, ast.Name) and node.id in names[1:2] for node in ast.walk(fit)):
                return False
        return bool(self._fits)

    def find_learnt(self) -> set[str]:
        learning: list[ast.AST] = [*self._fits]
        live, moved = list(_walk(self._reached, self._functions)), set[str]()
        read = _list_read(live)
        named = _list_read(node for each in self._reached for node in ast.walk(each))
        lagged: set[ast.AST] = set()
        for node in live:
            if isinstance(node, ast.Assign):
                target, value = node.targets[0], node.value
                if isinstance(target, ast.Name) and target.id in named - read:
                    lagged.update(ast.walk(value))  # The variable is only used for a lag.
                elif isinstance(target, ast.Subscript) and _name_of(getattr(value, "func", None)) == "shift":
                    moved |= self._resolve(target.slice)  # A later value becomes the label itself.
            elif isinstance(node, ast.Call) and node not in lagged and self._learns(node.func):
                learning.append(node)
        found: set[str] = set()
        for node in _walk(learning, self._functions):
            if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Load):
                found.add(node.attr)
            elif isinstance(node, ast.Subscript):
                found |= self._resolve(node.slice)
            elif isinstance(node, ast.Call) and _name_of(node.func) in _TAKING_NAMES:
                found.update(*map(self._resolve, [*node.args, *(each.value for each in node.keywords)]))
        return found - moved

    def _learns(self, node: ast.AST) -> bool:
        """Whether a chain such as `rows.groupby("city").y.mean` contains a learning call."""
        while _name_of(node) not in _LEARNING and _name_of(node) not in self._groupings:
            if not isinstance(node, (ast.Call, ast.Attribute, ast.Subscript)):
                return False
            node = node.func if isinstance(node, ast.Call) else node.value
        return True

    def _resolve(self, node: ast.AST | None) -> set[str]:
        """The texts that a literal, a constant or a parameter stands for."""
        if isinstance(node, ast.Constant):
            return {node.value} if isinstance(node.value, str) else set()
        if isinstance(node, (ast.List, ast.Tuple, ast.Dict)):
            parts = node.keys if isinstance(node, ast.Dict) else node.elts
            return {text for part in parts for text in self._resolve(part)}
        names = self._resolve(node.slice) if isinstance(node, ast.Subscript) else {_name_of(node)}
        return {text for name in names for text in self._texts.get(name, ())}


def _name_of(node: ast.AST | None) -> str:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else ""


def _list_read(nodes: Iterable[ast.AST]) -> set[str]:
    return {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Load)}


def _is_harmless(call: ast.Call, functions: Mapping[str, ast.FunctionDef]) -> bool:
    """A lag looks only at earlier labels, and printed values reach no feature."""
    name, given = _name_of(call.func), list(call.args)
    options = {each.arg: each.value for each in call.keywords}
    if name in ("transform", "apply", "pipe") and given:
        function = functions.get(_name_of(given[0]), given[0])
        if isinstance(function, (ast.Lambda, ast.FunctionDef)) and function.args.args:
            others = {key: each for key, each in functions.items() if each is not function}
            return function.args.args[0].arg in _list_read(ast.walk(function)) - _list_read(_walk([function], others))
        name = "shift" if getattr(given.pop(0), "value", None) == "shift" else name
    if name == "shift":
        periods = given[0] if given else options.get("periods", options.get("n"))
        return not isinstance(periods, ast.UnaryOp) and getattr(periods, "value", None) != 0
    return name == "print" or (name == "rolling" and getattr(options.get("closed"), "value", "") in ("left", "neither"))


def _walk(roots: Iterable[ast.AST], functions: Mapping[str, ast.FunctionDef]) -> Iterator[ast.AST]:
    waiting = list(roots)
    while waiting:
        node = waiting.pop()
        if not (isinstance(node, ast.Call) and _is_harmless(node, functions)):
            yield node
            waiting += ast.iter_child_nodes(node)
