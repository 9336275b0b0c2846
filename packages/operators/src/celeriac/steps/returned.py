"""Assigns what a step's function returns to its output ports, and finds the line that returned it."""

from __future__ import annotations

import ast
import inspect
import linecache
from collections.abc import Iterator
from typing import Any

import pandas as pd

from ..dataframes.frames import describe_value
from ..errors import InvalidParams
from ..values.records import is_record, unpack_record
from .failures import NameFile


def name_values(returned: dict[str, Any]) -> dict[str, Any]:
    """Adds the fields of a dataclass that is returned alone, so that each is a value too."""
    first, *others = returned.values() or [None]
    return (unpack_record(first) if is_record(type(first)) and not others else {}) | returned


def take_values(returned: Any, names: list[str], outputs: list[tuple[str, str]]) -> tuple[Any, dict[str, Any]]:
    """Splits a result whose parts have the `names` into that of the outputs alone, and the values."""
    if len(names) > 1 and not (isinstance(returned, (tuple, list)) and len(returned) == len(names)):
        raise InvalidParams(f"the step returned {describe_value(returned)}; return a tuple of {', '.join(names)}")
    parts = {name: returned[at] if len(names) > 1 else returned for at, name in enumerate(names)}
    if missing := [name for name, _ in outputs if name not in parts]:
        raise InvalidParams(f"returns lacks the output {missing[0]}; add it at its place")
    rest = tuple(parts.pop(name) for name, _ in outputs)
    return rest[0] if [kind for _, kind in outputs] == ["Object"] else rest, name_values(parts)


def split_returned(returned: Any, outputs: list[tuple[str, str]]) -> list[Any]:
    """Several outputs come as a tuple or list in the order of the ports, or as a dict by their names."""
    names, kinds = [name for name, _ in outputs], [kind for _, kind in outputs]
    if kinds == ["Object"]:  # The object may itself be a tuple or a dict.
        return [returned]
    is_named = isinstance(returned, dict) and bool(names) and returned.keys() == set(names)
    if is_named and (kinds != ["Report"] or isinstance(returned[names[0]], pd.DataFrame)):
        return [returned[name] for name in names]
    is_several = isinstance(returned, tuple) or (
        isinstance(returned, list) and (len(names) > 1 or any(isinstance(each, pd.DataFrame) for each in returned))
    )
    values = list(returned) if is_several else [] if returned is None and not names else [returned]
    if len(values) != len(names):
        got = f"{len(values)} values" if is_several else describe_value(returned)
        wanted = f"the outputs {', '.join(names)}" if names else "no outputs"
        raise InvalidParams(f"the step returned {got} but has {wanted}; return one value for each, or change outputs")
    return values


def locate_return(function: Any, name_file: NameFile) -> str | None:
    """The file and line of the function's `return`, or of its `def` if it has several."""
    code = getattr(inspect.unwrap(function), "__code__", None)
    if code is None or (name := name_file(code.co_filename)) is None:
        return None
    line = code.co_firstlineno
    for node in ast.walk(ast.parse("".join(linecache.getlines(code.co_filename)).removeprefix("\ufeff"))):
        if isinstance(node, ast.FunctionDef) and line in (node.lineno, *(each.lineno for each in node.decorator_list)):
            returns = list(_list_returns(node))
            return f"{name}, line {returns[0] if len(returns) == 1 else node.lineno}"
    return f"{name}, line {line}"


def _list_returns(scope: ast.AST) -> Iterator[int]:
    for node in ast.iter_child_nodes(scope):
        if isinstance(node, ast.Return):
            yield node.lineno
        elif not isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield from _list_returns(node)
