"""Writes the parts of a DataFrame as JSON: cells, dtypes, arrays and indexes.

A pickle would tie a frame to one version of pandas, and would run code in the SDK. Here a value is a JSON scalar, or
`[tag, *parts]`, from which a public constructor builds it again. The tags are part of the stored format.
"""

from __future__ import annotations

import base64
import collections
import datetime as dt
import decimal
import fractions
import importlib
import ipaddress
import math
import pathlib
import uuid
import zoneinfo
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pyarrow as pa

from ..runtime.compat import zip
from .arrow_streams import LONG_ROWS, read_stream, write_stream

MASKED_ARRAYS = (pd.arrays.IntegerArray, pd.arrays.FloatingArray, pd.arrays.BooleanArray)
_COLLECTIONS = (list, tuple, set, frozenset)
_MAPPINGS = (dict, collections.OrderedDict, collections.Counter)
# These are built from their own text.
_SPELLED = (
    *(float, complex, decimal.Decimal, fractions.Fraction, uuid.UUID, pathlib.PosixPath, pathlib.PurePosixPath),
    *(ipaddress.IPv4Address, ipaddress.IPv6Address, ipaddress.IPv4Network, ipaddress.IPv6Network),
)

Parts = tuple[Any, ...]


class _LongIntegers(NamedTuple):
    """The index of a large, filtered frame. As base64 of its bytes, it would cost more than the frame's columns."""

    values: Any


class Unencodable(TypeError):
    """The message names the type that has no encoding."""


def encode(value: Any) -> Any:
    """Raises Unencodable, also for a subclass, which would arrive as another type."""
    kind = type(value)
    if value is None or kind in (str, int, bool) or (kind is float and math.isfinite(value)):
        return value
    for split in (_split_builtin, _split_time, _split_dtype, _split_array, _split_index):
        if parts := split(value):
            return [*map(encode, parts)]
    raise Unencodable(kind.__name__)


def decode(encoded: Any) -> Any:
    return _BUILDERS[encoded[0]](*map(decode, encoded[1:])) if type(encoded) is list else encoded


def unwrap_array(values: pd.Series | pd.Index) -> Any:
    return values.to_numpy() if isinstance(values.dtype, np.dtype) else values.array


def build_objects(cells: Iterable[Any]) -> Any:
    """`np.array` would make a matrix of lists that have the same length."""
    return pd.Series(list(cells), dtype=object).to_numpy(copy=True)


def _split_builtin(value: Any) -> Parts | None:
    kind = type(value)
    if kind in _COLLECTIONS:
        return kind.__name__, *(sorted(value, key=repr) if kind in (set, frozenset) else value)
    if kind in _MAPPINGS:
        return kind.__name__, *(part for pair in value.items() for part in pair)
    if kind in _SPELLED:
        return kind.__name__, str(value)
    if kind in (bytes, bytearray):
        return kind.__name__, base64.b64encode(value).decode()
    return ("NA",) if value is pd.NA else ("NaT",) if value is pd.NaT else None


def _split_time(value: Any) -> Parts | None:
    kind = type(value)
    if kind is dt.date:
        return "date", value.toordinal()
    if kind is dt.time:
        return "time", value.fold, value.hour, value.minute, value.second, value.microsecond, value.tzinfo
    if kind is dt.datetime:
        return "datetime", value.date(), value.timetz(), value.utcoffset()
    if kind is dt.timedelta:
        return "timedelta", value.days, value.seconds, value.microseconds
    if kind is pd.Timestamp:
        return "Timestamp", value.asm8, value.tzinfo
    if kind is pd.Timedelta:
        return "Timedelta", value.asm8
    if kind is pd.Period:
        return "Period", value.ordinal, value.freq
    if kind is pd.Interval:
        return "Interval", value.left, value.right, value.closed
    if kind is getattr(pd.offsets, kind.__name__, None):
        # The names of frequencies change between versions of pandas, and their classes do not.
        options = {name: each for name, each in value.kwds.items() if name != "calendar"}
        return "offset", kind.__name__, value.n, value.normalize, options
    return _split_zone(value) if isinstance(value, dt.tzinfo) else None


def _split_zone(zone: dt.tzinfo) -> Parts | None:
    if isinstance(zone, zoneinfo.ZoneInfo):
        return "ZoneInfo", zone.key
    if name := getattr(zone, "zone", None):
        return "pytz", name
    offset = zone.utcoffset(None)
    return None if offset is None else ("timezone", offset)


