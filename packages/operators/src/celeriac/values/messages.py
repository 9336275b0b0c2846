"""Applies the forms of an operator task, and adds the form of its values to its result."""

from __future__ import annotations

import json
from typing import Any

from ..manifests import registry
from ..manifests.params import PYTHON_TYPES
from .forms import LARGEST_INTEGER, encode, join_parts, part_of, restore_json, select_python_types

_PYTHON_OPERATORS = ("algo_local_python", "algo_dc_python")
# Built-in algorithms hand these on to code, a trainer or a server. In their other lists and mappings, 1.0 means 1.
_PASSED_ON = ("params", "parameters", "space", "body")


def restore_task(task: dict[str, Any]) -> dict[str, Any]:
    """Returns the task without forms. Its params stay JSON, because they are checked, hashed and stored."""
    task = dict(task)
    if "form" in (task.get("context") or {}):
        context = task["context"] = dict(task["context"])
        context["parameters"] = restore_json(context["parameters"], context.pop("form"))
    form, given = task.pop("params_form", None), task.get("params")
    if form is None or not isinstance(given, dict):
        return task
    is_custom = not registry.is_builtin(task["algo_name"])
    passed_on = (*_PASSED_ON, "args", "env") if task["algo_name"] == "algo_local_python" else _PASSED_ON
    task["params"] = {
        name: restore_json(
            value, part_of(form, name), floats=is_custom or name in passed_on or not isinstance(value, (list, dict))
        )
        for name, value in given.items()
    }
    if task["algo_name"] in _PYTHON_OPERATORS and (
        types := select_python_types(given.get("params"), part_of(form, "params"))
    ):
        # The cache key must not depend on whether the form has been through jsonb.
        task["params"][PYTHON_TYPES] = json.loads(json.dumps(types, sort_keys=True))
    return task


def encode_result(result: dict[str, Any]) -> dict[str, Any]:
    """Other operators read metrics like values, so metrics get a form too."""
    metrics = result["metrics"]
    long = {name: each for name, each in metrics.items() if isinstance(each, int) and abs(each) > LARGEST_INTEGER}
    whole = {name: each for name, each in metrics.items() if isinstance(each, float) and each.is_integer()}
    values = long | result.get("values", {})
    encoded = {name: encode(value) for name, value in (whole | values).items()}
    if values:
        result = result | {"values": {name: encoded[name][0] for name in values}}
    form = join_parts(dict.fromkeys(metrics) | {name: part for name, (_, part) in encoded.items()})
    return result | {"values_form": form} if form else result
