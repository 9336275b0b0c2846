"""The inputs of an imported model, as far as its file describes them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
import pandas as pd


@dataclass(frozen=True)
class Column:
    """An input as far as the file describes it. `type` is a type of signatures, or None where the file is silent."""

    name: str
    type: str | None = None
    categories: Sequence[Any] = ()


def numbered(count: int, prefix: str = "x") -> list[str]:
    return [f"{prefix}{index}" for index in range(count)]


def column_of(name: str, categories: Sequence[Any] | None) -> Column:
    """A column whose type follows from the categories that the model has learnt for it."""
    known = [value for value in pd.Series(categories, dtype=object).tolist() if not pd.isna(value)]
    if not known:
        return Column(name)
    return Column(name, type_of(known[0]), known)


def type_of(value: Any) -> str:
    if isinstance(value, (bool, np.bool_)):
        return "boolean"
    return "string" if isinstance(value, str) else "number"
