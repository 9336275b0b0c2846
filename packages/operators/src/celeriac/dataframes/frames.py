"""Converts between plain tables and DataFrames. `frame_packing` adds what a plain table cannot hold."""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import uuid
from collections.abc import Collection, Mapping
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidParams
from ..runtime.compat import zip
from ..runtime.heap import LARGE_ROWS
from .frame_codec import Unencodable, encode, unwrap_array

NESTED = (dict, list, tuple, set, frozenset, np.ndarray)
_FEW_ROWS = 256
# Each inserted column is a block of its own, and pandas warns of a frame that has 100.
_MOST_INSERTED = 16
_CONVERSION_ERRORS = (ValueError, pa.ArrowNotImplementedError, OverflowError, TypeError)


class Column(NamedTuple):
    """A column of a frame, or a `level` of its index. `name` is that of the plain column."""

    name: str
    label: Any
    values: pd.Series
    level: int | None = None


def to_frame(table: pa.Table, *, is_nullable: bool = True) -> pd.DataFrame:
    """Integers and booleans with missing values get pandas' nullable types, because a float cannot hold every id.

    Unless `is_nullable`, only those do that a float would round.
    """
    if 0 < table.num_rows <= _FEW_ROWS and all(map(pa.types.is_float64, table.schema.types)) and table.num_columns:
        # For the rows of a request, the general conversion takes several times as long.
        values = np.array([column.to_numpy() for column in table.columns])
        return pd.DataFrame(values.T, columns=_build_labels(tuple(table.column_names)).copy(deep=True), copy=False)
    table = table.replace_schema_metadata(None)
    exact = {}
    for index, (field, column) in enumerate(zip(table.schema, table.columns, strict=True)):
        if pa.types.is_dictionary(field.type):  # The categories would depend on the rows at hand.
            column = column.cast(field.type.value_type)
            table = table.set_column(index, field.name, column)
        if (dtype := find_nullable_dtype(column)) is not None and (is_nullable or would_be_rounded(column)):
            exact[field.name] = dtype.__from_arrow__(column)
        elif _list_structs(column.type):
            exact[field.name] = column.to_pandas(integer_object_nulls=True, use_threads=False)
    if not table.num_columns:
        return pd.DataFrame(index=range(len(table)))
    frame = _convert(table)
    for name, values in exact.items():
        frame[name] = values
    return frame


def _convert(table: pa.Table) -> pd.DataFrame:
    """NumPy copies long columns of numbers in a third of Arrow's time, because it asks for huge pages."""
    names = table.column_names
    numbers = _view_numbers(table) if len(table) > LARGE_ROWS and len(set(names)) == len(names) else {}
    if not numbers or len(names) - len(numbers) > _MOST_INSERTED:
        return table.to_pandas(integer_object_nulls=False, use_threads=False)  # A warm parent must not have threads.
    frame, rest = pd.DataFrame(numbers, copy=True), _convert(table.drop_columns(list(numbers)))
    return complete_frame(frame, {name: (frame if name in numbers else rest)[name] for name in names}, len(table))


def _view_numbers(table: pa.Table) -> dict[str, Any]:
    """The columns that NumPy can read in place. It leaves out a type if another column belongs in the same block."""
    numbers = {
        f.name: table[f.name] for f in table.schema if pa.types.is_integer(f.type) or pa.types.is_floating(f.type)
    }
    left_out = {column.type for column in numbers.values() if column.null_count or column.num_chunks != 1}
    if left_out:
        left_out.add(pa.float64())  # Integers with gaps become floats.
    return {name: column.chunk(0).to_numpy() for name, column in numbers.items() if column.type not in left_out}


