"""Table artifacts as DataFrames. Spark reads and writes the rows; this process reads only a bounded sample."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import pyarrow as pa

from ..artifacts.tables import SIDECAR_FILE, TABLE_FILE, TableArtifact
from ..errors import InvalidInput, OperatorError
from ..storage import commit, storage, uris
from ..tabular import statistics
from . import parquet
from .columns import quoted
from .data_hash import DataHash
from .footers import Footers
from .lazy import T
from .port_statistics import describe_parts
from .session import session
from .views import read_artifact

if TYPE_CHECKING:
    from pyspark.sql import DataFrame
    from pyspark.sql.types import StructField

    from ..context import Context

_PART = re.compile(r"part-(\d+)-.*c(\d+)\.(\w+\.)?parquet")


class Written(NamedTuple):
    """A table that was written. `uri` is valid after the commit; `parts` can be read until then."""

    uri: str
    rows: int
    parts: list[str]


def read_table(ctx: Context, port: int = 0, *, row_number: str | None = None) -> DataFrame:
    """The table at a port. `row_number` names a further column that counts its rows from 0."""
    table = ctx.table(port)
    if row_number is not None:
        return parquet.read_parts(session(ctx), table.parts, row_number)
    return read_artifact(table, partial(parquet.read_parts, session(ctx)))


def read_unordered(ctx: Context, table: TableArtifact | None = None) -> DataFrame:
    """Input 0 or `table`, for results that do not depend on the order of rows. Many parts are cheaper to read so."""
    return read_artifact(table or ctx.table(0), partial(parquet.read_in_any_order, session(ctx)))


def read_wired(ctx: Context) -> dict[int, DataFrame]:
    """The tables at all ports that are wired, by port."""
    return {port: read_table(ctx, port) for port in ctx.wired_ports()}


def write_table(
    ctx: Context,
    port: int,
    frame: DataFrame,
    *,
    transforms_added: Iterable[str] = (),
    facts: dict[str, Any] | None = None,
) -> Written:
    """Computes the frame once and writes it as `Context.write_table` writes an Arrow table."""
    storable = _normalised(frame)
    parts: dict[str, int] = {}

    def write(place: str, merged: dict[str, Any]) -> dict[str, Any]:
        ctx.progress(0, 2, f"computing output {port}", at_once=True)
        hashed = DataHash(storable)
        # The scheduler cannot read every codec.
        hashed.observed.write.parquet(parquet.spark_path(place), compression="snappy")
        files = _tidied(place)
        parts.update({uris.join(place, name): rows for name, rows in files.items()})
        rows, head, footers = sum(files.values()), _head(list(parts)), Footers(list(parts))
        ctx.progress(1, 2, f"describing the {rows} rows of output {port}", at_once=True)

        def read_written() -> DataFrame:
            return parquet.read_in_any_order(session(ctx), list(parts))

        sidecar = {
            "format": 1,
            "type": "Table",
            "rows": rows,
            "columns": describe_parts(footers, lambda names: count_nulls(read_written(), names)),
            "data_hash": hashed.finish(footers.schema, rows, read_written),
            "preview": statistics.preview(head),
            "files": list(files),
            "bytes": sum(storage.list_files(place).values()),
            "created_at": commit.utc_now(),
            **merged,
        }
        storage.write_bytes(uris.join(place, SIDECAR_FILE), statistics.fit(sidecar))
        ctx.progress(2, 2, f"{rows} rows, {head.num_columns} columns")
        return sidecar

    uri = ctx.write_table_by(port, write, frame.columns, transforms_added=transforms_added, facts=facts)
    return Written(uri, sum(parts.values()), list(parts))


def count_nulls(frame: DataFrame, names: Sequence[str]) -> list[int]:
    return list(frame.selectExpr(*(f"count(1) - count({quoted(name)})" for name in names)).collect()[0])


def _normalised(frame: DataFrame) -> DataFrame:
    """The frame as every table is: plain columns of distinct names, and null as the only missing value."""
    if repeated := [name for name, count in Counter(frame.columns).items() if count > 1]:
        raise InvalidInput(f'the table has two columns named "{repeated[0]}"', column=repeated[0])
    return frame.selectExpr(*(f"{_plain(field)} AS {quoted(field.name)}" for field in frame.schema))


def _plain(field: StructField) -> str:
    name, kind = quoted(field.name), field.dataType
    if isinstance(kind, (T.FloatType, T.DoubleType)):
        return f"if(isnan({name}), NULL, {name})"
    if isinstance(kind, (T.NullType, T.StringType, T.CharType, T.VarcharType)):
        return f"CAST({name} AS STRING)"
    if isinstance(kind, (T.NumericType, T.BooleanType, T.BinaryType, T.DateType, T.TimestampType, T.TimestampNTZType)):
        return name
    raise InvalidInput(
        f'column "{field.name}" is {kind.simpleString()}; a table holds numbers, text, booleans and dates: '
        "convert it or leave it out",
        column=field.name,
    )


def _tidied(place: str) -> dict[str, int]:
    """Removes Hadoop's markers and the empty parts; returns the rows of each file that stays, in the table's order."""
    names = list(storage.list_files(place)) if storage.exists(place) else []
    numbered = sorted((int(found[1]), int(found[2]), name) for name in names if (found := _PART.fullmatch(name)))
    if not numbered:
        raise OperatorError(
            f"what Spark wrote to {place} cannot be found: the workers and every machine of the cluster must share "
            "the artifact store (CELERIAC_ARTIFACT_URL)"
        )
    counted = {name: parquet.row_count(uris.join(place, name)) for _, _, name in numbered}
    kept = {name: rows for name, rows in counted.items() if rows} or {next(iter(counted)): 0}
    for name in names:
        (storage.flush if name in kept else storage.remove)(uris.join(place, name))
    if len(kept) > 1 or uris.is_s3(place):  # On S3, renaming would copy the whole file.
        return kept
    [(name, rows)] = kept.items()
    storage.move(uris.join(place, name), uris.join(place, TABLE_FILE))
    return {TABLE_FILE: rows}


def _head(parts: Sequence[str]) -> pa.Table:
    batches: list[pa.RecordBatch] = []
    for part in parts:
        with parquet.opened(part) as file:
            schema = file.schema_arrow
            for batch in file.iter_batches(statistics.PREVIEW_ROWS, use_threads=False):
                batches.append(batch)
                if sum(map(len, batches)) >= statistics.PREVIEW_ROWS:
                    return pa.Table.from_batches(batches).slice(0, statistics.PREVIEW_ROWS)
    return pa.Table.from_batches(batches, schema)
