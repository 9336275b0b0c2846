"""A `python_function` model may answer any JSON value. Tables need fixed types, so registration records them."""

from __future__ import annotations

import itertools
import json
import math
from typing import Any

import numpy as np
import pyarrow as pa

from ...errors import InvalidInput
from ...runtime.compat import zip
from ...tabular.columns import FLOAT32_TOLERANCE, measure_scale

TOLERANCE = FLOAT32_TOLERANCE
MOST_FIELDS = 200
# The size of the numbers under each key of the answers. None stands for those outside any dict.
Scales = dict[Any, float]
_KINDS = {bool: "boolean", int: "integer", float: "number", str: "string"}
_ARROW_TYPES = {"boolean": pa.bool_(), "integer": pa.int64(), "number": pa.float64()}


def describe_answers(answers: list[Any], declared: list[dict[str, Any]]) -> dict[str, Any]:
    """{"type", "fields": [[key or position, type], …]}. `declared` is the output signature, which may be empty."""
    # A model that answers `max(0, x)` can give only integers for a sample.
    floats = {
        spec.get("name")
        for spec in declared
        if spec.get("tensor-spec", {}).get("dtype", spec["type"]).startswith(("double", "float"))
    }

    def type_of(values: list[Any], name: Any) -> str:
        kinds = {_KINDS.get(type(value), "json") for value in values if value is not None}
        if kinds == {"integer", "number"} or (kinds <= {"integer"} and name in floats):
            return "number"
        return kinds.pop() if len(kinds) == 1 else "json"

    rows = [_fields_of(answer) for answer in answers]
    keys = list(dict.fromkeys(key for row in rows for key in row))
    if len(keys) > MOST_FIELDS or len({len(answer) for answer in answers if isinstance(answer, list)}) > 1:
        keys = []
    fields = [[key, type_of([row.get(key) for row in rows], key if isinstance(key, str) else None)] for key in keys]
    return {"type": type_of(answers, declared[0].get("name") if declared else None), "fields": fields}


def describe_items(answers: list[Any]) -> dict[str, Any]:
    """{"items": {"type", "list"}} if all answers are lists of one plain type. `list` is their length, or True."""
    if not all(isinstance(answer, list) for answer in answers):
        return {}
    kind = describe_answers(list({type(item): item for answer in answers for item in answer}.values()), [])["type"]
    lengths = set(map(len, answers))
    return {} if kind == "json" else {"items": {"type": kind, "list": len(lengths) > 1 or lengths.pop()}}


def answer_columns(name: str, answers: list[Any], described: dict[str, Any]) -> dict[str, pa.Array]:
    """The whole answer under `name`, as a list or JSON if it has parts, and each known part in its own column."""
    items = described.get("items")
    columns = {name: _lists(name, answers, items["type"]) if items else _column(name, answers, described["type"])}
    rows = [_fields_of(answer) for answer in answers] if described["fields"] else []
    for key, kind in described["fields"]:
        columns[f"{name}_{key}"] = _column(f"{name}_{key}", [row.get(key) for row in rows], kind)
    return columns


def measure_scales(answers: list[Any]) -> Scales:
    found: dict[Any, list[float]] = {}
    parts: list[tuple[Any, Any]] = [(None, answers)]
    while parts:
        key, part = parts.pop()
        if isinstance(part, (dict, list)):
            parts += part.items() if isinstance(part, dict) else [(key, item) for item in part]
        elif isinstance(part, float):
            found.setdefault(key, []).append(part)
    return {key: measure_scale(np.array(values)) for key, values in found.items()}


def are_close(
    one: Any, other: Any, tolerance: float = TOLERANCE, scales: Scales | None = None, key: Any = None
) -> bool:
    if isinstance(one, dict) and isinstance(other, dict):
        return one.keys() == other.keys() and all(are_close(one[k], other[k], tolerance, scales, k) for k in one)
    if isinstance(one, list) and isinstance(other, list):
        return len(one) == len(other) and all(
            are_close(a, b, tolerance, scales, key) for a, b in zip(one, other, strict=True)
        )
    if {type(one), type(other)} in ({float}, {int, float}):
        return math.isclose(one, other, rel_tol=tolerance, abs_tol=tolerance * (scales or {}).get(key, 1))
    return bool(one == other)


def _fields_of(answer: Any) -> dict[Any, Any]:
    return answer if isinstance(answer, dict) else dict(enumerate(answer)) if isinstance(answer, list) else {}


def _lists(name: str, answers: list[Any], kind: str) -> pa.Array:
    if not all(answer is None or isinstance(answer, list) for answer in answers):
        raise InvalidInput(
            f'the model answered lists for "{name}" in its checks, but not for every row here; fix predict'
        )
    offsets = pa.array(itertools.accumulate((len(answer or ()) for answer in answers), initial=0), pa.int32())
    items = _column(name, [item for answer in answers for item in answer or ()], kind)
    return pa.ListArray.from_arrays(offsets, items, mask=pa.array([answer is None for answer in answers], pa.bool_()))


def _column(name: str, values: list[Any], kind: str) -> pa.Array:
    if kind not in _ARROW_TYPES:
        texts = [v if isinstance(v, (str, type(None))) else json.dumps(v, ensure_ascii=False) for v in values]
        return pa.array(texts, pa.string())
    for value in values:
        found = _KINDS.get(type(value))
        is_same_number = {found, kind} == {"integer", "number"} and value == int(value)
        if value is not None and found != kind and not is_same_number:
            raise InvalidInput(
                f'the model answered {json.dumps(value)[:100]} for "{name}", which had the type {kind} when the model '
                "was registered; register it again with a sample that has such a row (--sample)"
            )
    return pa.array([int(v) if kind == "integer" and v is not None else v for v in values], _ARROW_TYPES[kind])