def _split_dtype(dtype: Any) -> Parts | None:
    if isinstance(dtype, np.dtype):
        return None if dtype.kind in "VT" else ("dtype", dtype.str.lstrip("|"))
    if not isinstance(dtype, pd.api.extensions.ExtensionDtype):
        return None
    if isinstance(dtype, pd.CategoricalDtype):
        return "CategoricalDtype", dtype.categories, bool(dtype.ordered)
    if isinstance(dtype, pd.DatetimeTZDtype):
        return "DatetimeTZDtype", dtype.unit, dtype.tz
    if isinstance(dtype, pd.PeriodDtype):
        return "PeriodDtype", dtype.freq
    if isinstance(dtype, pd.IntervalDtype):
        return "IntervalDtype", dtype.subtype, dtype.closed
    if isinstance(dtype, pd.SparseDtype):
        return "SparseDtype", dtype.subtype, dtype.fill_value
    if isinstance(dtype, pd.StringDtype):
        return "StringDtype", dtype.storage, dtype.na_value
    if isinstance(dtype, pd.ArrowDtype):
        return "ArrowDtype", pa.chunked_array([], dtype.pyarrow_dtype)
    return ("dtype", dtype.name) if dtype.construct_array_type() in MASKED_ARRAYS else None


def _split_array(array: Any) -> Parts | None:
    if isinstance(array, _LongIntegers):  # Every release reads this tag as a column of Arrow with a dtype.
        return "texts", array.values.dtype, pa.chunked_array([array.values])
    if isinstance(array, np.generic):
        return "scalar", np.array([array])
    if type(array) is np.ndarray:
        if array.dtype == object:
            return "objects", array.shape, *array.flat
        return "ndarray", array.shape, array.dtype, array.tobytes()
    if isinstance(array, pa.ChunkedArray):
        return "arrow", write_stream(array)
    if not isinstance(array, pd.api.extensions.ExtensionArray):
        return None
    dtype = array.dtype
    if isinstance(array, MASKED_ARRAYS):
        return "masked", dtype, array.to_numpy(dtype.numpy_dtype, na_value=0), array.isna()
    if isinstance(dtype, pd.CategoricalDtype):
        return "Categorical", dtype, array.codes
    if isinstance(dtype, pd.DatetimeTZDtype):
        return "instants", array.tz_convert(None).to_numpy(), dtype.tz
    if isinstance(dtype, pd.PeriodDtype):
        return "PeriodArray", array.asi8, dtype
    if isinstance(dtype, pd.IntervalDtype):
        return "IntervalArray", array.left, array.right, array.closed
    if isinstance(dtype, pd.ArrowDtype):
        return "ArrowExtensionArray", array.__arrow_array__()
    if isinstance(dtype, pd.StringDtype):
        return "texts", dtype, pa.chunked_array([pa.array(np.asarray(array), pa.large_string(), from_pandas=True)])
    return ("SparseArray", dtype, array.to_dense()) if isinstance(dtype, pd.SparseDtype) else None


def _split_index(index: Any) -> Parts | None:
    if type(index) is pd.Series:
        return "Series", unwrap_array(index), index.index, index.name
    if isinstance(index, pd.RangeIndex):
        return "RangeIndex", index.start, index.stop, index.step, index.name
    if isinstance(index, pd.MultiIndex):
        return "MultiIndex", list(index.levels), list(index.codes), list(index.names)
    if isinstance(index, (pd.DatetimeIndex, pd.TimedeltaIndex)):
        return type(index).__name__, unwrap_array(index), index.freq, index.name
    if isinstance(index, pd.Index) and index.dtype == np.int64 and len(index) > LONG_ROWS:
        return "Index", _LongIntegers(index.to_numpy()), index.name
    return ("Index", unwrap_array(index), index.name) if isinstance(index, pd.Index) else None


def _build_datetime(day: dt.date, time: dt.time, offset: dt.timedelta | None) -> dt.datetime:
    moment = dt.datetime.combine(day, time)
    if offset is None or moment.utcoffset() == offset:
        return moment
    return moment.replace(tzinfo=dt.timezone(offset)).astimezone(time.tzinfo)  # pytz has an object for each offset.


def _build_pytz(name: str) -> Any:
    try:
        return importlib.import_module("pytz").timezone(name)
    except ImportError:  # pandas 3 does without it.
        return zoneinfo.ZoneInfo(name)


