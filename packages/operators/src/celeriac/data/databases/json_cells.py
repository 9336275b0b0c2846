"""Spells dicts and lists as text, for columns of JSON and for PostgreSQL's arrays."""

from __future__ import annotations

import datetime as dt
import json
import math
import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

import numpy as np
import pyarrow as pa

from ...artifacts.tables import TableArtifact
from ...dataframes.frame_notes import read_notes
from .target import TargetColumn

# MariaDB's JSON is LONGTEXT, and SQLite's is any text.
TAKES_JSON = re.compile(r"jsonb?|(medium|long)?text|no type", re.IGNORECASE)


def read_exact_cells(table: TableArtifact) -> dict[str, Any]:
    """The nested columns as a Python operator returned them. Arrow gives each dict the keys of all the others."""
    nested = [field.name for field in table.schema if pa.types.is_nested(field.type)]
    cells = read_notes(table.uri, table.sidecar).get("cells", {}) if nested else {}
    if cells.keys().isdisjoint(nested):
        return {}
    from ...dataframes.frame_codec import decode

    return {name: decode(cells[name]) for name in nested if name in cells}


def spell_nested(values: pa.Array, column: TargetColumn, exact: Any = None) -> pa.Array:
    """Returns other values, and those for a column of another type, as they are."""
    if not pa.types.is_nested(values.type):
        return values
    is_array = column.declared.endswith("[]") and not (pa.types.is_struct(values.type) or pa.types.is_map(values.type))
    if not is_array and not TAKES_JSON.fullmatch(column.declared):
        return values
    spell = _spell_array if is_array else _spell_json
    texts = (
        spell(_read_cell(cell) if exact is None else exact[row]) if cell.is_valid else None
        for row, cell in enumerate(values)
    )
    return pa.array(texts, pa.string())


def _read_cell(cell: pa.Scalar) -> Any:
    """`as_py` would turn a map into a list of pairs."""
    if not cell.is_valid or not pa.types.is_nested(cell.type):
        return cell.as_py()
    if pa.types.is_map(cell.type):
        return {entry[0].as_py(): _read_cell(entry[1]) for entry in cell.values}
    if pa.types.is_struct(cell.type):
        return {name: _read_cell(each) for name, each in cell.items()}
    return [_read_cell(each) for each in cell.values]


def _spell_json(value: Any) -> str:
    """`json.dumps` cannot write a decimal as a number, and its NaN is no JSON."""
    value = _simplify(value)
    if isinstance(value, Mapping):
        entries = (f"{_spell_json(str(_simplify(key)))}: {_spell_json(each)}" for key, each in value.items())
        return "{" + ", ".join(entries) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(_spell_json, value)) + "]"
    return str(value) if isinstance(value, Decimal) else json.dumps(value, ensure_ascii=False)


def _spell_array(value: Any) -> str:
    value = _simplify(value)
    if isinstance(value, list):
        return "{" + ",".join(map(_spell_array, value)) + "}"
    if value is None:
        return "NULL"
    text = value if isinstance(value, str) else _spell_json(value)
    return '"' + re.sub(r'["\\]', r"\\\g<0>", text) + '"'


def _simplify(value: Any) -> Any:
    if isinstance(value, (np.ndarray, list, tuple, set, frozenset)):
        return list(value)
    if isinstance(value, np.generic):
        value = value.astype("datetime64[us]").item() if isinstance(value, np.datetime64) else value.item()
    if type(value).__name__ in ("NAType", "NaTType") or (isinstance(value, (float, Decimal)) and math.isnan(value)):
        return None
    if isinstance(value, (dt.date, dt.time)):
        return value.isoformat()
    if isinstance(value, bytes):
        return "\\x" + value.hex()
    return value if value is None or isinstance(value, (Mapping, str, int, float, Decimal)) else str(value)
