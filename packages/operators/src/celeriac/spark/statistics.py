"""The statistics of every row of a table, in two Spark queries however many columns there are.

Both read the table as one row per cell and group by the column's position, so that the code which Spark generates for
the aggregates does not grow with the table's width.
"""

from __future__ import annotations

import sys
from collections import defaultdict
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..tabular import statistics
from ..tabular.columns import is_numeric, is_text, logical_type
from ..tabular.statistics import HISTOGRAM_BINS, TOP_UP_TO, TOP_VALUES
from .columns import quoted
from .lazy import F
from .port_statistics import describe_range

if TYPE_CHECKING:
    from pyspark.sql import DataFrame, Row

# Counting more distinct values than this would shuffle much of the table, so their number is estimated.
COUNTED_UP_TO = 100_000
_SUMMARY = (
    "count(*) AS present",
    "count_if(abs(number) = double('inf')) AS infinite",
    "min(finite) AS low",
    "max(finite) AS high",
    "avg(finite) AS mean",
    "stddev_samp(finite) AS std",
    "min(whole) AS earliest",
    "max(whole) AS latest",
    "max(length(text)) AS longest",
)


def describe(frame: DataFrame, schema: pa.Schema, rows: int) -> list[dict[str, Any]]:
    """The columns as `artifacts.statistics.describe` gives them."""
    cells = _cells(frame, schema)
    estimate = "count(*)" if rows <= COUNTED_UP_TO else "approx_count_distinct(xxhash64(number, whole, text))"
    summary = cells.groupBy("position").agg(*map(F.expr, [*_SUMMARY, f"{estimate} AS estimate"]))
    summaries = {row.position: row for row in summary.collect()}
    counts = defaultdict(list)
    for row in sorted(_counts(cells, [summaries.get(i) for i in range(len(schema))]), key=lambda row: row.rank):
        counts[row.position].append(row)
    columns = [_column(field, rows, summaries.get(i), counts[i]) for i, field in enumerate(schema)]
    return [column | _describe_decimals(frame, field, column) for field, column in zip(schema, columns)]


def _describe_decimals(frame: DataFrame, field: pa.Field, column: dict[str, Any]) -> dict[str, Any]:
    """The exact bounds of a decimal column, if floats may have rounded them."""
    if not pa.types.is_decimal(field.type) or column["min"] is None:
        return {}
    if max(-column["min"], column["max"]) * 10**field.type.scale < 10**sys.float_info.dig:
        return {}
    [(low, high)] = frame.selectExpr(f"min({quoted(field.name)})", f"max({quoted(field.name)})").collect()
    return describe_range(field.type, low, high)


def _cells(frame: DataFrame, schema: pa.Schema) -> DataFrame:
    """A row for each value that is not missing."""
    renamed = [f"{quoted(name)} AS c{i}" for i, name in enumerate(schema.names)]
    slots = ", ".join(f"{i}, {_slots(f'c{i}', field.type)}" for i, field in enumerate(schema))
    return (
        frame.selectExpr(*renamed, "monotonically_increasing_id() AS place")
        .selectExpr("place", f"stack({len(schema)}, {slots}) AS (position, number, whole, text)")
        .where("number IS NOT NULL OR whole IS NOT NULL OR text IS NOT NULL")
        .selectExpr("*", "if(abs(number) < double('inf'), number, NULL) AS finite")
    )


def _slots(name: str, kind: pa.DataType) -> str:
    """A value as a float to compute with, and as an integer or text where that tells it from others exactly."""
    number, whole, text = name if is_numeric(kind) else "NULL", "NULL", "NULL"
    if pa.types.is_integer(kind) or pa.types.is_boolean(kind):
        whole = name
    elif logical_type(kind) == "datetime":
        whole = f"unix_micros(timestamp({name}))"
    elif is_text(kind) or pa.types.is_decimal(kind):
        text = name
    elif not is_numeric(kind):
        whole = f"length({name})"
    return f"double({number}), bigint({whole}), string({text})"


