"""`scorer.json`: a deployed model with its chain as plain numbers, for programs that score without Python.

{"format": 1,
 "inputs": [{"name", "type"}],          the raw columns, in the order of the signature
 "registers": {"numbers": n, "texts": m},
 "loads": [register, ...],              where each input goes
 "steps": [...],                        the transforms; see `scorer_steps`
 "features": [register, ...],           the number registers that the model reads, in order
 "feature_names": [...],                what messages call them
 "model": {"kind", ...},                see `scorer_models`
 "answer": "regression" | "clustering" | "classification",
 "labels": [{"value", "text"}],         classes in the order of the probabilities
 "positive": index of the label whose probability is `predict_probability`; null: the greatest one,
 "threshold": from this probability on, the answer is the positive label}

Only a file with a threshold has format 2, so that a worker that would ignore the threshold refuses the file.

It says the same as the model file and the chain, or it is not written: what does not convert exactly is `NotNative`.
Numbers are JSON's shortest doubles, long arrays of a tree model are packed: base64 of little-endian `f8` or `i4`.
"""

from __future__ import annotations

from typing import Any

from ..artifacts.models import SCORER_LIMIT_BYTES, ModelArtifact, numbers_of
from ..artifacts.plain_model import NotNative
from ..runtime.compat import zip
from ..storage import strict_json
from .scorer_steps import describe_chain

__all__ = ["SCORER_FILE", "SCORER_LIMIT_BYTES", "NotNative", "scorer_json"]

SCORER_FILE = "scorer.json"


def scorer_json(model: ModelArtifact, chain: list[Any], inputs: list[dict[str, Any]]) -> bytes:
    """The description of a model behind a chain. Raises NotNative, whose text is the reason."""
    # Measured before anything is built: a forest can have millions of nodes.
    described = numbers_of(model.estimator, SCORER_LIMIT_BYTES)
    threshold = model.sidecar.get("threshold")
    content = strict_json.dumps(
        {
            **({"format": 1} if threshold is None else {"format": 2, "threshold": threshold}),
            **describe_chain(chain, inputs, model.features),
            "model": described,
            **_answer(model),
        }
    )
    if len(content) > SCORER_LIMIT_BYTES:
        raise NotNative(f"its description takes {len(content)} bytes, more than {SCORER_LIMIT_BYTES}")
    return content


def _answer(model: ModelArtifact) -> dict[str, Any]:
    from ..tabular.columns import label_text

    if model.is_clustering:
        return {"answer": "clustering", "labels": [], "positive": None}
    if model.is_regression:
        return {"answer": "regression", "labels": [], "positive": None}
    # As `Deployment.answers`: values of the estimator, texts of the sidecar.
    values = model.estimator.classes_.tolist()
    texts = [label_text(label) for label in model.classes]
    if len(set(texts)) != len(texts) or len(texts) != len(values):
        raise NotNative("two of its labels have the same text")
    labels = [{"value": v, "text": t} for v, t in zip(values, texts, strict=True)]
    return {"answer": "classification", "labels": labels, "positive": model.positive_index}
