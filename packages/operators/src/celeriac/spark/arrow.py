"""Small tables between Arrow and Spark. PySpark converts them itself only from version 4."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pyarrow as pa

from .columns import shape, spark_type
from .lazy import T, sql

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, SparkSession


def to_arrow(frame: DataFrame) -> pa.Table:
    """Collects all rows of the frame."""
    if hasattr(type(frame), "toArrow"):
        return frame.toArrow()
    batches = frame._collect_as_arrow()
    return pa.Table.from_batches(batches) if batches else shape(frame)


def from_arrow(spark: SparkSession, table: pa.Table) -> DataFrame:
    schema = T.StructType([T.StructField(field.name, spark_type(field.type)) for field in table.schema])
    if hasattr(sql.DataFrame, "toArrow"):
        return spark.createDataFrame(table, schema)
    return spark.createDataFrame(list(zip(*(column.to_pylist() for column in table.columns))), schema)
