"""Converts values to the types of the target's columns. Databases round and truncate silently; this refuses instead."""

from __future__ import annotations

from collections.abc import Callable
from decimal import Decimal

import pyarrow as pa
import pyarrow.compute as pc

from ...errors import InvalidInput
from ...runtime.compat import zip
from ...tabular.columns import is_numeric
from .result_columns import INSTANT, NAIVE, SHOWN_VALUE_LIMIT, find_misfit, parse_text
from .target import Target, TargetColumn

SECOND_DIGITS = 6


def fit_column(
    values: pa.Array,
    column: TargetColumn,
    table: Target,
    first_row: int,
    check: Callable[[pa.Array, TargetColumn], None],
) -> pa.Array:
    """`check` raises ValueError for converted values that the database cannot store. `first_row` counts from 1."""

    def convert(some: pa.Array) -> pa.Array:
        if column.is_required and some.null_count:
            raise ValueError("the column is NOT NULL")
        converted = _convert(some, column)
        check(converted, column)
        return converted

    place = f'{table}, column "{column.name}" ({column.declared})'
    try:
        return convert(values)
    except pa.ArrowNotImplementedError:
        raise InvalidInput(
            f"{place} cannot take {values.type} values; convert them first", column=column.name
        ) from None
    except ValueError:
        index = find_misfit(values, convert)
    reason = "round, cast or shorten it first, or change the column's type"
    try:
        convert(values.slice(index, 1))
    except pa.ArrowInvalid:
        pass
    except ValueError as problem:
        reason = str(problem)
    value = values[index].as_py() if pa.types.is_binary(values.type) else values[index].cast(pa.string()).as_py()
    shown = "null" if value is None else repr(value)[:SHOWN_VALUE_LIMIT]
    row = first_row + index
    raise InvalidInput(f"{place} cannot hold {shown} of row {row}: {reason}", column=column.name, row=row)


def plain_type(kind: pa.DataType) -> pa.DataType:
    """The type without Arrow's variants of storage."""
    if pa.types.is_dictionary(kind):
        return plain_type(kind.value_type)
    if pa.types.is_large_string(kind) or pa.types.is_null(kind):
        return pa.string()
    if pa.types.is_large_binary(kind) or pa.types.is_fixed_size_binary(kind):
        return pa.binary()
    return kind


def _convert(values: pa.Array, column: TargetColumn) -> pa.Array:
    if values.null_count == len(values):
        return pa.nulls(len(values), column.type or pa.string())
    values = pc.cast(values, plain_type(values.type))
    kind = column.type
    if pa.types.is_nested(values.type):
        raise pa.ArrowNotImplementedError
    if kind is None:
        return values
    if pa.types.is_temporal(kind):
        return _convert_time(values, kind, SECOND_DIGITS if column.limit is None else column.limit, column.zone)
    if is_numeric(kind):
        return _convert_number(values, kind)
    values = pc.cast(values, kind)
    if column.limit is not None and pc.max(pc.utf8_length(values)).as_py() > column.limit:
        raise ValueError(f"it has more than {column.limit} characters")
    return values


def _convert_number(values: pa.Array, kind: pa.DataType) -> pa.Array:
    given = values.type
    if given == kind:
        return values
    if pa.types.is_temporal(given) or pa.types.is_binary(given):
        raise pa.ArrowNotImplementedError
    if pa.types.is_boolean(given):
        return _convert_number(pc.cast(values, pa.int8()), kind)
    if pa.types.is_boolean(kind) and not pa.types.is_string(given):
        return _convert_reversibly(pc.cast(values, pa.int64()), kind)
    if pa.types.is_decimal(kind):
        # The shortest text of a float is the number that people see: 0.1 fits, although its binary value is longer.
        return pc.cast(pc.cast(values, pa.string()), kind)
    if pa.types.is_floating(kind) and pa.types.is_decimal(given):
        texts = pc.cast(values, pa.string())
        floats = pc.cast(texts, kind)
        pairs = zip(texts.to_pylist(), pc.cast(floats, pa.string()).to_pylist(), strict=True)
        if any(before != after and Decimal(before) != Decimal(after) for before, after in pairs):
            raise pa.ArrowInvalid
        return floats
    converted = pc.cast(values, kind)
    if kind == pa.float32() and given == pa.float64() and not pc.is_inf(converted).equals(pc.is_inf(values)):
        raise pa.ArrowInvalid
    return converted


def _convert_time(values: pa.Array, kind: pa.DataType, digits: int, zone: str | None) -> pa.Array:
    """A time without a zone counts as UTC, and a column without a zone gets UTC, unless it has a `zone`."""
    if pa.types.is_string(values.type):
        values = _parse_times(values, kind, zone)
    given = values.type
    if pa.types.is_time(given) and pa.types.is_duration(kind):
        values = pc.cast(pc.cast(values, pa.time64("us")), pa.int64())
    elif not pa.types.is_temporal(given):
        raise pa.ArrowNotImplementedError
    if pa.types.is_date(kind):
        # The day of a zoned time is that of its own zone.
        is_zoned = pa.types.is_timestamp(given) and given.tz is not None
        return _convert_reversibly(pc.local_timestamp(values) if is_zoned else values, kind)
    if pa.types.is_time(kind) and not pa.types.is_time(given):
        raise pa.ArrowNotImplementedError
    if pa.types.is_timestamp(given) and given.tz is not None and zone is not None:
        values = _to_local(values, zone)
    converted = pc.cast(values, kind)
    if digits < SECOND_DIGITS:
        micros, step = pc.cast(converted, pa.int64()), 10 ** (SECOND_DIGITS - digits)
        if not pc.multiply(pc.divide(micros, step), step).equals(micros):
            raise ValueError(f"the column keeps {digits} digits of a second; truncate the time first")
    return converted


def _parse_times(texts: pa.Array, kind: pa.DataType, zone: str | None) -> pa.Array:
    if pa.types.is_time(kind) or pa.types.is_duration(kind):
        return parse_text(texts, pa.time64("us"))
    has_zone = pc.match_substring_regex(texts, r":\d\d(\.\d+)?(Z|[+-][\d:]+)$")
    missing = pa.scalar(None, pa.string())
    zoned = _to_local(pc.cast(pc.if_else(has_zone, texts, missing), INSTANT), zone)
    return pc.coalesce(zoned, pc.cast(pc.if_else(has_zone, missing, texts), NAIVE))


def _to_local(instants: pa.Array, zone: str | None) -> pa.Array:
    return pc.local_timestamp(pc.cast(instants, pa.timestamp("us", zone))) if zone else pc.cast(instants, NAIVE)


def is_repeated_time(times: pa.Array, zone: str) -> bool:
    """Whether one of these local times falls in the hour that the zone repeats when its clocks go back."""
    try:
        pc.assume_timezone(pc.cast(times, NAIVE), zone, nonexistent="latest")
    except pa.ArrowInvalid:
        return True
    return False


def _convert_reversibly(values: pa.Array, kind: pa.DataType) -> pa.Array:
    """For the casts in which Arrow loses information without an error."""
    converted = pc.cast(values, kind)
    if not pc.cast(converted, values.type).equals(values):
        raise pa.ArrowInvalid
    return converted
