"""Checks that the rows arrive in their files unchanged."""

from __future__ import annotations

from typing import TYPE_CHECKING

from ...context import Context
from ...errors import InvalidInput, OperatorError
from ..columns import column, try_cast
from ..lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame
    from pyspark.sql.types import StructField


def require_partition_values(frame: DataFrame, keys: list[str]) -> None:
    for key in keys:
        kind = frame.schema[key].dataType
        if isinstance(kind, T.BinaryType):
            raise InvalidInput(f'the partition column "{key}" is binary; convert it first', column=key)
        if isinstance(kind, T.StringType) and not frame.where(column(key) == "").isEmpty():
            raise InvalidInput(
                f'the partition column "{key}" has empty text, which Spark would store as null; replace it first',
                column=key,
            )


def require_staged(found: int, wanted: int) -> None:
    if found != wanted:
        raise OperatorError(
            f"Spark staged {found} rows instead of {wanted}, so nothing was written; every machine of the cluster "
            "must see the target under the same path"
        )


def convert(ctx: Context, frame: DataFrame, name: str, field: StructField, target: str) -> Column:
    """The column in the type of the target's `field`. Raises InvalidInput for a value that this would change."""
    values, own, wanted = column(name), frame.schema[name].dataType, field.dataType
    if own == wanted:
        return values
    converted, place = try_cast(values, wanted), f'column "{field.name}" of {target} is {wanted.simpleString()}'
    if isinstance(own, T.DoubleType) and isinstance(wanted, T.FloatType):
        ctx.warn("sql_value_changed", f"{place}, which keeps about 7 digits; make it DOUBLE to keep all")
        return converted
    for (value,) in (
        frame.where(~try_cast(converted, own).eqNullSafe(values))
        .select(F.left(values.cast("string"), F.lit(80)))
        .take(1)
    ):
        raise InvalidInput(f"{place} and cannot hold the value {value!r}; round or cast it first", column=name)
    return converted
