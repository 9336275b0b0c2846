"""The inputs that a model and its chain of transforms take, and the outputs that they give."""

from __future__ import annotations

from typing import Any

import pyarrow as pa

from ..transforms import Transform
from .long_integers import mark_long_inputs
from .models import ModelArtifact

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
        {"name": name, "type": signature_type(need["dtype"]), "nullable": need["nullable"]}
        for name, need in needed.items()
    ]
    mark_long_inputs(inputs, model, chain)
    return {"inputs": inputs, "outputs": output_signature(model, has_probabilities=model.has_probabilities)}


def output_signature(model: ModelArtifact, *, has_probabilities: bool = True) -> list[dict[str, str]]:
    if model.is_custom:
        kind = model.sidecar["imported"]["answers"]["type"]
        return [{"name": "predict_result", "type": "number" if kind == "integer" else kind}]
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


def arrow_type(kind: str) -> pa.DataType:
    return _TYPES.get(kind, pa.float64())
