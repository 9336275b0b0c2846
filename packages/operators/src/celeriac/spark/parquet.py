"""Parquet files as a DataFrame with the rows in the order of the files."""

from __future__ import annotations

import contextlib
import itertools
import re
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING
from urllib.parse import unquote

import pyarrow as pa
import pyarrow.parquet as pq

from ..artifacts import storage, uris
from ..errors import ArtifactNotFound, InvalidInput
from .columns import quoted, spark_type
from .lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, SparkSession
    from pyspark.sql.types import StructField, StructType

_WIDER = {
    pa.uint8(): pa.int16(),
    pa.uint16(): pa.int32(),
    pa.uint32(): pa.int64(),
    pa.uint64(): pa.decimal128(20, 0),
}


def spark_path(uri: str) -> str:
    """The URI as Hadoop writes it: without percent-encoding, and with its own scheme for S3."""
    if uris.is_s3(uri):
        return "s3a://" + unquote(uri.removeprefix("s3://"))
    return f"file://{uris.to_path(uri)}" if uris.is_local(uri) else uri


def exact_path(uri: str) -> str:
    """The path for Spark's readers, which would take some characters for a pattern."""
    return re.sub(r"[\\*?\[\]{}]", r"\\\g<0>", spark_path(uri))


@contextlib.contextmanager
def opened(uri: str) -> Iterator[pq.ParquetFile]:
    """A file for its footer and its first rows. Raises ArtifactNotFound and InvalidInput."""
    try:
        with storage.open_read(uri) as file:
            yield pq.ParquetFile(file, buffer_size=1 << 16, pre_buffer=False, coerce_int96_timestamp_unit="us")
    except FileNotFoundError as problem:
        raise ArtifactNotFound(f"{uri} does not exist", uri=uri) from problem
    except pa.ArrowInvalid as problem:
        raise InvalidInput(f"{uri} is not Parquet: {problem}") from problem


def row_count(uri: str) -> int:
    with opened(uri) as file:
        return file.metadata.num_rows


def read_parts(spark: SparkSession, parts: Sequence[str], row_number: str | None = None) -> DataFrame:
    """Files of one schema, read without a Spark job. `row_number` names a further column that counts rows from 0."""
    schema, stored = _schemas(parts[0])
    # Each file has a scan of its own, because one scan of several takes the largest first.
    frames = [spark.read.schema(stored).parquet(exact_path(part)) for part in parts]
    if row_number is not None:
        starts = itertools.accumulate(map(row_count, parts[:-1]), initial=0)
        frames = [
            frame.withColumn(row_number, F.col("_metadata.row_index") + start) for frame, start in zip(frames, starts)
        ]
    return with_microseconds(union(frames), schema)


def read_in_any_order(spark: SparkSession, parts: Sequence[str]) -> DataFrame:
    """As `read_parts`, with a plan that does not grow with the number of files."""
    schema, stored = _schemas(parts[0])
    return with_microseconds(spark.read.schema(stored).parquet(*map(exact_path, parts)), schema)


def union(frames: Sequence[DataFrame]) -> DataFrame:
    """The frames one after another, as a balanced tree, because Spark Connect limits the depth of a plan."""
    half = len(frames) // 2
    return union(frames[:half]).union(union(frames[half:])) if half else frames[0]


def with_microseconds(frame: DataFrame, schema: pa.Schema) -> DataFrame:
    """Turns the nanoseconds of a file, which Spark reads as integers, into its timestamps."""
    moments = {
        field.name: F.timestamp_micros(F.expr(f"{quoted(field.name)} div 1000")).cast(
            "timestamp" if field.type.tz else "timestamp_ntz"
        )
        for field in schema
        if _is_nanoseconds(field.type)
    }
    return frame.withColumns(moments) if moments else frame


def _schemas(uri: str) -> tuple[pa.Schema, StructType]:
    with opened(uri) as file:
        return file.schema_arrow, T.StructType([_stored(field) for field in file.schema_arrow])


def _is_nanoseconds(kind: pa.DataType) -> bool:
    return pa.types.is_timestamp(kind) and kind.unit == "ns"


def _stored(field: pa.Field) -> StructField:
    kind = field.type.value_type if pa.types.is_dictionary(field.type) else field.type
    # Spark would take a duration for microseconds, whatever its unit.
    if not pa.types.is_duration(kind) and not pa.types.is_time(kind):
        with contextlib.suppress(TypeError):
            readable = pa.int64() if _is_nanoseconds(kind) else _WIDER.get(kind, kind)
            return T.StructField(field.name, spark_type(readable))
    raise InvalidInput(
        f'column "{field.name}" is {kind}, which Spark cannot read; leave it out first (algo_local_select_columns)',
        column=field.name,
    )
