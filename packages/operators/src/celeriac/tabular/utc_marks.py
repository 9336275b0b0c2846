"""Reading a file turns times with offsets into bare times in UTC. Two facts of a table tell those from local times.

utc_columns      These had offsets.
local_columns    These never had any. Without this fact, that holds for all others. With it, the others are in doubt.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

import pyarrow as pa

_FACTS = ("utc_columns", "local_columns")
_PARQUET_KEY = "celeriac.times"


def is_bare_time(kind: pa.DataType) -> bool:
    return pa.types.is_timestamp(kind) and kind.tz is None


def has_marks(facts: Mapping[str, Any]) -> bool:
    return bool(facts.get("utc_columns")) or "local_columns" in facts


def was_converted(facts: Mapping[str, Any], name: str) -> bool | None:
    """None if that is in doubt."""
    if name in facts.get("utc_columns", ()):
        return True
    return False if name in facts.get("local_columns", [name]) else None


def add_zones(schema: pa.Schema, facts: Mapping[str, Any]) -> pa.Schema:
    """Gives the zone UTC to the converted times, for a place that cannot store these facts."""
    zoned = [field.name for field in schema if is_bare_time(field.type) and was_converted(facts, field.name)]
    return pa.schema([f.with_type(pa.timestamp(f.type.unit, "UTC")) if f.name in zoned else f for f in schema])


def describe_marks(converted: Mapping[str, bool | None]) -> dict[str, Any]:
    return {
        "utc_columns": [name for name, mark in converted.items() if mark],
        "local_columns": [name for name, mark in converted.items() if mark is False],
    }


def encode_marks(facts: Mapping[str, Any]) -> dict[str, str]:
    """Gives metadata for a Parquet file."""
    return {_PARQUET_KEY: json.dumps({key: facts[key] for key in _FACTS if key in facts})} if has_marks(facts) else {}


def decode_marks(schema: pa.Schema, rename: Mapping[str, str]) -> dict[str, Any]:
    try:
        stored = json.loads((schema.metadata or {}).get(_PARQUET_KEY.encode(), "{}"))
        return {key: [rename.get(name, name) for name in stored[key]] for key in _FACTS if key in stored}
    except (ValueError, TypeError):
        return describe_marks({})
