"""Finds the changes that one operator makes and a later one would see, if both were called in one process."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ..capture.changes import list_changes
from ..capture.meanings import read_key, resolve
from ..capture.scopes import Change, Project
from ..capture.sources import list_functions
from ..graph import Node, Port
from .reach import Reach

_INPUT = (
    "changes only this operator's copy of its input, so {} will not see the change in a run; return the result and "
    "pass it on, or change a copy()"
)
_GLOBAL = (
    "changes a global only in this operator's process, so {} will not see the change in a run; return the value and "
    "pass it on"
)


def find_lost_changes(
    project: Project, nodes: Sequence[Node], reaches: Mapping[str, Reach]
) -> Iterator[tuple[Change, str]]:
    """Each change comes with its explanation. `nodes` are in the order of their calls, and `reaches` by bundle."""
    order = {node: index for index, node in enumerate(nodes)}
    last_readers = {source: node for node in nodes for source in node.sources.values()}
    last_calls = {node.bundle.id: node for node in nodes if node.bundle and node.bundle.id in reaches}
    changes: dict[str, list[Change]] = {}
    for node in nodes:
        if node.bundle is None or node.bundle.target is None:
            continue
        if (own := node.bundle.id) not in changes:
            changes[own] = list(_list_own_changes(project, node.bundle.target, node.inputs or ()))
            for key, reader in last_calls.items():
                if key != own and order[reader] > order[node]:
                    for change in filter(reaches[key].misses_global, changes[own]):
                        yield change, _GLOBAL.format(reader.id)
        for index, source in node.sources.items():
            if node.inputs and (reader := last_readers[source]) is not node:
                for change in changes[own]:
                    if _changes_input(change, node.inputs[index]):
                        yield change, _INPUT.format(reader.id)


def _list_own_changes(project: Project, target: Any, inputs: Sequence[Port]) -> Iterator[Change]:
    """Each input resolves to its port. The effects of imports are left out."""
    for function in list_functions(target if inspect.isclass(target) else inspect.unwrap(target)):
        if scope := project.open_function(function):
            scope.arguments = {port.name: scope.root.hold(port) for port in inputs}
            yield from (each for each in list_changes(scope) if all(code.scope.outer for code in each.path))


def _changes_input(change: Change, port: Port) -> bool:
    node, bases = change.code.node, change.list_bases()
    if isinstance(node, ast.Call):
        # Most methods of a frame, such as `add`, return a new one.
        is_in_place = any(each.arg == "inplace" and read_key(each.value) is True for each in node.keywords)
        if not is_in_place and getattr(node.func, "attr", "") not in ("insert", "pop", "update"):
            return False
    values = [read_key(each.node) for each in resolve(bases[-1])]
    is_derived = any(isinstance(each.node, ast.Call) for each in bases)
    return not is_derived and all(isinstance(each, Port) and each == port for each in values)
