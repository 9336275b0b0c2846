"""The rows of an evaluation, keyed so that one query measures the whole table and each group of group_by."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from ...artifacts import reports
from ...context import Context
from ...errors import InvalidInput
from ...evaluation.group_metrics import MAX_GROUPS, group_label
from ...preparing.labelled_rows import settle_label
from ...tabular.columns import require
from ..arrow import to_arrow
from ..columns import column, shape
from ..lazy import F
from ..tables import read_unordered
from .checked_columns import index_in, weight_column

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

WHOLE = -1


def read_evaluated(ctx: Context) -> DataFrame:
    if "y_col" in ctx.params:  # An evaluation of clusters has no such parameter.
        settle_label(ctx)
    if ctx.table(0).rows == 0:
        raise InvalidInput("the table has no rows to evaluate")
    ctx.progress(0, 1, f"measuring {ctx.table(0).rows} rows")
    return read_unordered(ctx)


def keyed_rows(ctx: Context, frame: DataFrame, **columns: Column) -> tuple[DataFrame, list[str]]:
    """`key`, `weight` and `columns`, and the labels of the most frequent groups.

    Each row is there with the key WHOLE, and once more with the index of its group's label if it has one.
    """
    name, key, labels = ctx.params["group_by"], F.lit(WHOLE), []
    if name is not None:
        require(shape(frame), [name], "group_by column")
        text = F.coalesce(F.concat(F.lit("="), column(name).cast("string")), F.lit("missing"))
        counted = frame.groupBy(text.alias("text")).agg(F.count("*").alias("n"), F.first(column(name)).alias("value"))
        found = to_arrow(counted.orderBy(F.desc("n"), "value").limit(MAX_GROUPS)).to_pydict()
        labels = [group_label(value) for value in found["value"]]
        key = F.explode(F.array_distinct(F.array(key, index_in(found["text"], text))))
    columns |= {"key": key, "weight": weight_column(frame, ctx.params["weight_col"], source=ctx.table(0))}
    return frame.select(*(value.alias(alias) for alias, value in columns.items())), labels


def group_charts(
    ctx: Context, labels: list[str], measured: dict[int, dict[str, Any]], columns: Iterable[str]
) -> list[dict[str, Any]]:
    """The table of the groups, if there are any."""
    name, shown = ctx.params["group_by"], ["rows", *columns]
    rows = [[label, *map(measured[key].get, shown)] for key, label in enumerate(labels)]
    return [reports.table("groups", f"By {name}", [name, *shown], rows)] if rows else []


def write_report(ctx: Context, metrics: dict[str, Any], charts: list[dict[str, Any]], **facts: Any) -> None:
    for name, value in metrics.items():
        if isinstance(value, float):
            print(f"{name} = {value:.6f}")
    source = ctx.table(0)
    facts |= {"rows": source.rows, "evaluated": source.uri, "model": source.sidecar.get("model")}
    ctx.write_report(0, metrics, charts, **facts)
    ctx.progress(1, 1, "measured")
