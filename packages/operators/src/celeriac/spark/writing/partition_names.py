"""Partition values as text. A second spelling of a value would be a second partition, and its old rows would stay."""

from __future__ import annotations

import re
from collections.abc import Collection
from decimal import Decimal, InvalidOperation
from typing import TYPE_CHECKING

from ...errors import InvalidInput
from ..columns import column
from ..lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

MIDNIGHT = " 00:00:00"
# Each costs a few requests to the target.
MOST_SAMPLED = 16


def name_partitions(frame: DataFrame, key: str, present: Collection[str], target: str) -> Column:
    """The column as text. Raises InvalidInput if the target spells one of its values differently in `present`."""
    kind, text = frame.schema[key].dataType, column(key).cast("string")
    # Dates in text files are read as timestamps.
    if isinstance(kind, T.TimestampNTZType) and not any(name.endswith(MIDNIGHT) for name in present):
        text = F.regexp_replace(text, f"{MIDNIGHT}$", "")
    is_time = isinstance(kind, (T.DateType, T.TimestampType, T.TimestampNTZType))
    if not present or not (is_time or isinstance(kind, T.NumericType)):
        return text
    parse = _parse_time if is_time else _parse_number
    own = {parse(name): name for (name,) in frame.select(text).distinct().collect() if name is not None}
    for name in sorted(present):
        if own.get(parse(name), name) != name:
            raise InvalidInput(
                f"{target} has the partition {key}={name}, which the input would write as {key}={own[parse(name)]}; "
                "convert the column to text in the existing form first",
                column=key,
            )
    return text


def hash_partitions(frame: DataFrame, keys: Collection[str]) -> list[str]:
    """The smallest hashes of the input's partitions, so that two large writes tend to sample the same ones."""
    spellings = {name.lower(): name for name in frame.columns}
    names = [key if key in frame.columns else spellings[key.lower()] for key in sorted(keys, key=str.lower)]
    hashes = frame.select(F.xxhash64(*(column(name).cast("string") for name in names)).alias("hash"))
    return [str(value) for (value,) in hashes.distinct().orderBy("hash").limit(MOST_SAMPLED).collect()]


def declare_partition(frame: DataFrame, key: str) -> str:
    """The column's type in a new table. Hive has no partitions of type timestamp_ntz."""
    kind = frame.schema[key].dataType
    if not isinstance(kind, T.TimestampNTZType):
        return str(kind.simpleString())
    return "date" if frame.where(~column(key).cast("string").endswith(MIDNIGHT)).isEmpty() else "timestamp"


def _parse_time(text: str) -> object:
    """The digits down to microseconds, so that 20250131 equals 2025-01-31T00:00."""
    return re.sub(r"\D", "", text).ljust(20, "0")


def _parse_number(text: str) -> object:
    try:
        number = Decimal(text)
    except InvalidOperation:
        return text
    return number if number.is_finite() else text
