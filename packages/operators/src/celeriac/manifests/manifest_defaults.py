"""Fills in what a manifest may leave out. `complete-manifest.ts` in packages/dag does the same."""

from __future__ import annotations

import re
from typing import Any

ONE_TABLE = ({"name": "table", "type": "Table"},)


def complete_manifest(given: dict[str, Any]) -> dict[str, Any]:
    """Chinese texts default to the English ones."""
    algo_name = given["algo_name"]
    name = given.get("en_name", _title(re.sub(r"^algo_(local_|dc_)?", "", algo_name)))
    description, category = given.get("description", name), given.get("category", "preprocess")
    inputs, outputs = given.get("inputs", ONE_TABLE), given.get("outputs", ONE_TABLE)
    params = {"type": "object", "additionalProperties": False, "properties": {}, **given.get("params", {})}
    specs = {key: _complete_spec(key, spec) for key, spec in params["properties"].items()}
    return {
        "manifest_version": 1,
        "en_name": name,
        "cn_name": name,
        "category": category,
        "cn_category": category,
        "description": description,
        "cn_description": description,
        "executor": "dc" if algo_name.startswith("algo_dc_") else "local",
        "deterministic": False,
        **given,
        "inputs": [
            {"index": i, "required": True, "cn_name": port.get("name"), **port} for i, port in enumerate(inputs)
        ],
        "outputs": [{"index": i, **port} for i, port in enumerate(outputs)],
        "params": params | {"properties": specs},
    }


def _complete_spec(name: str, spec: dict[str, Any]) -> dict[str, Any]:
    title = spec.get("title", _title(name))
    return {"title": title, "x-cn-title": title, "description": title, **spec}


def _title(name: str) -> str:
    return name[:1].upper() + name[1:].replace("_", " ")
