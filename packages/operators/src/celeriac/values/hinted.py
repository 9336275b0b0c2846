"""Lets a type hint take precedence over the type of an item or an upstream value, which the SDK cannot see."""

from __future__ import annotations

import datetime as dt
import re
from typing import Any

from .forms import encode

_OPTIONAL = re.compile(r"(?:\w+\.)?Optional\[(.*)\]|(.*) \| None")
_HINT = re.compile(r"(?:\w+\.)*(\w+)(?:\[(.*)\])?")


def follow_hint(value: Any, hint: str) -> Any:
    """A date for a `str` becomes text, and a tuple for a `list` a list. `hint` is the text of the annotation."""
    optional = _OPTIONAL.fullmatch(hint)
    found = _HINT.fullmatch(optional[1] or optional[2] if optional else hint)
    if found is None or found[1] == "Union" or "] | " in found[0].replace("] | None", ""):
        return value
    name, inner = found[1].lower(), found[2] or ""
    if name == "tuple":  # Each member has its own hint.
        return value
    if isinstance(value, (list, tuple)):
        items = [follow_hint(item, inner) for item in value]
        return items if name == "list" else type(value)(items)
    if isinstance(value, dict):
        of_keys, _, of_items = inner.partition(",")
        keys = list(encode(dict.fromkeys(value))[0] if of_keys == "str" else value)
        return {keys[index]: follow_hint(item, of_items.strip()) for index, item in enumerate(value.values())}
    if name in ("str", "int", "float"):
        return value if isinstance(value, (int, float)) else encode(value)[0]
    if isinstance(value, dt.datetime):
        return value.date() if name == "date" else value
    return dt.datetime.combine(value, dt.time()) if name == "datetime" and isinstance(value, dt.date) else value
