"""PostgreSQL's types, and the CSV in which COPY moves their values."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.csv as pacsv
from psycopg import postgres

from .result_columns import DECIMAL256_DIGITS, INSTANT, NAIVE, ResultColumn, decimal_column, decimal_type
from .target import TargetColumn

BYTEA, NUMERIC, MONEY, CHAR, VARCHAR = 17, 1700, 790, 1042, 1043
# By type id. All other types are text.
ARROW_TYPES = {
    16: pa.bool_(),
    BYTEA: pa.binary(),
    20: pa.int64(),
    21: pa.int16(),
    23: pa.int32(),
    26: pa.uint32(),
    700: pa.float32(),
    701: pa.float64(),
    1082: pa.date32(),
    1083: pa.time64("us"),
    1114: NAIVE,
    1184: INSTANT,
}
PARSERS = {114: "json", 3802: "json", 1186: "interval", 2950: "uuid"}
SQL_TYPES = {
    pa.bool_(): "boolean",
    pa.binary(): "bytea",
    pa.uint64(): "numeric(20, 0)",
    pa.float32(): "real",
    pa.float64(): "double precision",
}
MODIFIER_HEADER = 4
# Arrow would drop a byte order mark from the start of the first cell, so each block starts with a line to skip.
FIRST_LINE = b"\n"


class ByteaColumn(ResultColumn):
    def convert(self, cells: pa.Array) -> pa.Array:
        return pa.array([None if cell is None else bytes.fromhex(cell[2:]) for cell in cells.to_pylist()], pa.binary())


def result_column(name: str, type_id: int, modifier: int) -> ResultColumn:
    if type_id == NUMERIC:
        return decimal_column(name, *_size_of_numeric(modifier))
    kind = ARROW_TYPES.get(type_id, pa.string())
    if pa.types.is_integer(kind):
        return ResultColumn(name, pa.int64())
    return (ByteaColumn if type_id == BYTEA else ResultColumn)(name, kind, _find_parser(type_id))


def _find_parser(type_id: int) -> str | None:
    """psycopg also makes objects of arrays."""
    info = postgres.types.get(type_id)
    return str(type_id) if info is not None and info.array_oid == type_id else PARSERS.get(type_id)


def target_column(name: str, declared: str, type_id: int, modifier: int, is_required: bool) -> TargetColumn:
    kind, limit = ARROW_TYPES.get(type_id, pa.string()), None
    if type_id == NUMERIC:
        precision, scale = _size_of_numeric(modifier)
        kind = decimal_type(min(precision, DECIMAL256_DIGITS), scale) if precision else None
    elif type_id == MONEY:
        kind = None
    elif modifier >= 0 and type_id in (CHAR, VARCHAR):
        limit = modifier - MODIFIER_HEADER
    elif modifier >= 0 and pa.types.is_temporal(kind):
        limit = modifier
    return TargetColumn(name, declared, kind, is_required, limit)


def _size_of_numeric(modifier: int) -> tuple[int, int]:
    """Precision and scale, or zeros if there are none. The scale is a signed number of 11 bits."""
    bits = modifier - MODIFIER_HEADER
    return (0, 0) if bits < 0 else (bits >> 16, ((bits & 0x7FF) ^ 0x400) - 0x400)


def column_type(kind: pa.DataType) -> str:
    if pa.types.is_nested(kind):
        return "jsonb"
    if pa.types.is_decimal(kind):
        return f"numeric({kind.precision}, {kind.scale})"
    if pa.types.is_timestamp(kind):
        return "timestamptz" if kind.tz else "timestamp"
    if pa.types.is_temporal(kind):
        return "date" if pa.types.is_date(kind) else "time" if pa.types.is_time(kind) else "interval"
    return SQL_TYPES.get(kind, "bigint" if pa.types.is_integer(kind) else "text")


def parse_block(block: bytearray, columns: list[ResultColumn]) -> list[pa.Array]:
    """Parses whole rows after FIRST_LINE. Columns that may hold special values stay text for now."""
    types = {str(index): column.type if _is_plain(column.type) else pa.string() for index, column in enumerate(columns)}
    table = pacsv.read_csv(
        pa.BufferReader(pa.py_buffer(block)),
        pacsv.ReadOptions(use_threads=False, block_size=len(block) + 1, skip_rows=1, column_names=list(types)),
        pacsv.ParseOptions(newlines_in_values=True, ignore_empty_lines=False),
        pacsv.ConvertOptions(
            column_types=types,
            null_values=[""],
            true_values=["t"],
            false_values=["f"],
            strings_can_be_null=True,
            quoted_strings_can_be_null=False,
        ),
    )
    return [column.chunk(0) if column.num_chunks == 1 else column.combine_chunks() for column in table.columns]


def _is_plain(kind: pa.DataType | None) -> bool:
    return kind is not None and (pa.types.is_integer(kind) or pa.types.is_floating(kind) or pa.types.is_boolean(kind))


def format_block(batch: pa.RecordBatch) -> memoryview:
    """Arrow quotes every text and leaves null empty, which is how COPY tells the two apart."""
    sink = pa.BufferOutputStream()
    ready = pa.record_batch([_for_copy(values) for values in batch.columns], names=batch.schema.names)
    pacsv.write_csv(ready, sink, pacsv.WriteOptions(include_header=False, batch_size=max(batch.num_rows, 1)))
    return memoryview(sink.getvalue()).cast("B")


def _for_copy(values: pa.Array) -> pa.Array:
    if pa.types.is_binary(values.type):
        return pa.array([None if cell is None else "\\x" + cell.hex() for cell in values.to_pylist()], pa.string())
    if values.type == INSTANT:
        # Several times faster than Arrow's formatting of zoned times.
        return pc.binary_join_element_wise(pc.cast(pc.cast(values, NAIVE), pa.string()), "Z", "")
    return values
