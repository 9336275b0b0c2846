"""The inputs that a model and its chain of transforms take, and the outputs that they give."""

from __future__ import annotations

import re
from typing import Any

import pyarrow as pa

from ..transforms import Transform
from .long_integers import mark_long_inputs
from .models import ModelArtifact

_LIST = re.compile(r"\w*list<(?:[^:<]*: )?(?P<item>.+?)(?: not null)?>(?:\[(?P<length>\d+)\])?")
_TYPES = {"string": pa.string(), "boolean": pa.bool_(), "datetime": pa.timestamp("us")}


def signature(model: ModelArtifact, chain: list[Transform]) -> dict[str, Any]:
    """What a request must bring: the model's features traced back through the chain.

    {"inputs": [{"name", "type", "nullable"}], "outputs": [{"name", "type"}]}; types are `number`, `string`,
    `boolean`, `datetime`.
    """
    needed = {f["name"]: {"dtype": f["dtype"], "nullable": f.get("nullable", False)} for f in model.sidecar["features"]}
    for transform in reversed(chain):
        needed = transform.requires_unlabelled(needed, model.sidecar.get("target"))
    inputs = [
        {"name": name, **describe_type(need["dtype"]), "nullable": need["nullable"]} for name, need in needed.items()
    ]
    mark_long_inputs(inputs, model, chain)
    return {"inputs": inputs, "outputs": output_signature(model, has_probabilities=model.has_probabilities)}


def output_signature(model: ModelArtifact, *, has_probabilities: bool = True) -> list[dict[str, Any]]:
    if model.is_custom:
        answers = model.sidecar["imported"]["answers"]
        output = {"name": "predict_result", "type": answers["type"], **answers.get("items", {})}
        return [output | {"type": "number"} if output["type"] == "integer" else output]
    if model.is_clustering or model.is_regression:
        names = ["predict_result", "cluster"] if model.is_clustering else ["predict_result"]
        return [{"name": name, "type": "number"} for name in names]
    label = model.classes[0]
    kind = "boolean" if isinstance(label, bool) else "string" if isinstance(label, str) else "number"
    outputs = [{"name": "predict_result", "type": kind}]
    if has_probabilities:
        outputs.append({"name": "predict_probability", "type": "number"})
    if "imported" not in model.sidecar and model.has_points:
        outputs.append({"name": "predict_points", "type": "number"})
    return outputs


def signature_type(dtype: str) -> str:
    return dtype if dtype in _TYPES else "number"


def describe_type(dtype: str) -> dict[str, Any]:
    """The fields of a signature for a logical type. A list has the type of its items."""
    if not (found := _LIST.fullmatch(dtype)):
        return {"type": signature_type(dtype)}
    item = found["item"]
    kind = "string" if "string" in item or item == "null" else "boolean" if item.startswith("bool") else "number"
    # One caller's fraction would turn the lists of the whole batch into floats.
    integer = {"integer": True} if item.startswith(("int", "uint")) else {}
    return {"type": kind, "list": int(found["length"] or 0) or True, **integer}


def spec_type(spec: dict[str, Any]) -> str:
    """An input's type in one word, such as `number` or `list<number>`."""
    return f"list<{spec['type']}>" if spec.get("list") else str(spec["type"])


def input_type(dtype: str) -> str:
    return spec_type(describe_type(dtype))


def describe_list(spec: dict[str, Any]) -> str:
    length = "" if spec["list"] is True else f"{spec['list']} "
    return f"a list of {length}{'integer' if spec.get('integer') else spec['type']}s"


def arrow_type(kind: str) -> pa.DataType:
    if "list<" in kind and (spec := describe_type(kind)).get("list"):
        return pa.list_(pa.int64() if spec.get("integer") else arrow_type(spec["type"]))
    return _TYPES.get(kind, pa.float64())
