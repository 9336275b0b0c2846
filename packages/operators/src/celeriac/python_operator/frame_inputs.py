"""Decides which notes apply to the input of a Python operator, and warns where the code may expect another frame."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pyarrow as pa

from ..context import Context
from ..dataframes import frame_notes
from ..dataframes.containers import find_container
from ..dataframes.frame_codec import encode
from ..dataframes.frame_notes import OBJECT, Note, Notes, drop_place
from ..dataframes.frames import find_nullable_dtype, would_be_rounded
from ..steps.source import Source
from ..tabular.columns import is_text
from ..tabular.decimals import describe_rounding

WARNING_CODE = "frame_changed"
_READS_INDEX = re.compile(r"\.index\b(?!\()|\.at\[|\.loc\[+\d|reset_index\(\)|t_index=True|\.(reindex|idxmax|idxmin)\(")
_CONTAINERS = {
    "series": ("a Series", "pd.Series"),
    "numpy": ("an array", "np.ndarray"),
    "polars": ("a Polars frame", "pl.DataFrame"),
    "polars_lazy": ("a Polars frame", "pl.LazyFrame"),
    "polars_series": ("a Polars series", "pl.Series"),
}
_CHOICE = "Set frames to pandas in the DAG to get pandas' own behaviour, or to plain to keep this one"


def choose_notes(ctx: Context, port: int, table: pa.Table, source: Source, *, is_quiet: bool = False) -> Notes:
    """The notes for `table`, which is the input at `port`.

    They spell out each type that depends on the rows at hand, so that a served operator gets the same for one row.
    """
    stored = frame_notes.read_notes(ctx.table(port).uri, ctx.table(port).sidecar)
    code = f"{source['code'] or source['files'].get(source['file'] or '')} {source['params']}"
    container = ctx.ports("inputs")[port].get("as", "pandas")
    is_pandas = ctx.params["frames"] == "pandas" or container != "pandas"
    notes = stored.copy() if is_pandas else _keep_defaults(stored, code)
    columns = dict(notes.get("columns", {}))
    for name in table.column_names:
        note = columns.get(name, {})
        if "dtype" not in note and "parse" not in note and (chosen := _choose_type(table[name], is_pandas)):
            columns[name] = note | chosen
    notes.update({"is_pandas": is_pandas, "columns": columns})
    if is_quiet:
        return notes
    for name in () if container.startswith("polars") else table.column_names:
        if columns.get(name, {}).get("parse") == "float" and (loss := describe_rounding(name, table[name])):
            advice = "cast the column to a decimal with a declared size to get Decimal objects"
            ctx.warn("value_rounded", f"{loss}; {advice}")
    messages = [f"{loss}. Convert it to a plain type first" for loss in stored.get("losses", [])]
    messages += [] if container.startswith("polars") else _list_losses(table, stored, notes, code)
    returned = find_container(stored)
    if container == "pandas" and returned != "pandas" and ctx.params["frames"] != "plain":
        messages.append(
            f"{_CONTAINERS[returned][0]} is now a DataFrame of pandas. To get it unchanged, give the input the hint "
            f"{_CONTAINERS[returned][1]}, or `as: {returned}` in YAML"
        )
    if is_pandas and (operator := ctx.table(port).sidecar.get(frame_notes.INDEX_FACT)) and _READS_INDEX.search(code):
        messages.append(
            f"{operator} has dropped the unnamed index, so the rows are numbered from 0. Where that frame is returned, "
            "keep the index as a column with reset_index(), or discard it with reset_index(drop=True)"
        )
    is_default = ctx.params["frames"] is None and not is_pandas
    if is_default and (conversions := list(_list_conversions(table, stored, notes, code))):
        messages.append(f"{'; '.join(conversions[:5])}. {_CHOICE}")
    for message in messages:
        ctx.warn(WARNING_CODE, f'in the input "{ctx.ports("inputs")[port]["name"]}", {message}.')
    return notes


def _keep_defaults(stored: Notes, code: str) -> Notes:
    """Without `frames: pandas`, only an unnamed index and the types that have no plain form are restored."""
    noted = stored.get("columns", {})
    columns = {name: drop_place(note) for name, note in noted.items() if "holds" in note}
    # The unnamed index of a Parquet file stays a column.
    levels = {name: note for name, note in noted.items() if "level" in note and not name.startswith("__index_level_")}
    kept = set(stored.get("unnamed_levels", []))
    if all(note.get("label", name) is None and not _expects_column(code, name) for name, note in levels.items()):
        columns |= levels
    else:
        kept -= {note["level"] for note in levels.values()}
    notes: Notes = {"columns": columns, "cells": {n: c for n, c in stored.get("cells", {}).items() if n in columns}}
    if kept:
        notes.update({"index": stored["index"], "kept_levels": sorted(kept)})
    return notes


def _choose_type(column: pa.ChunkedArray, is_pandas: bool) -> Note:
    kind, nullable = column.type, find_nullable_dtype(column)
    if nullable is not None:
        if not is_pandas or would_be_rounded(column):
            return {"dtype": encode(nullable)}
        return {"dtype": OBJECT} if pa.types.is_boolean(kind) else {"parse": "float"}
    if is_pandas and pa.types.is_dictionary(kind):
        return {"dtype": encode(column.to_pandas(use_threads=False).dtype)}
    is_float = is_pandas and pa.types.is_decimal(kind) and not _loses_digits(column)
    return {"parse": "float"} if is_float else {}


def _loses_digits(column: pa.ChunkedArray) -> bool:
    return would_be_rounded(column) or describe_rounding("", column) is not None


def _list_losses(table: pa.Table, stored: Notes, notes: Notes, code: str) -> Iterator[str]:
    for name in table.column_names:
        note, column = notes["columns"].get(name, {}), table[name]
        if name in notes.get("cells", {}) or not _mentions(code, name):
            continue
        if "lost" in note and note.get("holds") != "categories":
            if is_text(column.type) or pa.types.is_nested(column.type):
                lost = note.get("holds", "Python objects")
                yield f'"{name}" no longer holds its {lost}, because {note["lost"]}. Convert it again in this operator'
        elif note.get("is_approximate"):
            yield (
                f'"{name}" has passed through an operator that stores plain values: mixed values now have one type, '
                "and dicts may have gained keys. Pass it directly between Python operators"
            )
        elif notes["is_pandas"] and "dtype" not in stored.get("columns", {}).get(name, {}):
            is_float_in_pandas = column.null_count or pa.types.is_decimal(column.type)
            if is_float_in_pandas and "parse" not in note and _loses_digits(column):
                yield f'"{name}" is not float64 as in pandas, which would round it. Read it as text or as a float'


def _list_conversions(table: pa.Table, stored: Notes, notes: Notes, code: str) -> Iterator[str]:
    """Leaves out the columns that the code does not name, and those that it evidently expects to be converted."""
    for name in table.column_names:
        note, column = stored.get("columns", {}).get(name, {}), table[name]
        applied = notes["columns"].get(name, {})
        if "level" in applied:
            continue
        if "level" in note:
            if note.get("label", name) is None or not _reads_column(code, name):
                yield f'the index is now the column "{name}"'
        elif "label" in note and not _reads_column(code, name):
            yield f'the label of the column "{name}" is now text'
        if "holds" in note or not _mentions(code, name):
            continue
        if (nullable := find_nullable_dtype(column)) is not None and note.get("dtype") != applied["dtype"]:
            yield f'"{name}" is {nullable}, so a comparison with a gap gives NA, and a filter drops that row'
        elif pa.types.is_decimal(column.type) and "dtype" not in note:
            yield f'"{name}" holds Decimal objects, which do not equal floats'
        elif pa.types.is_dictionary(column.type) and column.type.ordered:
            yield f'"{name}" has lost the order of its categories'
        elif note.get("is_approximate"):
            yield f'the objects in "{name}" are now {column.type}'


def _mentions(code: str, name: str) -> bool:
    return name in code and re.search(rf"(?<!\w){re.escape(name)}(?!\w)", code) is not None


def _reads_column(code: str, name: str) -> bool:
    word = re.escape(name)
    return re.search(rf"""[a-z_]\.{word}\b|(\[|set_index\()["']{word}["']""", code) is not None


def _expects_column(code: str, name: str) -> bool:
    """Code that was written for release 0.3 reads the labels of an unnamed index from the column "index"."""
    code = re.sub(r"""(orient ?= ?|axis ?= ?|to_dict\()["']index["']""", "", code)
    is_named = f'"{name}"' in code or f"'{name}'" in code or (name != "index" and f".{name}" in code)
    return is_named and "reset_index()" not in code
