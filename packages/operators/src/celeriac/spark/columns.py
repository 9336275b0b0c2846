"""Columns of DataFrames. A user's name for a column is never parsed: it may hold dots, backticks and quotes."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, cast

import pyarrow as pa

from .lazy import F, LazyModule, sql

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame
    from pyspark.sql.types import DataType

_arrow = LazyModule("pyspark.sql.pandas.types")


def quoted(name: str) -> str:
    """The name as an identifier of Spark SQL."""
    return "`" + name.replace("`", "``") + "`"


def column(name: str) -> Column:
    return F.col(quoted(name))


def select(frame: DataFrame, names: Iterable[str]) -> DataFrame:
    return frame.select(*map(quoted, names))


def shape(frame: DataFrame) -> pa.Table:
    """An Arrow table with the frame's columns and no rows, on which the checks of the local operators work."""
    return pa.schema([(field.name, _arrow_type(field.dataType)) for field in frame.schema]).empty_table()


def _arrow_type(kind: DataType) -> pa.DataType:
    # Versions of PySpark differ in how they are told the zone.
    return pa.timestamp("us", "UTC") if kind.typeName() == "timestamp" else _arrow.to_arrow_type(kind)


def spark_type(kind: pa.DataType) -> DataType:
    """Spark's type for one of Arrow's. Raises TypeError where there is none."""
    return _arrow.from_arrow_type(kind, prefer_timestamp_ntz=True)


def literal(value: pa.Scalar) -> Column:
    """The value in its own type. It travels as text, since PySpark would read a date in this machine's time zone."""
    return F.lit(str(value.as_py())).cast(spark_type(value.type))


def try_cast(value: Column, kind: DataType) -> Column:
    """The value in another type, and null where it does not fit."""
    if hasattr(type(value), "try_cast"):
        return value.try_cast(kind)
    # Spark 3.5 has this cast in SQL and in Scala only.
    java: Any = LazyModule("pyspark").SparkContext.getOrCreate()._jvm
    spark_sql, expression = java.org.apache.spark.sql, cast("Any", value)._jc.expr()
    target, catalyst = spark_sql.types.DataType.fromJson(kind.json()), spark_sql.catalyst.expressions
    made = catalyst.Cast(expression, target, java.scala.Option.empty(), catalyst.EvalMode.TRY())
    return sql.Column(spark_sql.Column(made))


def find_index(array: Column, value: Column) -> Column:
    """The place of the value in the array, from 0; -1 if it is not there."""
    # In PySpark 3.5, `F.array_position` takes only a constant.
    return (F.call_function("array_position", array, value) - 1).cast("int")


def trimmed(text: Column) -> Column:
    """Without surrounding white space of any kind; Spark's `trim` knows only the blank."""
    # The pattern is slow, and most text begins and ends with a visible ASCII character.
    is_bare = F.ascii(text).between(33, 126) & F.ascii(F.substring(text, -1, 1)).between(33, 126)
    return F.when(is_bare, text).otherwise(F.regexp_replace(text, r"(?U)^\s+|(?<!\s)\s++\z", ""))


def unused_name(taken: Iterable[str], wanted: str) -> str:
    """A name for a working column."""
    names = set(taken)
    while wanted in names:
        wanted += "_"
    return wanted
