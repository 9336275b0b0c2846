"""Splits a DataFrame into a plain table and notes, and puts the two together again."""

from __future__ import annotations

import contextlib
import datetime as dt
import decimal
import itertools
import json
import uuid
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..runtime.compat import zip
from ..tabular.columns import is_text, with_columns
from .frame_codec import MASKED_ARRAYS, Unencodable, decode, encode, unwrap_array
from .frame_columns import build_column
from .frame_notes import Note, Notes
from .frames import NESTED, complete_frame, list_columns, require_frame, to_frame, to_table

_NONE = type(None)


class Packed(NamedTuple):
    table: pa.Table
    notes: Notes


def flatten(value: object, port: str, inputs: Sequence[Packed], *, is_pandas: bool) -> pa.Table:
    """The plain table of what an operator made of `inputs`."""
    known = {field.name: field.type for table, _ in reversed(inputs) for field in table.schema}
    noted = [each for _, notes in inputs for each in notes.get("columns", {}).items()]
    as_json = {name for name, note in noted if note.get("parse") == "json"}
    return to_table(value, port, known, is_lenient=is_pandas, as_json=as_json)


def restore_parsed(output: pa.Table, given: Packed) -> tuple[pa.Table, list[str]]:
    """Gives parsed columns that a served operator only passed on their original cells back, and names them.

    Otherwise a decimal that was read as a float would count as changed, and every request would have to bring it.
    """
    table, notes = given
    shared = set(table.column_names).intersection(output.column_names).difference(notes.get("changed", []))
    parsed = {
        n: build_noted(table, n, notes)
        for n, note in notes.get("columns", {}).items()
        if "parse" in note and n in shared
    }
    if not parsed:
        return output, []
    untouched = flatten(pd.DataFrame(parsed), "", [given], is_pandas=True)
    names = [name for name in parsed if output[name].equals(untouched[name])]
    return with_columns(output, {name: table[name] for name in names}), names


def take_notes(value: object, port: str, table: pa.Table, *, is_pandas: bool) -> Notes:
    """Describes what `table`, which `to_table` made of `value`, does not hold."""
    notes: Notes = {"is_pandas": is_pandas, "columns": {}, "cells": {}, "losses": []}
    if isinstance(value, pa.Table):
        return notes
    frame = require_frame(value, port)

    @contextlib.contextmanager
    def keeping(part: str) -> Iterator[None]:
        try:
            yield
        except Unencodable as kind:
            notes["losses"].append(f"{part} held a {kind}, which cannot pass between operators")

    for name, column in zip(table.column_names, list_columns(frame), strict=True):
        note: Note = {}
        with keeping(f'the column "{name}"'):
            if type(column.label) is not str or column.label != name:
                note["label"] = encode(column.label)
            if column.level is not None:
                note["level"] = column.level
            described, is_held = _describe_column(column.values, table[name])
            if not is_held:
                notes["cells"][name] = encode(unwrap_array(column.values))
            note.update(described)
        if note:
            notes["columns"][name] = note
    index, labels = frame.index, frame.columns
    if not (isinstance(index, pd.RangeIndex) and index.identical(pd.RangeIndex(table.num_rows))):
        with keeping("the index"):
            notes["index"] = encode(index)
            notes["unnamed_levels"] = [level for level, name in enumerate(index.names) if name is None]
    if labels.empty or labels.inferred_type != "string" or not labels.identical(pd.Index(list(labels))):
        with keeping("the column labels"):
            notes["labels"] = encode(labels)
    if is_pandas and frame.attrs:
        with keeping("attrs"):
            notes["attrs"] = encode(frame.attrs)
    notes["refuses_duplicates"] = not frame.flags.allows_duplicate_labels
    if isinstance(value, pd.Series):
        notes["was_series"] = True
    return notes


def build_frame(table: pa.Table, notes: Notes) -> pd.DataFrame:
    """Raises InvalidInput if a column cannot get its type."""
    noted, is_pandas = notes.get("columns", {}), notes.get("is_pandas", False)
    names = table.column_names
    with _building("the index or the labels"):  # The index comes first, because decoding it takes twice its memory.
        index = decode(notes.get("index"))
    frame = to_frame(table.select([name for name in names if name not in noted]), is_nullable=not is_pandas)
    if not noted.keys().isdisjoint(names):
        columns = {name: build_noted(table, name, notes) if name in noted else frame[name] for name in names}
        levels = {noted[name]["level"]: name for name in names if "level" in noted.get(name, {})}
        arrays = {level: columns.pop(name) for level, name in levels.items()}
        frame = complete_frame(frame, columns, table.num_rows)
        frame.columns = pd.Index([find_label(name, noted) for name in columns])
        if levels and "index" not in notes:
            # Row numbers stand in for the levels that have no column. Only a MultiIndex gives the name level_0.
            places = range(max(max(levels) + 1, 2 if levels.get(0) == "level_0" else 1))
            frame = frame.set_index([arrays.get(level, frame.index) for level in places])
            frame.index.names = [find_label(levels[level], noted) if level in levels else None for level in places]
    with _building("the index or the labels"):
        if index is not None:
            kept = notes.get("kept_levels", range(index.nlevels))
            frame.index = index.droplevel([level for level in range(index.nlevels) if level not in kept])
        if "labels" in notes:
            frame.columns = _fit_labels(decode(notes["labels"]), frame.columns)
        frame.attrs = decode(notes.get("attrs")) or {}
    frame.flags.allows_duplicate_labels = not notes.get("refuses_duplicates")
    return frame


