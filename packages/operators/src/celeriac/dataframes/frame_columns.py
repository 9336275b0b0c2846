"""Builds a column of pandas from a plain column and its note. This works for any rows, also those of a request."""

from __future__ import annotations

import datetime as dt
import json
import re
import uuid
from collections.abc import Callable
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from ..tabular.columns import is_text, numbers
from .frame_codec import MASKED_ARRAYS, decode
from .frame_notes import Note
from .frames import to_array, to_frame

_INTERVAL = re.compile(
    r"(?:([-+]?\d+) years? ?)?(?:([-+]?\d+) mons? ?)?(?:([-+]?\d+) days? ?)?(?:([-+]?)(\d+):(\d+):([\d.]+))?"
)


def build_column(column: pa.ChunkedArray, note: Note, *, is_pandas: bool) -> pd.Series:
    """Raises ValueError or TypeError for a cell that does not fit the note."""
    if pa.types.is_dictionary(column.type):
        column = column.cast(column.type.value_type)
    parse, dtype = note.get("parse"), decode(note.get("dtype"))
    if parse == "float":
        # A driver reads a `real` from its text, so 0.1 stays 0.1.
        return pd.Series(numbers(column.cast(pa.string()) if column.type == pa.float32() else column))
    if parse == "empty":
        if column.null_count == len(column):
            return pd.Series(np.full(len(column), np.nan))
    elif parse is not None and is_text(column.type):
        parser = _find_parser(parse)
        cells = [None if text is None else parser(text) for text in column.to_pylist()]
        return pd.Series(cells, dtype=pd.Series([dt.timedelta()]).dtype if parse == "interval" else object)
    if isinstance(dtype, pd.ArrowDtype):
        return pd.Series(pd.arrays.ArrowExtensionArray(column.cast(dtype.pyarrow_dtype)))
    if isinstance(dtype, pd.CategoricalDtype):
        return _build_categories(column, dtype)
    if isinstance(dtype, pd.IntervalDtype):
        return _build_intervals(column, dtype)
    if isinstance(dtype, np.dtype) and dtype.kind == "O":
        missing = decode(note.get("missing"))
        return pd.Series([missing if cell is None else cell for cell in column.to_pylist()], dtype=object)
    is_masked = isinstance(dtype, pd.api.extensions.ExtensionDtype) and dtype.construct_array_type() in MASKED_ARRAYS
    plain = to_frame(pa.table({"": column}), is_nullable=is_masked or not is_pandas)[""]
    # A request may bring 1.5 for a column of integers.
    is_fraction = is_masked and dtype.kind != "f" and pa.types.is_floating(column.type)
    return plain if dtype is None or is_fraction else plain.astype(dtype)


def _build_categories(column: pa.ChunkedArray, dtype: pd.CategoricalDtype) -> pd.Series:
    """New values become further categories, so that the known ones keep their codes."""
    categories = pd.Series(dtype.categories, dtype=dtype.categories.dtype)
    plain = to_array("", categories, None, is_lenient=True)
    if pa.types.is_nested(column.type):  # Tuples are stored as lists, which have no hash.
        plain, column = (
            pa.chunked_array([[None if cell is None else str(cell) for cell in each.to_pylist()]], pa.string())
            for each in (plain, column)
        )
    known = {cell: code for code, cell in enumerate(plain.to_pylist())}
    encoded = column.combine_chunks().dictionary_encode()
    values = encoded.dictionary.to_pylist()
    if new := [value for value in values if value not in known]:
        if dtype.ordered:
            raise ValueError(f"{new[0]!r} is none of its ordered categories {list(known)[:20]}")
        known |= {value: code for code, value in enumerate(new, len(categories))}
        dtype = pd.CategoricalDtype([*dtype.categories, *new])
    codes = np.array([*(known[value] for value in values), -1])[encoded.indices.fill_null(-1).to_numpy()]
    return pd.Series(pd.Categorical.from_codes(codes, dtype=dtype))


def _build_intervals(column: pa.ChunkedArray, dtype: pd.IntervalDtype) -> pd.Series:
    ends = [(None, None) if text is None else text[1:-1].split(", ") for text in column.to_pylist()]
    subtype = float if column.null_count and dtype.subtype.kind in "iu" else dtype.subtype
    left, right = (pd.Series([each[side] for each in ends], dtype=object).astype(subtype) for side in (0, 1))
    return pd.Series(pd.arrays.IntervalArray.from_arrays(left, right, dtype.closed))


def _find_parser(name: str) -> Callable[[str], Any]:
    """Any other name is the id of an array type of PostgreSQL."""
    parsers: dict[str, Callable[[str], Any]] = {"json": json.loads, "uuid": uuid.UUID, "interval": _parse_interval}
    if name in parsers:
        return parsers[name]
    from psycopg import DataError, adapt, pq

    loader = adapt.Transformer().get_loader(int(name), pq.Format.TEXT)

    def parse(text: str) -> Any:
        try:
            return loader.load(text.encode())
        except DataError as problem:
            raise ValueError(str(problem)) from None

    return parse


def _parse_interval(text: str) -> dt.timedelta:
    """As psycopg does, whose own parser needs a connection: a year has 365 days, and a month 30."""
    found = _INTERVAL.fullmatch(text)
    if found is None:
        raise ValueError(f"{text!r} is no interval in the style of '1 day 02:00:00'")
    years, months, days, sign, hours, minutes, seconds = found.groups("0")
    time = dt.timedelta(hours=int(hours), minutes=int(minutes), seconds=float(seconds))
    return dt.timedelta(365 * int(years) + 30 * int(months) + int(days)) + (-time if sign == "-" else time)
