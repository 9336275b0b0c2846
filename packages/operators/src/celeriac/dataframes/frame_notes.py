"""What pandas knows about a table beyond its plain columns. Only Python operators and the SDK apply it.

The notes on columns hold for any rows, and are in the sidecar. The others hold only for the very rows that a Python
operator returned, and are in a file that no other table inherits. See ADR 0040.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

import pyarrow as pa

from ..errors import ArtifactNotFound
from ..storage import storage, uris

FILE = "frame.json.zst"
# The sidecar holds the notes as text, because the scheduler would round their numbers on the way to the SDK.
FACT = "pandas"
HASH_FACT = "frame_hash"
# Only for an unnamed index of integers, which has no column: the operator that dropped it, or None while it is there.
INDEX_FACT = "index_dropped_by"
LARGEST_SHARED_NOTE = 32_000
# The scheduler reads no sidecar of more than 1 MiB.
MOST_SHARED_BYTES = 256_000
# The dtype `object` and NaN, as `steps.frame_codec` writes them.
OBJECT, NAN = ["dtype", "O"], ["float", "nan"]

Sidecar = Mapping[str, Any]


class Note(TypedDict, total=False):
    """About one plain column. Values of the type Any are encoded by `steps.frame_codec`."""

    dtype: Any
    missing: Any  # The value in the gaps of an object column, if not None.
    parse: str  # A parser of `steps.frame_columns`.
    holds: str  # Such as "periods". A column with this key keeps its type without `frames: pandas` too.
    is_approximate: bool  # Only `cells` has its exact values.
    label: Any  # If it is not the column's name.
    level: int  # The column is this level of the index.
    lost: str  # Why it no longer has its type.
    default_name: str  # The name that it got because the Series or array had none.
    numpy: Any  # The dtype of an array, if the plain type does not imply it.
    row_shape: list[int]  # On the first column of a matrix: the shape of a row.
    record: Any  # On the first column of a record array: the dtype of a row.
    polars: Any  # An empty column of its dtype in Polars.


class Notes(TypedDict, total=False):
    is_pandas: bool  # Whether `frames: pandas` applies.
    columns: dict[str, Note]
    changed: list[str]  # Of a served operator: the parsed columns that it does not pass on as they are.
    cells: dict[str, Any]  # The columns that the plain table does not hold exactly.
    index: Any
    kept_levels: list[int]  # The levels of `index` that a reader gets, if not all.
    unnamed_levels: list[int]
    labels: Any
    attrs: Any
    refuses_duplicates: bool
    was_series: bool
    container: str  # What was returned, if it was not from pandas. See `containers`.
    array: dict[str, Any]  # The shape and the memory order.
    nans: dict[str, Any]  # By column of Polars, a bit for each row that is NaN instead of null.
    losses: list[str]


def drop_rows(notes: Notes) -> Notes:
    """The notes that also hold for other rows."""
    return {"is_pandas": notes.get("is_pandas", False), "columns": notes.get("columns", {})}


def describe_columns(columns: Mapping[str, Note], *, is_pandas: bool = False) -> dict[str, Any]:
    """The facts for a sidecar."""
    return {FACT: json.dumps({"is_pandas": is_pandas, "columns": columns})} if columns or is_pandas else {}


def describe_parquet(schema: pa.Schema, rename: Mapping[str, str]) -> dict[str, Any]:
    """The facts for the rows of a file in which pandas has recorded its index and its nullable types."""
    columns: dict[str, Note] = {}
    try:
        recorded = schema.pandas_metadata or {"columns": []}
        for column in recorded["columns"]:
            name, dtype, note = column["field_name"], column["numpy_type"], Note()
            if re.fullmatch(r"U?Int\d+|Float\d+|boolean|string", dtype):
                note["dtype"] = ["dtype", dtype]
            if name in recorded["index_columns"]:
                note["level"] = recorded["index_columns"].index(name)
                if column["name"] is None:
                    note["label"] = None
            if note:
                columns[rename.get(name, name)] = note
    except (ValueError, KeyError, TypeError):  # Other programs imitate this metadata.
        return {}
    return describe_columns(columns)


def describe_dropped_index(inputs: Sequence[Sidecar], operator: str) -> dict[str, Any]:
    """The facts for a table that `operator` has made of `inputs` without their index."""
    return next(({INDEX_FACT: each[INDEX_FACT] or operator} for each in inputs if INDEX_FACT in each), {})


def write_notes(place: str, notes: Notes) -> dict[str, Any]:
    """Returns the facts for the sidecar. Their hash makes the file part of a cache key."""
    columns = notes.get("columns", {})
    shared, room = dict(columns), MOST_SHARED_BYTES
    for size, name in sorted((len(json.dumps(note)), name) for name, note in columns.items() if "holds" in note):
        room -= size
        if size > LARGEST_SHARED_NOTE or room < 0:
            shared[name] = mark_lost(columns[name], "it has too many of them")
    facts = describe_columns(shared, is_pandas=notes.get("is_pandas", False))
    if set(notes.get("unnamed_levels", [])).difference(note.get("level") for note in columns.values()):
        facts[INDEX_FACT] = None
    if shared == columns and not any(value for key, value in notes.items() if key not in drop_rows(notes)):
        return facts
    content = pa.compress(json.dumps(notes, separators=(",", ":")).encode(), "zstd", asbytes=True)
    storage.write_bytes(uris.join(place, FILE), content)
    return facts | {HASH_FACT: "sha256:" + hashlib.sha256(content).hexdigest()}


def read_notes(uri: str, sidecar: Sidecar) -> Notes:
    if HASH_FACT not in sidecar:
        return read_shared_notes(sidecar)
    try:
        return parse_file(storage.read_bytes(uris.join(uri, FILE)))
    except FileNotFoundError:
        raise ArtifactNotFound(f"the table {uri} has no {FILE}; rerun the operator that made it", uri=uri) from None


def parse_file(content: bytes) -> Notes:
    notes: Notes = json.loads(pa.input_stream(pa.py_buffer(content), compression="zstd").read())
    return notes


def read_shared_notes(sidecar: Sidecar) -> Notes:
    """The notes in the sidecar. For the rows of a file, they include the habits of pandas' reader of that format."""
    notes: Notes = json.loads(sidecar[FACT]) if FACT in sidecar else {"columns": {}}
    source = sidecar.get("source")
    kind = source.get("format") if isinstance(source, dict) else None
    for column in sidecar["columns"] if kind else ():
        name, dtype, nulls = column["name"], column["dtype"], column.get("nulls")
        if kind == "parquet" and dtype.startswith("decimal"):
            notes["columns"].setdefault(name, {"dtype": OBJECT})
        elif kind == "csv" and nulls and dtype == "boolean":
            notes["columns"][name] = {"dtype": OBJECT, "missing": NAN}
        elif kind == "csv" and nulls and dtype == "string" and nulls == sidecar["rows"]:
            notes["columns"][name] = {"parse": "empty"}
    return notes


def mark_lost(note: Note, reason: str) -> Note:
    """Keeps only what a reader needs for its warning."""
    lost: Note = {"lost": note.get("lost", reason)}
    if "holds" in note:
        lost["holds"] = note["holds"]
    return lost if "holds" in note or "lost" in note or note.get("parse", "empty") != "empty" else {}


def merge_notes(notes: Sequence[Note], reason: str) -> Note:
    """The note on a column whose cells come from several columns."""
    if all(note == notes[0] for note in notes):
        return notes[0]
    return next(filter(None, (mark_lost(note, reason) for note in notes)), Note())


def drop_place(note: Note) -> Note:
    """The note for an ordinary column that goes by its plain name."""
    note = note.copy()
    note.pop("label", None)
    note.pop("level", None)
    return note


def replace_type(note: Note, other: Note) -> Note:
    """The label and the level of `note`, with the type of `other`."""
    replaced = drop_place(other)
    if "label" in note:
        replaced["label"] = note["label"]
    if "level" in note:
        replaced["level"] = note["level"]
    return replaced
