"""Stores a NumPy array as a table with a row for each element of its first axis, and builds it again.

A vector is one column, and a matrix or a record array has several. In a wider or deeper array, each row is one cell of
nested lists. Values that Arrow has no type for, such as complex numbers, are stored as their bytes.
"""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
from numpy.lib.format import descr_to_dtype, dtype_to_descr

from ..errors import InvalidInput, InvalidParams
from ..storage.folders import Unstorable
from .frame_codec import decode, encode
from .frame_notes import Note, Notes
from .frame_packing import Packed, build_noted, flatten, take_notes
from .frames import describe_value

MOST_COLUMNS = 2_000
_ADVICE = "declare the port as an Object"


def pack_array(array: Any, port: str) -> Packed:
    """Raises Unstorable."""
    if type(array) not in (np.ndarray, np.memmap, np.recarray):
        raise Unstorable(f"{describe_value(array)} is more than its cells; convert it with np.asarray, or {_ADVICE}")
    rows = np.asarray(array)
    if not rows.ndim or 0 in rows.shape[1:]:
        rows = rows.reshape(-1)
    columns, first = _split_columns(rows, port)
    notes: Notes = {"container": "numpy", "columns": {}, "cells": {}}
    notes["array"] = {"shape": list(array.shape), "order": "F" if np.isfortran(array) else "C"}
    table = pa.table({name: _pack_column(name, values, notes) for name, values in columns.items()})
    if first:
        notes["columns"].setdefault(table.column_names[0], {}).update(first)
    return Packed(table, notes)


def build_array(table: pa.Table, notes: Notes) -> Any:
    """Any other table gives a vector if it has one column, and else a matrix. Raises InvalidInput."""
    names = table.column_names
    if not names:
        return np.empty((table.num_rows, 0))
    first, whole = notes["columns"].get(names[0], {}), notes.get("array", {})
    columns = [_build_column(table, name, notes) for name in names]
    if "record" in first and (record := _decode_dtype(first["record"])).names == tuple(names):
        array = np.zeros(columns[0].shape[: columns[0].ndim - record[0].ndim], record)
        for at, name in enumerate(names):
            array[name] = columns[at]
    elif len(columns) == 1:
        array = columns[0]
    elif any(column.ndim > 1 for column in columns):
        raise InvalidInput("a column of arrays cannot share a matrix with other columns; pick it with select_columns")
    else:
        dtypes = {column.dtype for column in columns}
        is_numeric = all(dtype.kind in "biuf" for dtype in dtypes)
        dtype = dtypes.pop() if len(dtypes) == 1 else np.result_type(*dtypes) if is_numeric else None
        array = np.empty((table.num_rows, len(names)), object if dtype is None else dtype, whole.get("order", "C"))
        for at, column in enumerate(columns):
            # NumPy would turn nanosecond times into integers.
            array[:, at] = pd.Series(column).astype(object) if dtype is None else column
    if math.prod(first.get("row_shape", [0])) == len(names):
        array = array.reshape(table.num_rows, *first["row_shape"])
    return np.require(array.reshape(whole.get("shape", array.shape)), requirements=["W", whole.get("order", "C")])


def _split_columns(rows: Any, port: str) -> tuple[dict[str, Any], Note]:
    """Also returns what the note on the first column must say about them all."""
    if rows.dtype.names:
        return {name: rows[name] for name in rows.dtype.names}, {"record": _encode_dtype(rows.dtype)}
    if rows.ndim == 1 or (rows.dtype != object and (rows.ndim > 2 or rows.shape[1] > MOST_COLUMNS)):
        return {port: rows}, {"default_name": port}
    if (width := math.prod(rows.shape[1:])) > MOST_COLUMNS:
        raise Unstorable(f"its rows have more than {MOST_COLUMNS:,} Python objects; convert them, or {_ADVICE}")
    matrix = rows.reshape(len(rows), width)
    return {f"x{at}": matrix[:, at] for at in range(width)}, {"row_shape": list(rows.shape[1:])}


def _pack_column(name: str, values: Any, notes: Notes) -> Any:
    dtype = values.dtype
    if dtype.kind == "O" and values.ndim == 1:
        return _pack_objects(name, values, notes)
    if (dtype.hasobject and dtype.kind != "T") or hasattr(dtype, "na_object") or 0 in values.shape[1:]:
        raise Unstorable(f"a table cannot hold its dtype {dtype}; {_ADVICE}")
    flat, note = values.ravel(), Note(numpy=_encode_dtype(dtype))
    is_number = dtype.kind in "biuf" and dtype.itemsize <= 8
    if dtype.kind in "UT":
        cells = pa.array(flat.astype(object), pa.string() if flat.nbytes < 2**31 else pa.large_string())
    elif is_number or dtype.name == "datetime64[D]" or dtype.name.endswith(("[s]", "[ms]", "[us]", "[ns]")):
        plain = np.dtype("f4") if dtype.char == "e" else dtype.newbyteorder("=")
        cells = pa.array(flat.astype(plain, copy=False))
        note = {} if is_number and plain == dtype else note
    else:
        cells = pa.Array.from_buffers(pa.binary(dtype.itemsize), len(flat), [None, pa.py_buffer(flat.view("u1"))])
        note["holds"] = f"{dtype.name} values"
    if note:
        notes["columns"][name] = note
    for size in reversed(values.shape[1:]):
        cells = pa.FixedSizeListArray.from_arrays(cells, size)
    return cells


def _pack_objects(name: str, values: Any, notes: Notes) -> Any:
    series = pd.Series(values, name=name, dtype=object)
    try:
        table = flatten(series, name, [], is_pandas=True)
        own = take_notes(series, name, table, is_pandas=True)
    except InvalidParams:
        own = None
    if own is None or own["losses"]:
        raise Unstorable(f"the array holds objects that a table cannot hold; {_ADVICE}")
    notes["columns"] |= own["columns"]
    notes["cells"] |= own["cells"]
    return table[name]


def _build_column(table: pa.Table, name: str, notes: Notes) -> Any:
    column, note, shape = table[name], notes["columns"].get(name, {}), [table.num_rows]
    while pa.types.is_fixed_size_list(column.type) and not column.null_count:
        shape.append(column.type.list_size)
        column = pa.chunked_array([chunk.flatten() for chunk in column.chunks], column.type.value_type)
    if pa.types.is_fixed_size_binary(column.type) and ("numpy" in note or "lost" in note):
        if "lost" in note or column.null_count:
            reason = note.get("lost", "it has gaps")
            raise InvalidInput(f'"{name}" no longer holds its {note["holds"]}, because {reason}; pass it directly')
        cells, dtype = column.combine_chunks(), _decode_dtype(note["numpy"])
        return np.frombuffer(cells.buffers()[1], dtype, len(cells), cells.offset * dtype.itemsize).reshape(shape)
    if "numpy" in note:
        values, dtype = column.to_numpy(), _decode_dtype(note["numpy"])
        # A join may have added gaps, which only these kinds can hold.
        return (values if column.null_count and dtype.kind not in "fmM" else values.astype(dtype)).reshape(shape)
    if len(shape) > 1 or (pa.types.is_primitive(column.type) and note.keys() <= {"row_shape", "default_name"}):
        return column.to_numpy().reshape(shape)
    return build_noted(table, name, notes).to_numpy()


def _encode_dtype(dtype: Any) -> Any:
    return "T" if dtype.kind == "T" else encode(dtype_to_descr(dtype))


def _decode_dtype(encoded: Any) -> Any:
    return descr_to_dtype(decode(encoded))