def find_label(name: str, columns: Mapping[str, Note]) -> Any:
    return decode(columns.get(name, {}).get("label", name))


def _fit_labels(stored: pd.Index, present: pd.Index) -> pd.Index:
    """A served operator is not given its target, so the frame may have other columns than the stored one."""
    if len(stored) == len(present) and (stored.empty or pd.Index(list(stored)).equals(present)):
        return stored
    return present.set_names(stored.names) if stored.nlevels == present.nlevels else present


def build_noted(table: pa.Table, name: str, notes: Notes) -> pd.Series:
    with _building(f'the column "{name}"'):
        if name not in notes.get("cells", {}):
            return build_column(table[name], notes["columns"].get(name, {}), is_pandas=notes.get("is_pandas", False))
        cells = decode(notes["cells"][name])
        return pd.Series(cells, dtype=cells.dtype)


@contextlib.contextmanager
def _building(part: str) -> Iterator[None]:
    try:
        yield
    except (ValueError, TypeError, LookupError, OverflowError, NotImplementedError, ImportError) as problem:
        raise InvalidInput(
            f"pandas {pd.__version__} cannot restore {part}: {problem}; correct the value, or convert it to a plain "
            "type where it is made"
        ) from None


def _describe_column(values: pd.Series, plain: pa.ChunkedArray) -> tuple[Note, bool]:
    """The note, and whether `build_column` gets the exact values from it and the plain column."""
    dtype = values.dtype
    if isinstance(dtype, np.dtype):
        if dtype.kind == "O":
            return _describe_objects(values.to_numpy(), plain)
        is_usual = dtype.kind in "biuf" and dtype != np.float16
        return {} if is_usual else {"dtype": encode(dtype)}, dtype.kind != "c"
    if dtype == pd.Series([""]).dtype:
        return {}, True
    note: Note = {"dtype": encode(dtype)}
    if isinstance(dtype, pd.CategoricalDtype):
        note["holds"] = "ordered categories" if dtype.ordered else "categories"
        return note, dtype.categories.inferred_type in ("string", "integer")
    if isinstance(dtype, (pd.PeriodDtype, pd.IntervalDtype)):
        note["holds"] = "periods" if isinstance(dtype, pd.PeriodDtype) else "intervals"
    if pa.types.is_floating(plain.type) and pc.any(pc.is_nan(plain)).as_py():
        return note, False  # A plain table has only one kind of missing value.
    if isinstance(dtype, pd.ArrowDtype):
        return note, dtype.kind in "biufU"
    return note, isinstance(dtype, (pd.StringDtype, pd.DatetimeTZDtype)) or isinstance(values.array, MASKED_ARRAYS)


def _describe_objects(cells: Any, plain: pa.ChunkedArray) -> tuple[Note, bool]:
    is_missing = pd.isna(cells)
    present, gaps = cells[~is_missing], cells[is_missing]
    kinds, gap_kinds = set(map(type, present)), set(map(type, gaps))
    if kinds == {np.ndarray} and gap_kinds <= {_NONE} and pa.types.is_list(plain.type):
        dtypes = {cell.dtype for cell in present}
        if len(dtypes) == 1 and dtypes.pop().kind in "biuf":
            return {}, True
    note: Note = {"dtype": encode(cells.dtype)}
    if len(gap_kinds) == 1 and gaps[0] is not None:
        note["missing"] = encode(gaps[0])
    is_held = _is_held(present, plain.drop_null())
    if any(issubclass(kind, NESTED) for kind in kinds):
        note["holds"] = "nested values"
        if is_text(plain.type):
            note["parse"] = "json"
            with contextlib.suppress(ValueError):
                if repr([*map(json.loads, plain.drop_null().to_pylist())]) == repr(list(present)):
                    return note, gap_kinds <= {_NONE}
    elif kinds & {pd.Period, pd.Interval}:
        note["holds"] = "periods" if pd.Period in kinds else "intervals"
    if kinds == {uuid.UUID}:
        note["parse"] = "uuid"
    elif not is_held and kinds != {decimal.Decimal}:
        note["is_approximate"] = True
    return note, is_held and len(gap_kinds) <= 1


def _is_held(cells: Any, plain: pa.ChunkedArray) -> bool:
    """Whether `plain.to_pylist()` gives the cells back. This saves a second copy of the most common object columns."""
    kinds = set(map(type, cells))
    if kinds == {list} and pa.types.is_list(plain.type):
        return _is_held(list(itertools.chain.from_iterable(cells)), pc.list_flatten(plain))
    if len(kinds) != 1 or plain.null_count or len(plain) != len(cells):
        return not kinds
    return kinds <= {str, bytes, bool, int, float, dt.date} and type(plain[0].as_py()) in kinds
