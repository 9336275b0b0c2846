"""Finds the lines where a trainer changes a feature. Its model gets that column unchanged when it predicts."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import Any, TypedDict

from ...steps.source import Source
from .features import MOVE_IT
from .training_code import walk_training

# These leave a present value as it is, so they are no evidence of wrong answers.
_CONVERSIONS = {"astype", "fillna", "Categorical", "to_datetime", "to_numeric"}


class Doubt(TypedDict, total=False):
    """A reason why a served model may get other values than it was fitted on."""

    columns: list[str]
    message: str
    is_rewritten: bool


def find_changed_feature(source: Source, features: list[str], *, is_script: bool) -> Doubt | None:
    """The first line that gives a feature other values, or else the first that converts or fills one."""
    changes = [
        Doubt(
            columns=[column[:100]],
            message=f'{file}, line {value.lineno} changes "{column}", but the model gets that '
            f"column unchanged when it predicts; {MOVE_IT}",
            is_rewritten=not _is_conversion(value, column),
        )
        for file, column, value in _list_writes(source, is_script)
        if column in features
    ]
    return max(changes, key=lambda change: change["is_rewritten"], default=None)


def _list_writes(source: Source, is_script: bool) -> Iterator[tuple[str, Any, ast.expr | ast.stmt]]:
    """Finds `rows["x"] = …` and `assign(x=…)`."""
    for file, node in walk_training(source, is_script=is_script):
        if isinstance(node, (ast.Assign, ast.AugAssign, ast.AnnAssign)):
            value = node.value if isinstance(node, ast.Assign) else node
            for target in ast.walk(node):
                if isinstance(target, ast.Subscript) and isinstance(target.ctx, ast.Store):
                    yield from ((file, column, value) for column in _list_columns(target))
        elif isinstance(node, ast.Call) and getattr(node.func, "attr", "") == "assign":
            yield from ((file, each.arg, each.value) for each in node.keywords)


def _list_columns(node: ast.Subscript) -> list[Any]:
    key = node.slice.elts[-1] if isinstance(node.slice, ast.Tuple) and node.slice.elts else node.slice
    return [getattr(each, "value", None) for each in (key.elts if isinstance(key, ast.List) else [key])]


def _is_conversion(value: ast.AST, column: str) -> bool:
    if isinstance(value, ast.Call) and isinstance(value.func, ast.Attribute) and value.func.attr in _CONVERSIONS:
        is_function = isinstance(value.func.value, ast.Name) and bool(value.args)
        return _is_conversion(value.args[0] if is_function else value.func.value, column)
    if isinstance(value, ast.Subscript):
        return isinstance(value.value, (ast.Name, ast.Attribute)) and column in _list_columns(value)
    return isinstance(value, ast.Attribute) and value.attr == column
