"""Checks a version's pickle against its stored sample, when the worker's libraries are not those that wrote it."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Any

from ..artifacts.models import ModelArtifact
from ..steps.libraries import describe_change, drop_build, find_any_build

# Only these take part in the answer of a pickle. The others in `library_versions` belong to Python operators.
_SHARED_LIBRARIES = ("scikit_learn", "numpy", "pandas", "pyarrow")
_TOLERANCE = 1e-6


def list_library_changes(model: ModelArtifact) -> list[str]:
    """Describes the libraries that differ from those of the training or of the deployment."""
    if not model.is_plain_pickle:
        return []
    recorded = model.sidecar.get("library_versions", {})
    changes = set(model.list_library_changes())
    for key in recorded.keys() & _SHARED_LIBRARIES:
        name, version = key.replace("_", "-"), drop_build(recorded[key])
        if (found := find_any_build(name)) != version:
            changes.add(describe_change(name, version, found))
    return sorted(changes)


def repeats_sample(predict: Callable[[list[Any]], list[dict[str, Any]]], sample: list[dict[str, Any]]) -> bool:
    try:
        answers = predict([row["input"] for row in sample])
    except (ArithmeticError, AttributeError, LookupError, TypeError, ValueError):
        return False  # An estimator of another version often loads, and fails only when it is used.
    return _agrees(answers, [row["output"] for row in sample])


def _agrees(found: Any, stored: Any) -> bool:
    """A newer release may add fields to an answer."""
    if isinstance(stored, dict):
        return isinstance(found, dict) and all(_agrees(found.get(key), value) for key, value in stored.items())
    if isinstance(stored, list):
        return isinstance(found, list) and len(found) == len(stored) and all(map(_agrees, found, stored))
    if isinstance(stored, float) and isinstance(found, (int, float)):
        return math.isclose(found, stored, rel_tol=_TOLERANCE, abs_tol=_TOLERANCE)
    return bool(found == stored)
