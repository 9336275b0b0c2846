"""Scales numeric columns by their range, by their quartiles, or by the logarithm."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.fitting import fit_or_apply
from ..preparing.preparation import chosen_columns, suffix_of, with_progress
from ..tabular.columns import is_numeric, refuse
from ..transforms import Standardize, Transform
from ..transforms.by_column import Spec, column_spec, finite_numbers
from ..transforms.log_scale import LogScale


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, Standardize, LogScale, fits_by_column=True)


def fit(ctx: Context, table: pa.Table) -> Transform:
    names, suffix, method = chosen_columns(ctx, table, is_numeric, "numeric"), suffix_of(ctx), ctx.params["method"]
    if suffix:
        refuse(table, [name + suffix for name in names], "scale")
    if method == "log":
        return LogScale({"columns": [column_spec(table, name) for name in names], "suffix": suffix})
    # Both subtract and divide as standardising does, so the native scorer and Spark can apply them.
    specs = [centre_and_spread(table, name, method) for name in with_progress(ctx, names)]
    return Standardize({"columns": specs, "suffix": suffix})


def centre_and_spread(table: pa.Table, name: str, method: str) -> Spec:
    from sklearn.preprocessing import RobustScaler

    values = finite_numbers(name, table.column(name))
    if method == "min_max":
        return column_spec(table, name, mean=float(values.min()), scale=float(values.max() - values.min()) or 1.0)
    scaler = RobustScaler().fit(values.reshape(-1, 1))
    return column_spec(table, name, mean=float(scaler.center_[0]), scale=float(scaler.scale_[0]))
