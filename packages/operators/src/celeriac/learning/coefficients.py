"""Coefficients of logistic regressions, for model sidecars. `weights` has one row per output, in column order."""

from __future__ import annotations

from typing import Any

import numpy as np

from ..runtime.compat import zip
from ..tabular.columns import label_text


def binary_coefficients(weights: np.ndarray, intercepts: np.ndarray, names: list[str]) -> dict[str, Any]:
    """Intercept and coefficients towards the greater label."""
    pairs = [{"feature": n, "coefficient": c} for n, c in zip(names, weights[0].tolist(), strict=True)]
    return {"intercept": float(intercepts[0]), "coefficients": pairs}


def class_coefficients(
    weights: np.ndarray, intercepts: np.ndarray, names: list[str], classes: list[Any]
) -> dict[str, Any]:
    """Intercept and coefficients per class; of two classes, towards the greater one."""
    towards = classes[1:] if len(weights) == 1 else classes
    return {
        "features": names,
        "classes": [
            {"label": label_text(label), "intercept": float(intercept), "coefficients": row.tolist()}
            for label, intercept, row in zip(towards, intercepts, weights, strict=True)
        ],
    }
