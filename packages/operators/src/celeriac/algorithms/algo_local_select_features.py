"""Scores numeric columns one by one, and drops the weak and the redundant ones."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..context import Context
from ..errors import InvalidInput
from ..learning.training import class_values, guessed_task, target_values
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns, label_column, with_progress
from ..tabular.columns import is_numeric, numbers
from ..transforms.by_column import finite_numbers
from ..transforms.select_features import SelectFeatures


def run(ctx: Context) -> None:
    transform = fit_or_apply(ctx, fit, SelectFeatures)
    rows = [[spec["name"], spec["score"], spec["dropped"] or "kept"] for spec in transform.state["columns"]]
    chart = reports.table("scores", "Features", ["column", transform.state["method"], "outcome"], rows)
    ctx.write_report(2, {"kept": len(transform.columns), "dropped": len(rows) - len(transform.columns)}, [chart])


def fit(ctx: Context, table: pa.Table) -> SelectFeatures:
    names = chosen_columns(ctx, table, is_numeric, "numeric")
    y = None if ctx.params["method"] == "variance" else target_of(ctx, table)
    scores = {name: score_of(ctx, name, table.column(name), y) for name in with_progress(ctx, names)}
    kept, specs = [], []
    for name in sorted(names, key=lambda name: -(scores[name] or 0.0)):
        reason = why_dropped(ctx, table, name, scores[name], kept)
        specs.append({"name": name, "score": scores[name], "dropped": reason})
        if reason is None:
            kept.append(name)
    if not kept:
        best = specs[0]
        raise InvalidInput(f'no feature is left: the best, "{best["name"]}", is {best["dropped"]}')
    return SelectFeatures({"columns": specs, "method": ctx.params["method"]})


def target_of(ctx: Context, table: pa.Table) -> np.ndarray:
    """Floats for a regression, and the indexes of the classes otherwise."""
    label, task = label_column(ctx, table), ctx.params["task"]
    if (guessed_task(table, label) if task == "auto" else task) == "regression":
        return target_values(table, label)
    return np.unique(class_values(table, label), return_inverse=True)[1]


def score_of(ctx: Context, name: str, column: pa.ChunkedArray, y: np.ndarray | None) -> float | None:
    """The score over the rows that have a value. A constant column has none."""
    from sklearn.feature_selection import f_classif, f_regression, mutual_info_classif, mutual_info_regression

    if column.null_count == len(column):
        return None
    x = finite_numbers(name, column).reshape(-1, 1)
    if x.min() == x.max():
        return None
    if y is None:
        return float(x.var())
    y, is_regression = y[column.is_valid().to_numpy()], y.dtype.kind == "f"
    if ctx.params["method"] == "f_test":
        # F is made of differences of sums, so centring keeps digits, and a perfect feature can round to minus infinity.
        with np.errstate(divide="ignore", invalid="ignore"):
            return abs(float(np.nan_to_num((f_regression if is_regression else f_classif)(x - x.mean(), y)[0][0])))
    measure = mutual_info_regression if is_regression else mutual_info_classif
    try:
        return float(measure(x, y, random_state=ctx.params["seed"])[0])
    except ValueError as problem:
        raise InvalidInput(
            f'column "{name}" has too few values for mutual_info; leave it out', column=name
        ) from problem


def why_dropped(ctx: Context, table: pa.Table, name: str, score: float | None, kept: list[str]) -> str | None:
    import pandas as pd

    k, threshold, most = ctx.params["k"], ctx.params["threshold"], ctx.params["max_correlation"]
    if score is None:
        return "constant"
    if threshold is not None and score < threshold:
        return f"below the threshold with {score:.4g}"
    if len(kept) == k:
        return f"not among the best {k}"
    if most is not None:
        own = pd.Series(numbers(table.column(name)), copy=False)
        for other in kept:
            if abs(own.corr(pd.Series(numbers(table.column(other)), copy=False))) > most:
                return f"correlated with {other}"
    return None
