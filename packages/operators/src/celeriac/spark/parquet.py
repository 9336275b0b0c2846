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

from ..errors import ArtifactNotFound, InvalidInput
from ..storage import storage, uris
from .arrow import from_arrow
from .columns import quoted, spark_type, unused_name
from .lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame, SparkSession
    from pyspark.sql.types import StructField, StructType

FEW_PARTS = 8
# Planning a scan costs about as much as sorting this many bytes.
SMALL_PART_BYTES = 8 << 20
LISTING_TASKS = 16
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
    return _read_footer(uri).num_rows


def _read_footer(uri: str) -> pq.FileMetaData:
    with opened(uri) as file:
        return file.metadata


def read_parts(spark: SparkSession, parts: Sequence[str], row_number: str | None = None) -> DataFrame:
    """Files of one schema, with their rows in order. `row_number` names a further column that counts rows from 0.

    One scan of several files takes the largest first. So each file has a scan of its own, unless the files are so many
    and so small that sorting their rows costs less than planning those scans.
    """
    schema, stored = _schemas(parts[0])
    footers = [_read_footer(part) for part in parts] if row_number or len(parts) > FEW_PARTS else []
    starts = [0, *itertools.accumulate(footer.num_rows for footer in footers[:-1])]
    if len(parts) > FEW_PARTS and _suits_one_scan(parts, footers):
        return with_microseconds(_scan_and_sort(spark, parts, stored, starts, row_number), schema)
    frames = [spark.read.schema(stored).parquet(exact_path(part)) for part in parts]
    if row_number is not None:
        index = _file_fact(stored, "row_index")
        frames = [frame.withColumn(row_number, index + start) for frame, start in zip(frames, starts)]
    return with_microseconds(union(frames), schema)


def read_in_any_order(spark: SparkSession, parts: Sequence[str]) -> DataFrame:
    """As `read_parts`, but many files are read in one scan, which does not keep their order."""
    if len(parts) <= FEW_PARTS:
        return read_parts(spark, parts)
    schema, stored = _schemas(parts[0])
    return with_microseconds(_scan(spark, parts, stored), schema)


def _scan(spark: SparkSession, parts: Sequence[str], stored: StructType) -> DataFrame:
    # Spark would otherwise start a task for each file, only to look up its size.
    spark.conf.set("spark.sql.sources.parallelPartitionDiscovery.parallelism", str(LISTING_TASKS))
    return spark.read.schema(stored).parquet(*map(exact_path, parts))


def _suits_one_scan(parts: Sequence[str], footers: Sequence[pq.FileMetaData]) -> bool:
    """Rows are matched to their files by name, so the names must be distinct and need no escaping."""
    names = {part.rpartition("/")[2] for part in parts}
    size = sum(footer.row_group(i).total_byte_size for footer in footers for i in range(footer.num_row_groups))
    are_plain = all(re.fullmatch(r"[\w.-]+", name, re.ASCII) for name in names)
    return size <= SMALL_PART_BYTES * len(parts) and len(names) == len(parts) and are_plain


def _scan_and_sort(
    spark: SparkSession, parts: Sequence[str], stored: StructType, starts: Sequence[int], row_number: str | None
) -> DataFrame:
    taken = [*stored.names, row_number or ""]
    file, start, index, place = (unused_name(taken, name) for name in ("file", "start", "index", "place"))
    offsets = from_arrow(spark, pa.table({file: [part.rpartition("/")[2] for part in parts], start: starts}))
    facts = {file: _file_fact(stored, "file_name"), index: _file_fact(stored, "row_index")}
    rows = _scan(spark, parts, stored).withColumns(facts).join(F.broadcast(offsets), file, "left")
    numbered = rows.select(*map(quoted, stored.names), (F.col(start) + F.col(index)).alias(place))
    # The optimizer removes a sort below a join, unless a nondeterministic step comes between them.
    ordered = numbered.orderBy(place).where("spark_partition_id() >= 0")
    return ordered.drop(place) if row_number is None else ordered.withColumnRenamed(place, row_number)


def _file_fact(stored: StructType, name: str) -> Column:
    """A field of the hidden column `_metadata`, which Spark renames if the table has a column of that name."""
    hidden = "_metadata"
    while hidden in stored.names:
        hidden = "_" + hidden
    return F.col(f"{hidden}.{name}")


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
