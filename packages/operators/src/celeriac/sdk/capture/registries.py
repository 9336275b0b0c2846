"""Variables that decorators fill. The worker runs the decorators again, so it sets such a variable before and after."""

from __future__ import annotations

import contextlib
import copy
import dataclasses
import functools
from typing import Any

from .changes import is_to_variable, list_definition_changes
from .scopes import Change, Project
from .sources import Namespace


class Registries:
    def __init__(self, namespace: Namespace) -> None:
        self._module = Project().open_module(namespace.values, is_own=True)
        self._changes: list[Change] | None = None

    def list_members(self, name: str) -> set[str]:
        """The functions and classes whose definition changes the variable."""
        if self._module is None:
            return set()
        if self._changes is None:
            self._changes = []
            # The check of the whole DAG meets the same error, and reports it as a warning.
            with contextlib.suppress(Exception):
                self._changes = list_definition_changes(self._module)
        return {each.path[0].statement.node.name for each in self._changes if is_to_variable(each, name, self._module)}


def remove_members(value: Any, members: set[str]) -> Any:
    """A copy without the entries that hold or name a member. Inner collections stay, as decorators may add to them."""

    def is_entry(item: Any) -> bool:
        if isinstance(item, functools.partial):
            return is_entry((item.func, *item.args))
        if dataclasses.is_dataclass(type(item)):
            return any(is_entry(getattr(item, each.name)) for each in dataclasses.fields(item))
        if isinstance(item, tuple):
            return any(map(is_entry, item))
        return (item if isinstance(item, str) else getattr(item, "__name__", None)) in members

    if type(value) in (list, set, tuple):
        return type(value)(remove_members(item, members) for item in value if not is_entry(item))
    if isinstance(value, dict):
        rest = copy.copy(value)
        for key, item in value.items():
            if is_entry(item) or (is_entry(key) and not isinstance(item, list | set)):
                del rest[key]
            else:
                rest[key] = remove_members(item, members)
        return rest
    if dataclasses.is_dataclass(type(value)):
        value = copy.copy(value)
        for each in dataclasses.fields(value):
            object.__setattr__(value, each.name, remove_members(getattr(value, each.name), members))
    return value


def write_refill(name: str, value: object, text: str) -> str:
    """Keeps the collection itself, because a default argument or a class may hold it by now."""
    if isinstance(value, list):
        return f"{name}[:] = {text}"
    return f"{name}.clear(); {name}.update({text})" if isinstance(value, dict | set) else f"{name} = {text}"