def complete_frame(part: pd.DataFrame, columns: Mapping[str, pd.Series], rows: int) -> pd.DataFrame:
    """A frame of `columns`, which include those of `part` in the same order. A long `part` is extended, not copied.

    A frame of one dtype stays one block, which `to_numpy` need not copy.
    """
    is_long = len(part) > LARGE_ROWS and len(columns) - len(part.columns) <= _MOST_INSERTED
    if not is_long or (len(columns) > len(part.columns) and len({each.dtype for each in columns.values()}) == 1):
        return pd.DataFrame(columns, index=pd.RangeIndex(rows))
    for place, (name, values) in enumerate(columns.items()):
        if name not in part.columns:
            part.insert(place, name, values)
    return part


@functools.lru_cache(maxsize=8)
def _build_labels(names: tuple[str, ...]) -> pd.Index[Any]:
    return pd.Index(list(names))


def find_nullable_dtype(column: pa.ChunkedArray) -> Any:
    """None unless the column has integers or booleans, and gaps."""
    if not column.null_count or not (pa.types.is_integer(column.type) or pa.types.is_boolean(column.type)):
        return None
    name = str(column.type).replace("uint", "UInt").replace("int", "Int").replace("bool", "boolean")
    return pd.api.types.pandas_dtype(name)


def would_be_rounded(column: pa.ChunkedArray) -> bool:
    """Whether the column has whole numbers that are too long for a float."""
    is_whole = pa.types.is_integer(column.type) or (pa.types.is_decimal(column.type) and column.type.scale == 0)
    return is_whole and any(abs(end or 0) > 2**53 for end in pc.min_max(column).as_py().values())


def to_table(
    value: object,
    port: str,
    known: Mapping[str, pa.DataType],
    *,
    is_lenient: bool = False,
    as_json: Collection[str] = (),
) -> pa.Table:
    """The table for the output `port`. `known` has the types of the input columns, which pandas may have forgotten.

    If `is_lenient`, mixed values become text and repeated names get a number. Columns `as_json` came as JSON text.
    """
    if isinstance(value, pa.Table):
        return value
    columns, arrays = list_columns(require_frame(value, port)), {}
    names = {column.name for column in columns}
    for column in columns:
        name = column.name
        if name in arrays:
            if not is_lenient:
                raise InvalidParams(f'the step returned two columns named "{name}"; rename or drop one')
            name = next(each for n in itertools.count(2) if (each := f"{name}_{n}") not in names)
            names.add(name)
        if name in as_json and _has_nested(column.values):
            arrays[name] = _to_texts(column.values)
        else:
            arrays[name] = to_array(name, column.values, known.get(name), is_lenient=is_lenient)
    return pa.table(arrays)


def require_frame(value: object, port: str) -> pd.DataFrame:
    if isinstance(value, pd.Series):
        value = value.to_frame(port if value.name is None else value.name)
    if not isinstance(value, pd.DataFrame):
        advice = "return a pandas DataFrame"
        if isinstance(value, Mapping):
            advice += ", or declare `outputs: [{name: report, type: Report}]` to return metrics"
        elif value is None:
            advice += ", or declare `outputs: []`"
        raise InvalidParams(f'the step returned {describe_value(value)} for the table "{port}"; {advice}')
    return value


def list_columns(frame: pd.DataFrame) -> list[Column]:
    return [*_index_columns(frame), *(Column(_column_name(label), label, values) for label, values in frame.items())]


def describe_value(value: object) -> str:
    kind = type(value)
    return "None" if value is None else f"a {kind.__module__}.{kind.__name__}".replace("builtins.", "")


def _index_columns(frame: pd.DataFrame) -> list[Column]:
    """An index is data if it has a name, as after `groupby`, or labels, as after `describe`. Row numbers are not."""
    columns, taken = [], {_column_name(label): place for place, label in enumerate(frame.columns)}
    for level, name in enumerate(frame.index.names):
        values = frame.index.get_level_values(level)
        if name is None and (pd.api.types.is_integer_dtype(values) or len(values) == 0):
            continue
        label = _column_name(name) if name is not None else "index" if frame.index.nlevels == 1 else f"level_{level}"
        if label not in taken or not values.equals(pd.Index(frame.iloc[:, taken[label]])):
            columns.append(Column(label, name, pd.Series(values, dtype=values.dtype), level))
    return columns


