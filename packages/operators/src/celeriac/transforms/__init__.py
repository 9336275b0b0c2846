"""Fitted transforms.

A transform is fitted once, stored as JSON (no pickle: any program can apply it) and applied again to other tables and,
in a deployment, to the rows of a prediction request. A new kind is a subclass of `Transform` with a `kind`, in any
module of this package; nothing lists them.
"""

from __future__ import annotations

import importlib
import pkgutil
from typing import Any

from .base import KINDS, Transform
from .fill_missing import FillMissing
from .label_encode import LabelEncode
from .one_hot import OneHot
from .rename import Rename
from .standardize import Standardize

__all__ = ["KINDS", "FillMissing", "LabelEncode", "OneHot", "Rename", "Standardize", "Transform", "load"]


def load(kind: str, state: dict[str, Any]) -> Transform:
    """The transform of this kind. Raises ValueError for a kind this version does not know."""
    if kind not in KINDS:
        for module in pkgutil.iter_modules(__path__):
            importlib.import_module(f"{__name__}.{module.name}")
    if kind not in KINDS:
        raise ValueError(f'transform kind "{kind}" is not known; known: {", ".join(KINDS)}')
    return KINDS[kind](state)
