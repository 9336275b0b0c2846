"""Gives a join defaults for the values of skipped operators, as packages/core/src/values/skipped-values.ts does."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any, Literal

from ..graph import Node
from .attempts import find_manifest

# The kind of the skipped operator that a text refers to as a whole.
Skip = Literal["branch", "for_each"] | None


def resolve_skips(node: Node, find_skip: Callable[[object], Skip]) -> Node:
    """A reference that stays is looked up as usual, which gives an empty list for a `for_each`, or else fails."""
    details = node.details
    if "task" in details:
        kwargs = {name: each for name, each in details.get("kwargs", {}).items() if find_skip(each) != "branch"}
        return replace(node, details=details | {"kwargs": kwargs})
    params = details.get("params", {})
    is_code = find_manifest(details.get("algo_name", "")).get("algo_name") in ("algo_local_python", "algo_dc_python")
    if not is_code or not isinstance(params.get("params"), dict):
        return node

    def blank(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: blank(each) for key, each in value.items()}
        if isinstance(value, list):
            return [*map(blank, value)]
        return None if find_skip(value) == "branch" else value

    schema, arguments = params.get("schema") or {}, {}
    for name, value in params["params"].items():
        skip, declared = find_skip(value), schema.get("properties", {}).get(name)
        if skip is None:
            arguments[name] = blank(value)
        elif name in schema.get("required", ()):
            arguments[name] = blank(value) if "null" in (declared or {}).get("type", ()) else value
        elif skip == "for_each" and declared is None:
            arguments[name] = value
    return replace(node, details=details | {"params": params | {"params": arguments}})
