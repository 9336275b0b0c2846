"""Cells read as they were in training."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ...tabular.columns import is_text
from ...transforms.as_trained import AsTrained
from ..columns import column, shape, spark_type, trimmed

if TYPE_CHECKING:
    from pyspark.sql import DataFrame


def apply(transform: AsTrained, frame: DataFrame) -> DataFrame:
    schema, made = transform.apply(shape(frame)).schema, {}
    for spec in transform.state["columns"]:
        name, kind = spec["name"], schema.field(spec["name"]).type
        is_trimmed = spec["as"] == "trimmed" and is_text(kind)
        made[name] = trimmed(column(name)) if is_trimmed else column(name).cast(spark_type(kind))
    return frame.withColumns(made)
