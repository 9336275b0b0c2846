"""The containers in which a Python operator takes or returns a table: a DataFrame, a Series, an array or Polars."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from ..errors import InvalidInput
from ..storage.folders import Unstorable
from .arrays import build_array, pack_array
from .frame_notes import Notes
from .frame_packing import Packed, build_frame, flatten, take_notes
from .frames import describe_value
from .polars_frames import build_polars, is_polars, pack_polars


def pack_container(value: Any, port: str, inputs: Sequence[Packed], *, is_pandas: bool) -> Packed:
    if isinstance(value, np.ndarray):
        return pack_array(value, port)
    if is_polars(value):
        return pack_polars(value, port)
    if value is not None and not isinstance(value, (pd.DataFrame, pd.Series, pa.Table, Mapping)):
        kind = "Files" if isinstance(value, os.PathLike) else "a Model" if hasattr(value, "predict") else "an Object"
        raise Unstorable(
            f'the step returned {describe_value(value)} for the table "{port}"; '
            f"return a pandas DataFrame, or declare the port as {kind}"
        )
    is_series = isinstance(value, pd.Series)
    # A Series may hold mixed objects, or have the name of its index.
    table = flatten(value, port, inputs, is_pandas=is_pandas or is_series)
    notes = take_notes(value, port, table, is_pandas=is_pandas)
    if is_series and getattr(value, "name", None) is None:
        name = table.column_names[-1]
        notes["columns"].setdefault(name, {})["default_name"] = name
    return Packed(table, notes)


def find_container(notes: Notes) -> str:
    """The container in which the table was returned, as the `as` of a port names it."""
    return notes.get("container", "series" if notes.get("was_series") else "pandas")


def build_container(table: pa.Table, notes: Notes, container: str) -> Any:
    """Raises InvalidInput if the table does not fit the container."""
    if container == "pandas":
        return build_frame(table, notes)
    if container in ("polars", "polars_lazy"):
        frame = build_polars(table, notes)
        return frame if container == "polars" else frame.lazy()
    noted = notes.get("columns", {})
    names = [name for name in table.column_names if "level" not in noted.get(name, {})]
    if container == "numpy":
        return build_array(table.select(names), notes)
    if len(names) != 1:
        shown = ", ".join(names[:5]) + (", …" if names[5:] else "")
        raise InvalidInput(
            f"a Series needs one column, but the table has {len(names)} ({shown}); "
            "pick one with select_columns, or take a DataFrame"
        )
    is_unnamed = noted.get(names[0], {}).get("default_name") == names[0]
    if container == "polars_series":
        return build_polars(table.select(names), notes).to_series().alias("" if is_unnamed else names[0])
    frame = build_frame(table, notes)
    series = frame.iloc[:, 0]
    # pandas would turn a number in the name into one of NumPy's.
    series.name = None if is_unnamed else frame.columns.tolist()[0]
    return series
