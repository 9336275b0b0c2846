"""Missing values: their statistics, and filling them in."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ...artifacts.tables import TableArtifact
from ...tabular.columns import is_numeric, is_text
from ...transforms.fill_missing import INDICATOR_SUFFIX, FillMissing, known_tokens, scalar
from ..arrow import to_arrow
from ..columns import column, literal, select, shape, trimmed, unused_name
from ..lazy import F, sql
from ..port_statistics import find_exact_counts

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

# The approximate quantiles are ten times more accurate than their distance from the middle, so they enclose it.
AROUND_MEDIAN, ACCURACY = [0.499, 0.501], 10_000
HELD_VALUES = 200_000  # One task may hold so many, which gives their medians in one pass.
BLOCK_BITS = 17


def measure(
    source: TableArtifact, frame: DataFrame, match: Sequence[str], tokens: Sequence[Any], strategies: dict[str, str]
) -> dict[str, pa.ChunkedArray]:
    """Exact statistics: one query for all columns, a second for the medians of a large table, and one for each mode
    that the sidecar does not give."""
    schema, place = shape(frame).schema, unused_name(frame.columns, "place")
    frame = _as_null(frame, list(strategies), match, tokens).withColumn(place, F.monotonically_increasing_id())
    is_small = source.rows * list(strategies.values()).count("median") <= HELD_VALUES
    found = _aggregated(
        frame,
        {
            name: _aggregate(column(name), schema.field(name).type, strategy, F.col(place), is_small=is_small)
            for name, strategy in strategies.items()
            if strategy not in ("constant", "drop", "mode")
        },
    )
    medians = {
        name: _median(column(name).cast("double"), *bounds[0].as_py())
        for name, bounds in found.items()
        if pa.types.is_nested(bounds.type) and bounds[0].is_valid
    }
    modes = {}
    for name in (name for name, strategy in strategies.items() if strategy == "mode"):
        kind = schema.field(name).type
        is_unchanged = not known_tokens(kind, tokens) and not (is_text(kind) and "empty" in match)
        if counts := find_exact_counts(source, name) if is_unchanged else None:
            most = max(counts.values())
            modes[name] = pa.chunked_array([[value for value, times in counts.items() if times == most]], kind)
        else:
            modes[name] = _mode(frame, name)
    return found | _aggregated(frame, medians) | modes


def apply(transform: FillMissing, frame: DataFrame) -> DataFrame:
    state, schema = transform.state, shape(frame).schema
    frame = _as_null(frame, transform.columns, state["match"], state["tokens"])
    if state["indicator"] and transform.columns:
        frame = frame.withColumns({n + INDICATOR_SUFFIX: column(n).isNull().cast("long") for n in transform.columns})
    if forward := [spec["name"] for spec in state["columns"] if spec["strategy"] == "ffill"]:
        frame = _filled_forward(frame, forward)
    filled, needed = {}, []
    for spec in state["columns"]:
        name = spec["name"]
        if spec["strategy"] == "drop":
            needed += [] if state.get("keeps_rows") else [column(name).isNotNull()]
        else:
            filled[name] = F.coalesce(column(name), literal(scalar(name, spec["value"], schema.field(name).type)))
    frame = frame.withColumns(filled) if filled else frame
    return frame.where(F.least(F.lit(True), *needed)) if needed else frame


def _as_null(frame: DataFrame, names: Sequence[str], match: Sequence[str], tokens: Sequence[Any]) -> DataFrame:
    schema, made = shape(frame).schema, {}
    for name in names:
        value, kind = column(name), schema.field(name).type
        if is_text(kind) and "empty" in match:
            made[name] = value = F.when(trimmed(value) != "", value)
        if known := known_tokens(kind, tokens):
            is_token = value.isin(known) if is_text(kind) else value.cast("double").isin(list(map(float, known)))
            made[name] = F.when(~is_token, value)
    return frame.withColumns(made) if made else frame


def _aggregated(frame: DataFrame, wanted: dict[str, Column]) -> dict[str, pa.ChunkedArray]:
    if not wanted:
        return {}
    row = to_arrow(frame.agg(*(value.alias(name) for name, value in wanted.items())))
    return dict(zip(wanted, row.columns))


def _aggregate(value: Column, kind: pa.DataType, strategy: str, place: Column, *, is_small: bool) -> Column:
    if strategy == "ffill":
        return F.min_by(value, F.when(value.isNotNull(), place))
    if strategy == "mean" and is_numeric(kind):
        return F.avg(value.cast("double"))
    if strategy == "median" and is_numeric(kind):
        number = value.cast("double")
        return F.median(number) if is_small else F.percentile_approx(number, AROUND_MEDIAN, ACCURACY)
    # The mean or median of text ends here too: `FillMissing.fit` refuses it by the type of the value.
    return F.max(value) if strategy == "max" else F.min(value)


def _median(value: Column, low: float, high: float) -> Column:
    """Spark keeps every distinct value in one task's memory. Clamping leaves few of them, and the same median."""
    return F.median(F.when(value < low, low).when(value > high, high).otherwise(value))


def _mode(frame: DataFrame, name: str) -> pa.ChunkedArray:
    counted = frame.select(column(name).alias("value")).dropna().groupBy("value").count()
    return to_arrow(counted.orderBy(F.desc("count"), "value").limit(1)).column("value")


def _filled_forward(frame: DataFrame, names: Sequence[str]) -> DataFrame:
    """Fills within blocks of rows, then from the blocks before, so that no task sees the whole table."""
    kept = frame.columns
    place, block = unused_name(kept, "place"), unused_name(kept, "block")
    carried = {name: unused_name(kept, f"carried{i}") for i, name in enumerate(names)}
    rows = frame.withColumn(place, F.monotonically_increasing_id()).withColumn(block, F.shiftright(place, BLOCK_BITS))
    ends = rows.groupBy(block).agg(
        *(F.max_by(column(name), F.when(column(name).isNotNull(), F.col(place))).alias(carried[name]) for name in names)
    )
    before = sql.Window.partitionBy(F.lit(0)).orderBy(block).rowsBetween(sql.Window.unboundedPreceding, -1)
    starts = ends.select(block, *(F.last(end, ignorenulls=True).over(before).alias(end) for end in carried.values()))
    within = sql.Window.partitionBy(block).orderBy(place)
    filled = {name: F.coalesce(F.last(column(name), ignorenulls=True).over(within), carried[name]) for name in names}
    return select(rows.join(F.broadcast(starts), block, "left").withColumns(filled).orderBy(place), kept)
