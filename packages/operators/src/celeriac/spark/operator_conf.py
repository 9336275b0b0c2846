"""An operator's `conf` in its session. The worker has already checked that the platform allows these properties."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from ..errors import OperatorError

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

    from ..context import Context


def apply_conf(spark: SparkSession, ctx: Context, fixed: Mapping[str, str]) -> None:
    """Sets the session-level properties. `fixed` are those that every session must have."""
    for name, value in ctx.spark_conf.items():
        if name in fixed:
            if value.lower() != fixed[name].lower():
                raise OperatorError(f"conf cannot change {name}: operators rely on the value {fixed[name]}; remove it")
        elif spark.conf.isModifiable(name):
            spark.conf.set(name, value)
        elif ctx.spark_connect:  # A job got the property when it was submitted.
            advice = "a Spark Connect session cannot change it; set it on the server"
            ctx.warn("conf_ignored", f"{name} in conf is ignored: {advice}")
