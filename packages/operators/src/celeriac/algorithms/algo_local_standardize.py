"""Scales numeric columns to mean 0 and standard deviation 1."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.column_reader import ColumnReader
from ..preparing.fitting import fit_or_apply
from ..tabular.columns import numeric_names, require
from ..transforms import Standardize
from ..transforms.standardize import Measure


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, fits_by_column=True)


def fit(ctx: Context, table: pa.Table, measure: Measure | None = None) -> Standardize:
    params = ctx.params
    if isinstance(table, ColumnReader):
        measure = table.measure_moments
    excluded = params["exclude"] or []
    require(table, excluded, "excluded column")
    names = params["columns"] or numeric_names(table)
    return Standardize.fit(
        table,
        [name for name in names if name not in excluded],
        with_mean=params["with_mean"],
        with_std=params["with_std"],
        ddof=params["ddof"],
        suffix=params["suffix"] if params["keep_original"] else None,
        measure=measure,
    )
