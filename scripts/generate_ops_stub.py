"""Writes the type stub from which editors complete `ops`. Run it after changing a manifest."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

SOURCES = Path(__file__).parents[1] / "packages" / "operators" / "src"
STUB = SOURCES / "celeriac" / "sdk" / "builtin_ops.pyi"
HEAD = """\
# Generated from the manifests by scripts/generate_ops_stub.py. Do not edit.
# fmt: off
# ruff: noqa
from collections.abc import Mapping, Sequence
from typing import Any, Literal

from .expressions import Expression
from .frames import Dataset
from .graph import Condition, Step

class BuiltinOps:
"""
TYPES = {
    "string": "str",
    "integer": "int",
    "number": "float",
    "boolean": "bool",
    "null": "None",
    "array": "Sequence[Any]",
    "object": "Mapping[str, Any]",
}


def write_type(name: str, spec: dict[str, Any]) -> str:
    if "enum" in spec and not any(isinstance(value, float) for value in spec["enum"]):
        return f"Literal{spec['enum']!r} | Expression"
    kinds = [spec["type"]] if isinstance(spec["type"], str) else spec["type"]
    return " | ".join(
        [
            *(TYPES[kind] for kind in kinds),
            *["Dataset"] * (name == "dataset"),
            "Expression",
        ]
    )


def write_stub() -> str:
    from celeriac.manifests import registry
    from celeriac.sdk.algorithms import describe_signature, list_params, load_manifests

    methods = []
    for name, manifest in sorted(load_manifests().items()):
        if manifest.get("hidden") or not registry.is_builtin(manifest["algo_name"]):
            continue
        specs, arguments = list_params(manifest), ["self"]
        parameters = list(describe_signature(manifest).parameters.values())
        for each in parameters:
            if each.kind == each.KEYWORD_ONLY and "*" not in arguments:
                arguments += (
                    ["/", "*"] if parameters[0].kind == each.POSITIONAL_ONLY else ["*"]
                )
            other = {"id": "str", "when": "Condition"}.get(each.name, "Step | Dataset")
            hint = (
                write_type(each.name, specs[each.name]) if each.name in specs else other
            )
            arguments.append(
                f"{each.name}: {hint}" + " = ..." * (each.default is not each.empty)
            )
        summary = json.dumps(manifest["description"], ensure_ascii=False)
        methods.append(
            f'    def {name}({", ".join(arguments)}) -> Step:\n        ""{summary}""\n'
        )
    return HEAD + "".join(methods)


if __name__ == "__main__":
    sys.path.insert(0, str(SOURCES))
    STUB.write_text(write_stub(), encoding="utf-8")
