"""Columns as numbers, weights and labels, checked on the cluster as the local operators check them in memory."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ...artifacts.tables import TableArtifact
from ...errors import InvalidInput
from ...learning.training import MAX_CLASSES, row_weights
from ...tabular.columns import labels, matrix, require
from ..arrow import to_arrow
from ..columns import column, find_index, quoted, shape
from ..footers import Footers
from ..lazy import F
from ..port_statistics import find_exact_counts

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame


def number(name: str) -> Column:
    return column(name).cast("double")


def number_ranges(
    frame: DataFrame,
    names: Sequence[str],
    what: str = "feature",
    limit: float = math.inf,
    *,
    source: TableArtifact | None = None,
) -> list[tuple[float, float]]:
    """The least and greatest value of each column. Raises InvalidInput unless all are finite and within ±limit.

    `source` is the table, if the frame has these columns of it unchanged. Its footers then usually save the pass.
    """
    matrix(shape(frame), names, what)
    if source is not None and (stored := _find_stored_ranges(source, names, limit)) is not None:
        return stored
    values = [f"double({quoted(name)})" for name in names]
    sums = [f"struct(min({x}), max({x}), count(*) - count_if(abs({x}) < double('inf')))" for x in values]
    [found] = frame.selectExpr(*sums).collect()
    for name, (low, high, bad) in zip(names, found):
        if bad:
            raise InvalidInput(
                f'{what} "{name}" has {bad} missing or infinite values; fill them first (algo_dc_fill_missing)',
                column=name,
            )
        if low is not None and max(-low, high) > limit:
            raise InvalidInput(f'{what} "{name}" has values beyond ±{limit:.2g}; standardise it first', column=name)
    return [(low, high) for low, high, _ in found]


def _find_stored_ranges(source: TableArtifact, names: Sequence[str], limit: float) -> list[tuple[float, float]] | None:
    """None unless the footers show that every value is present and allowed. A table holds no NaN."""
    if source.is_view:
        return None
    footers, ranges = Footers(source.parts), []
    for name in names:
        if footers.count_nulls(name) != 0 or (ends := footers.find_range(name)) is None:
            return None
        low, high = map(float, ends)
        if not (math.isfinite(low) and math.isfinite(high) and max(-low, high) <= limit):
            return None
        ranges.append((low, high))
    return ranges


def require_scores(frame: DataFrame, names: Sequence[str], *, source: TableArtifact | None = None) -> None:
    for name, (low, high) in zip(names, number_ranges(frame, names, "score column", source=source)):
        if low < 0 or high > 1:
            raise InvalidInput(f'score column "{name}" must be in [0, 1]; it spans {low:g} to {high:g}', column=name)


def weight_column(frame: DataFrame, name: str | None, *, source: TableArtifact | None = None) -> Column:
    """What each row weighs. Raises InvalidInput."""
    if name is None:
        return F.lit(1.0)
    [ends] = number_ranges(frame, [name], "weight column", source=source)
    row_weights(pa.table({name: list(ends)}), name)
    return number(name)


def label_counts(
    frame: DataFrame,
    name: str,
    what: str = "label column",
    weight: Column | None = None,
    *,
    source: TableArtifact | None = None,
) -> pa.Table:
    """`label`, `rows` and `weight` of each value, ascending; one more than MAX_CLASSES at most. Raises InvalidInput."""
    empty = shape(frame)
    require(empty, [name], what)
    known = find_exact_counts(source, name) if source is not None and weight is None else None
    if source is not None and known and sum(known.values()) == source.rows:
        values, rows = zip(*sorted(known.items()))
        label = pa.array(values, empty.field(name).type)
        return pa.table({"label": label, "rows": pa.array(rows), "weight": pa.array(rows, pa.float64())})
    sums = F.count("*").alias("rows"), F.sum(F.lit(1.0) if weight is None else weight).alias("weight")
    found = to_arrow(frame.groupBy(column(name).alias("label")).agg(*sums).orderBy("label").limit(MAX_CLASSES + 1))
    if found["label"].null_count:
        raise InvalidInput(
            f'{what} "{name}" has {found["rows"][0]} missing values; leave those rows out, or fill them first '
            "(algo_dc_fill_missing)",
            column=name,
        )
    return found


def require_few(counts: pa.Table, name: str, what: str = "label column") -> None:
    if counts.num_rows > MAX_CLASSES:
        raise InvalidInput(f'{what} "{name}" has more than {MAX_CLASSES} values: not a class label', column=name)


def distinct_labels(
    frame: DataFrame, name: str, what: str = "label column", *, source: TableArtifact | None = None
) -> list[Any]:
    """The labels of a column, ascending. Raises InvalidInput."""
    counts = label_counts(frame, name, what, source=source)
    require_few(counts, name, what)
    return labels(pa.table({name: counts["label"]}), name, what).tolist()


def index_in(values: Sequence[Any], value: Column) -> Column:
    """The place of each row's value among `values`, from 0; -1 for another value."""
    return find_index(F.lit(list(values)), value)


def sample(frame: DataFrame, most: int, seed: int = 0) -> pa.Table:
    """Up to `most` rows drawn from the whole frame."""
    return to_arrow(frame.orderBy(F.rand(seed)).limit(most))
