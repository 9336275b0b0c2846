"""Finds where a trainer changes a feature, in its code or its tables. Its model gets that column unchanged."""

from __future__ import annotations

import ast
import contextlib
import warnings
from collections.abc import Iterator, Mapping
from typing import Any, TypedDict

import numpy as np
import pandas as pd

from ...steps.source import Source
from .calling import ask_frame, build_input
from .description import Examined, spread
from .features import MOVE_IT, quote
from .task import unwrap_cells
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


def compare_variables(model: Any, examined: Examined, variables: Mapping[str, Any]) -> Doubt | None:
    """A model was fitted on a changed table if it answers that table's rows better than the same rows unchanged."""
    if examined.offer.port is None or examined.description["target"] not in examined.offer.columns:
        return None
    for name, frame in variables.items():
        if isinstance(frame, pd.DataFrame) and set(examined.rows.column_names).issubset(frame.columns):
            # Any table of the user's may be of a kind that the model cannot take.
            with contextlib.suppress(Exception), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                if changed := _list_better_columns(model, examined, frame):
                    message = f'the model answers the rows in "{name}" better than the input\'s, where {quote(changed)}'
                    message += f" had other values. Requests skip that change; {MOVE_IT}"
                    return Doubt(columns=changed[:5], message=message, is_rewritten=True)
    return None


def _list_better_columns(model: Any, examined: Examined, frame: pd.DataFrame) -> list[str]:
    """The index says which input row a row was. If it does not, the labels do not fit, and nothing is found."""
    offer, layout, target = examined.offer, examined.description["layout"], examined.description["target"]
    places = frame.index.get_indexer(pd.Index(spread(offer.total_rows, len(offer.rows))))
    # A filled gap leaves all present values as they are.
    is_usable = (places >= 0) & offer.rows.select([*layout["features"], target]).to_pandas().notna().all(axis=1)
    rows = offer.rows.filter(is_usable.to_numpy())
    raw = build_input(layout, rows)
    own = frame.iloc[places[is_usable]].reindex(columns=raw.columns).set_axis(raw.index)
    if not (changed := [name for name in layout["features"] if raw[name].tolist() != own[name].tolist()]):
        return []
    truth = np.array(rows[target].to_pylist())
    answers = [np.array(unwrap_cells(ask_frame(model, layout["form"], each).values)) for each in (raw, own)]
    is_numeric = answers[0].dtype.kind == "f" and truth.dtype.kind in "iuf"
    before, after = (np.abs(each - truth) if is_numeric else 1.0 * (each != truth) for each in answers)
    gains = before - after
    # Rounding to float32 moves an answer too, but only in its last digits.
    is_moved = not is_numeric or not np.allclose(answers[0], answers[1], rtol=1e-4)
    is_better = is_moved and gains.mean() > max(3 * gains.std() / np.sqrt(len(gains)), before.mean() / 100)
    return changed if is_better else []
