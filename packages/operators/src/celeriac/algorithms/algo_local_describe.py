"""A report on the columns of a table and on their correlations."""

from __future__ import annotations

import itertools
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..context import Context
from ..runtime.compat import zip
from ..tabular import statistics
from ..tabular.columns import is_numeric, numbers, numeric_names, require

QUARTILES = {"25%": 0.25, "50%": 0.5, "75%": 0.75}
HEADINGS = ["name", "dtype", "count", "nulls", "distinct", "mean", "std", "min", *QUARTILES, "max"]
MOST_CHARTS = 50
MOST_CORRELATED = 100
STRONGEST_PAIRS = 20

Chart = dict[str, Any]


def run(ctx: Context) -> None:
    table = ctx.table(0).read()
    names, columns = ctx.params["columns"] or table.column_names, []
    require(table, names)
    for index, name in enumerate(names):
        ctx.progress(index, len(names) + 1, name)
        columns.append(statistics.describe(table.select([name]))[0] | quartiles(table.column(name)))
    ctx.progress(len(names), len(names) + 1, "correlations", at_once=True)
    write_description(ctx, table.num_rows, columns, correlations(table.select(names), ctx.params["correlation"]))


def write_description(ctx: Context, rows: int, columns: list[dict[str, Any]], more: list[Chart]) -> None:
    columns = [each | {"count": rows - each["nulls"]} for each in columns]
    summary = reports.table("summary", "Columns", HEADINGS, [[each.get(key) for key in HEADINGS] for each in columns])
    charts = [distribution(each) for each in columns if "histogram" in each or "top" in each]
    metrics = {"rows": rows, "columns": len(columns), "missing": sum(each["nulls"] for each in columns)}
    ctx.write_report(0, metrics, [summary, *more, *charts[:MOST_CHARTS]])


def quartiles(column: pa.ChunkedArray) -> dict[str, float]:
    values = numbers(column) if is_numeric(column.type) else np.empty(0)
    values = values[np.isfinite(values)]
    return dict(zip(QUARTILES, np.quantile(values, list(QUARTILES.values())), strict=True)) if len(values) else {}


def correlations(table: pa.Table, method: str) -> list[Chart]:
    """Each pair is measured over the rows that have both values."""
    import pandas as pd

    names = numeric_names(table)
    if method == "none" or len(names) < 2:
        return []
    if len(names) > MOST_CORRELATED:
        print(
            f"the first {MOST_CORRELATED} of {len(names)} numeric columns are correlated; use columns to choose others"
        )
        names = names[:MOST_CORRELATED]
    found = pd.DataFrame({name: numbers(table.column(name)) for name in names}, copy=False).corr(method).to_numpy()
    pairs = [[names[a], names[b], found[a, b]] for a, b in itertools.combinations(range(len(names)), 2)]
    strongest = sorted((pair for pair in pairs if np.isfinite(pair[2])), key=lambda pair: -abs(pair[2]))
    rows = [[name, *found[index]] for index, name in enumerate(names)]
    return [
        reports.table("strongest", "Strongest correlations", ["column", "with", method], strongest[:STRONGEST_PAIRS]),
        reports.table("correlations", f"Correlations ({method})", ["column", *names], rows),
    ]


def distribution(described: dict[str, Any]) -> dict[str, Any]:
    """The most frequent values of text and of numbers that have few; otherwise the histogram."""
    name, histogram, top = described["name"], described.get("histogram"), described.get("top", [])
    if histogram is None or len(top) == described["distinct"]:
        return reports.bar(f"column:{name}", name, "value", "rows", [(str(value), count) for value, count in top])
    starts = np.linspace(histogram["min"], histogram["max"], len(histogram["counts"]), endpoint=False)
    bars = [(f"{start:.6g}", count) for start, count in zip(starts, histogram["counts"], strict=True)]
    return reports.bar(f"column:{name}", name, "from", "rows", bars)