def _counts(cells: DataFrame, summaries: list[Row | None]) -> list[Row]:
    """Per column the bars of its histogram (rows with a `bin`) and its most frequent values (rows without)."""

    def per_column(name: str) -> str:
        values = (row[name] if row and row[name] is not None else 0 for row in summaries)
        return f"array({', '.join(f'{float(value)!r}D' for value in values)})[position]"

    last = HISTOGRAM_BINS - 1
    # As in numpy, the bin that division gives is corrected against the edges. Halves do not overflow.
    guess = f"least(int(floor(try_divide(finite / 2 - low / 2, high / 2 - low / 2) * {HISTOGRAM_BINS})), {last})"
    step = f"((high / 2 - low / 2) / {HISTOGRAM_BINS} * 2)"
    below = f"guess > 0 AND finite < guess * {step} + low AND high - low < double('inf')"
    above = f"guess < {last} AND finite >= (guess + 1) * {step} + low"
    group = "PARTITION BY position, bin IS NULL"
    return (
        cells.selectExpr("*", *(f"{per_column(name)} AS {name}" for name in ("low", "high", "estimate")))
        .selectExpr("*", f"{guess} AS guess")
        .selectExpr(
            "position",
            "place",
            f"stack(2, high > low AND finite IS NOT NULL, guess - int({below}) + int({above}), NULL, NULL, NULL, "
            f"estimate <= {COUNTED_UP_TO}, NULL, number, whole, text) AS (wanted, bin, number, whole, text)",
        )
        .where("wanted")
        .groupBy("position", "bin", "number", "whole", "text")
        .agg(F.expr("count(*) AS times"), F.expr("min(place) AS place"))
        .selectExpr(
            "*",
            f"row_number() OVER ({group} ORDER BY times DESC, place) AS rank",
            f"count(*) OVER ({group}) AS different",
        )
        .where(f"bin IS NOT NULL OR rank <= {TOP_VALUES}")
        .collect()
    )


def _column(field: pa.Field, rows: int, summary: Row | None, counts: list[Row]) -> dict[str, Any]:
    kind = field.type
    if summary is None:
        return statistics.describe(pa.schema([field]).empty_table())[0] | {"nulls": rows}
    out: dict[str, Any] = {"name": field.name, "dtype": logical_type(kind), "nulls": rows - summary.present}
    if not is_numeric(kind) and out["dtype"] not in ("string", "datetime"):
        return out
    top = [row for row in counts if row.bin is None]
    if top:
        out["distinct"] = top[0].different
    else:
        out |= {"distinct": min(summary.estimate, summary.present), "distinct_is_estimate": True}
        out["approximate"] = ["distinct"]
    if out["dtype"] == "datetime":
        ends = pa.array([summary.earliest, summary.latest], pa.timestamp("us")).cast(kind)
        [earliest], [latest] = statistics.preview(pa.table({"ends": ends}))["rows"]
        return out | {"min": earliest, "max": latest}
    if top and (is_text(kind) or out["distinct"] <= TOP_UP_TO):
        out["top"] = [[statistics.cell(_value(row, kind)), row.times] for row in top]
    return out | ({"max_length": summary.longest} if is_text(kind) else _numeric(kind, summary, counts))


def _value(row: Row, kind: pa.DataType) -> Any:
    if is_text(kind):
        return row.text
    if pa.types.is_boolean(kind):
        return bool(row.whole)
    return row.whole if pa.types.is_integer(kind) else row.number


def _numeric(kind: pa.DataType, summary: Row, counts: list[Row]) -> dict[str, Any]:
    low, high = summary.low, summary.high
    out = {"min": low, "max": high, "mean": summary.mean, "std": summary.std}
    if summary.infinite:
        out["infinite"] = summary.infinite
    if pa.types.is_integer(kind):
        # `low` and `high` are floats, which round integers beyond 2**53.
        out |= {"min": statistics.cell(summary.earliest), "max": statistics.cell(summary.latest)}
    if bars := {row.bin: row.times for row in counts if row.bin is not None}:
        out["histogram"] = {"min": low, "max": high, "counts": [bars.get(i, 0) for i in range(HISTOGRAM_BINS)]}
    return out