def _build_string_dtype(storage: str, missing: Any) -> Any:
    if missing is pd.NA:
        return pd.StringDtype(storage)
    usual = pd.Series([""]).dtype  # This is `object` before pandas 3.
    return pd.StringDtype(storage, np.nan) if isinstance(usual, pd.StringDtype) else usual


def _build_offset(name: str, count: int, normalize: bool, options: dict[str, Any]) -> Any:
    if name not in pd.offsets.__all__:
        raise ValueError(f"there is no offset {name}")
    return getattr(pd.offsets, name)(count, normalize, **options)


def _move_to_zone(utc: Any, zone: dt.tzinfo | None) -> Any:
    return utc if zone is None else utc.tz_localize("UTC").tz_convert(zone)


def _pair(parts: Parts) -> dict[Any, Any]:
    return dict(zip(parts[::2], parts[1::2], strict=True))


_BUILDERS: dict[str, Callable[..., Any]] = {
    **{kind.__name__: lambda *items, kind=kind: kind(items) for kind in _COLLECTIONS},
    **{kind.__name__: lambda *parts, kind=kind: kind(_pair(parts)) for kind in _MAPPINGS},
    **{kind.__name__: kind for kind in (*_SPELLED, dt.timedelta, dt.timezone, zoneinfo.ZoneInfo)},
    **{kind.__name__: kind for kind in (pd.Timedelta, pd.Interval, pd.CategoricalDtype, pd.PeriodDtype)},
    **{kind.__name__: kind for kind in (pd.IntervalDtype, pd.SparseDtype)},
    **{kind.__name__: kind for kind in (pd.arrays.PeriodArray, pd.arrays.ArrowExtensionArray)},
    "float": lambda text: np.nan if text == "nan" else float(text),  # Code may test `is np.nan`.
    "bytes": base64.b64decode,
    "bytearray": lambda text: bytearray(base64.b64decode(text)),
    "NA": lambda: pd.NA,
    "NaT": lambda: pd.NaT,
    "date": dt.date.fromordinal,
    "time": lambda fold, *parts: dt.time(*parts, fold=fold),
    "datetime": _build_datetime,
    "Timestamp": lambda utc, zone: _move_to_zone(pd.Timestamp(utc), zone),
    "Period": lambda ordinal, freq: pd.Period(ordinal=ordinal, freq=freq),
    "offset": _build_offset,
    "pytz": _build_pytz,
    "dtype": pd.api.types.pandas_dtype,
    "DatetimeTZDtype": lambda unit, zone: _move_to_zone(pd.DatetimeIndex(np.array([], f"M8[{unit}]")), zone).dtype,
    "StringDtype": _build_string_dtype,
    "ArrowDtype": lambda empty: pd.ArrowDtype(empty.type),
    "scalar": lambda array: array[0],
    "objects": lambda shape, *cells: build_objects(cells).reshape(shape),
    "ndarray": lambda shape, dtype, content: np.frombuffer(content, dtype).reshape(shape).copy(),
    "arrow": read_stream,
    "masked": lambda dtype, values, mask: dtype.construct_array_type()(values, mask),
    "Categorical": lambda dtype, codes: pd.Categorical.from_codes(codes, dtype=dtype),
    "instants": lambda utc, zone: _move_to_zone(pd.DatetimeIndex(utc), zone).array,
    "IntervalArray": pd.arrays.IntervalArray.from_arrays,
    "texts": lambda dtype, texts: unwrap_array(texts.to_pandas(use_threads=False).astype(dtype)),
    "SparseArray": lambda dtype, dense: pd.arrays.SparseArray(dense, dtype=dtype),
    "Series": lambda array, index, name: pd.Series(array, index, array.dtype, name),
    "RangeIndex": lambda start, stop, step, name: pd.RangeIndex(start, stop, step, name=name),
    "MultiIndex": lambda levels, codes, names: pd.MultiIndex(levels, codes, names=names),
    "DatetimeIndex": lambda array, freq, name: pd.DatetimeIndex(array, freq=freq, name=name),
    "TimedeltaIndex": lambda array, freq, name: pd.TimedeltaIndex(array, freq=freq, name=name),
    "Index": lambda array, name: pd.Index(array, dtype=array.dtype, name=name, tupleize_cols=False),
}
