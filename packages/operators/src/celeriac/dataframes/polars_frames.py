"""Converts between plain tables and Polars. The notes keep its dtypes, and the NaNs that a plain table makes null."""

from __future__ import annotations

import io
import sys
from typing import Any

import numpy as np
import pyarrow as pa

from ..errors import InvalidInput
from ..storage.folders import Unstorable
from .frame_codec import decode, encode
from .frame_notes import Notes
from .frame_packing import Packed


def is_polars(value: object) -> bool:
    pl = sys.modules.get("polars")
    return pl is not None and isinstance(value, (pl.DataFrame, pl.LazyFrame, pl.Series))


def pack_polars(value: Any, port: str) -> Packed:
    """Collects a lazy frame. Raises Unstorable."""
    import polars as pl

    notes: Notes = {"container": "polars", "columns": {}, "nans": {}}
    if isinstance(value, pl.LazyFrame):
        try:
            value, notes["container"] = value.collect(), "polars_lazy"
        except pl.exceptions.PolarsError as problem:
            raise Unstorable(f"its query failed with {type(problem).__name__}: {problem}") from None
    elif isinstance(value, pl.Series):
        notes["columns"] = {} if value.name else {port: {"default_name": port}}
        value, notes["container"] = value.to_frame(value.name or port), "polars_series"
    columns = {}
    for series in value.get_columns():
        name, plain = series.name, _choose_plain_type(series.dtype, series.name)
        if plain != series.dtype:
            # Arrow's IPC is the one format for a dtype that all versions of Polars read.
            note = notes["columns"].setdefault(name, {})
            note["polars"] = encode(series.clear().to_frame().write_ipc(None).getvalue())
            if series.dtype == pl.Enum:
                note["holds"] = "ordered categories"
        if plain.is_float() and (is_nan := series.is_nan().fill_null(False)).any():
            notes["nans"][name] = encode(np.packbits(is_nan.to_numpy()))
        cells = series.cast(plain).to_arrow()
        columns[name] = cells.cast(pa.string()) if plain == pl.String and cells.nbytes < 2**31 else cells
    return Packed(pa.table(columns), notes)


def build_polars(table: pa.Table, notes: Notes) -> Any:
    try:
        import polars as pl
    except ImportError:
        raise InvalidInput("Polars is not installed; add polars to the operator's requirements") from None

    columns = []
    for name in table.column_names:
        series = pl.Series(name, table[name])
        if stored := notes["columns"].get(name, {}).get("polars"):
            dtype = pl.read_ipc(io.BytesIO(decode(stored))).dtypes[0]
            series = pl.Series(name, [None] * len(series)) if dtype == pl.Null else series.cast(dtype)
        if bits := notes.get("nans", {}).get(name):
            series = series.scatter(np.flatnonzero(np.unpackbits(decode(bits))), np.nan)
        columns.append(series)
    return pl.DataFrame({series.name: series for series in columns})


def _choose_plain_type(dtype: Any, name: str, *, is_inner: bool = False) -> Any:
    import polars as pl

    if dtype == pl.Object:
        raise Unstorable(f'the column "{name}" holds Python objects; convert them, or declare the port as an Object')
    if dtype in (pl.List, pl.Array):  # Arrow cannot read lists of a fixed size from Parquet if some are missing.
        return pl.List(_choose_plain_type(dtype.inner, name, is_inner=True))
    if dtype == pl.Struct:
        return pl.Struct({each.name: _choose_plain_type(each.dtype, name, is_inner=True) for each in dtype.fields})
    if dtype in (pl.Categorical, pl.Enum) or str(dtype) in ("Int128", "UInt128") or (dtype == pl.Null and not is_inner):
        return pl.String()
    return pl.Float32() if str(dtype) == "Float16" else dtype
