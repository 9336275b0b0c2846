"""Fitted transforms on DataFrames. Each kind has a module of its name with `apply(transform, frame)`."""

from __future__ import annotations

import importlib
import importlib.util
from typing import TYPE_CHECKING

from ...errors import InvalidInput
from ...transforms import Transform
from ..columns import shape

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def is_supported(transform: Transform) -> bool:
    return importlib.util.find_spec(f"{__name__}.{transform.kind}") is not None


def apply(transform: Transform, frame: DataFrame) -> DataFrame:
    """What `transform.apply` gives for a table, with the rows in the same order."""
    if not is_supported(transform):
        raise InvalidInput(
            f"Spark cannot apply a {transform.kind} transform; wire it to the local operator of its kind"
        )
    transform.apply(shape(frame))  # This refuses absent columns and wrong types in the words of the local operators.
    return importlib.import_module(f"{__name__}.{transform.kind}").apply(transform, frame)