def _column_name(label: object) -> str:
    return "_".join(str(part) for part in label if part != "") if isinstance(label, tuple) else str(label)


def to_array(name: str, column: pd.Series, known: pa.DataType | None, *, is_lenient: bool) -> Any:
    if isinstance(column.dtype, pd.CategoricalDtype):
        categories = to_array(name, pd.Series(column.cat.categories), known, is_lenient=is_lenient)
        codes = column.cat.codes.to_numpy()
        return categories.take(pa.array(codes, mask=codes < 0))
    if isinstance(column.dtype, pd.SparseDtype):
        column = column.sparse.to_dense()
    is_object = column.dtype == object
    first = next(iter(column.dropna().head(1)), None) if is_object else None
    if isinstance(column.dtype, (pd.IntervalDtype, pd.PeriodDtype)) or isinstance(
        first, (pd.Interval, pd.Period, uuid.UUID)
    ):
        column = column.astype(object).map(str, na_action="ignore")
    try:
        is_map = is_object and known is not None and pa.types.is_map(known)
        array = pa.array(column, type=known if is_map else None, from_pandas=True)
    except _CONVERSION_ERRORS as problem:
        if is_lenient or _has_nested(column):
            with contextlib.suppress(Unencodable, UnicodeError):
                encode(unwrap_array(column))  # Text may stand in only for values that the notes can hold.
                return _to_texts(column)
        kinds = sorted({type(cell).__name__ for cell in column.dropna()})
        cause = f"mixes {' and '.join(kinds)}" if len(kinds) > 1 else f"cannot be stored ({problem})"
        raise InvalidParams(
            f'the column "{name}" that the step returned {cause}; give it one plain type, such as with .astype(str)'
        ) from None
    # Parquet can store neither offsets nor empty dicts.
    if pa.types.is_interval(array.type) or any(struct.num_fields == 0 for struct in _list_structs(array.type)):
        return _to_texts(column)
    if known is not None and _is_narrowed(array.type, known):
        try:
            return array.cast(known)
        except _CONVERSION_ERRORS:
            return array
    return array.cast(pa.string()) if pa.types.is_large_string(array.type) and array.nbytes < 2**31 else array


def _has_nested(column: pd.Series) -> bool:
    return bool(column.dtype == object) and any(isinstance(cell, NESTED) for cell in column)


def _list_structs(kind: pa.DataType) -> list[pa.DataType]:
    inner = [struct for index in range(kind.num_fields) for struct in _list_structs(kind.field(index).type)]
    return [kind, *inner] if pa.types.is_struct(kind) else inner


def _to_texts(column: pd.Series) -> pa.Array:
    write = _to_json if _has_nested(column) else str
    cells = zip(column, column.isna(), strict=True)
    return pa.array([None if is_missing else write(cell) for cell, is_missing in cells], pa.string())


def _to_json(cell: object) -> str:
    def simplify(value: object) -> object:
        if isinstance(value, (np.ndarray, np.generic)):
            return value.tolist()
        return sorted(value, key=repr) if isinstance(value, (set, frozenset)) else str(value)

    try:
        return json.dumps(cell, ensure_ascii=False, default=simplify)
    except TypeError:  # JSON has no keys such as tuples or dates.
        return json.dumps(str(cell), ensure_ascii=False)


def _is_narrowed(found: pa.DataType, known: pa.DataType) -> bool:
    """Arrow infers these types from the values at hand."""
    if pa.types.is_decimal(found) and pa.types.is_decimal(known):
        return bool(found.scale <= known.scale)
    return bool(pa.types.is_null(found) and not pa.types.is_dictionary(known))
