"""Splits a value into plain JSON and its form, which holds what JavaScript and jsonb would lose. See ADR 0039.

The twin of this module is packages/core/src/encoding/value-form.ts. Both pass test/data/value-forms.json.
"""

from __future__ import annotations

import datetime as dt
import json
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path, PurePath
from typing import Any, Union

from ..runtime.compat import parse_datetime

Form = Union[str, dict[str, Any], None]

# JavaScript reads numbers as doubles.
LARGEST_INTEGER = 2**53
_FLOATS = ("float", "negative_zero")


def encode(value: Any) -> tuple[Any, Form]:
    """Raises ValueError if two keys of a mapping are the same as text. A value of an unknown type is left as it is."""
    if isinstance(value, Mapping):
        return _encode_mapping(value)
    if isinstance(value, (list, tuple)):
        items = [encode(item) for item in value]
        form = join_parts({str(index): part for index, (_, part) in enumerate(items)})
        return [plain for plain, _ in items], (form | {"type": "tuple"} if isinstance(value, tuple) else form or None)
    if isinstance(value, float):
        return (0.0, "negative_zero") if str(value) == "-0.0" else (value, "float")
    if isinstance(value, int) and abs(value) > LARGEST_INTEGER:
        return str(value), "integer"
    if isinstance(value, dt.datetime):
        kind = "timestamp" if isinstance(value, getattr(sys.modules.get("pandas"), "Timestamp", ())) else "datetime"
        return value.isoformat(), f"{kind} {find_zone_name(value) or ''}".strip()
    if isinstance(value, dt.date):
        return value.isoformat(), "date"
    if isinstance(value, dt.timedelta):
        return value.total_seconds(), "timedelta"
    return (value.as_posix(), "path") if isinstance(value, PurePath) else (value, None)


def decode(plain: Any, form: Form) -> Any:
    """A new copy of the value. A form that does not fit is ignored, because the document may have been edited."""
    if isinstance(plain, dict):
        keys = _read_note(form, "keys")
        return {
            _decode_key(key, part_of(keys, key)): decode(plain[key], part_of(form, key)) for key in _order(plain, form)
        }
    if isinstance(plain, list):
        items = [decode(item, part_of(form, index)) for index, item in enumerate(plain)]
        return tuple(items) if _read_note(form, "type") == "tuple" else items
    if not isinstance(form, str):
        return plain
    try:
        return _decode_text(plain, form) if isinstance(plain, str) else _decode_number(plain, form)
    except ValueError:
        return plain


def restore_json(plain: Any, form: Form, *, floats: bool = True) -> Any:
    """Like `decode`, but only for what Python's `json` keeps: floats, long integers and the order of keys."""
    if form is None:
        return plain
    if isinstance(plain, dict):
        return {key: restore_json(plain[key], part_of(form, key), floats=floats) for key in _order(plain, form)}
    if isinstance(plain, list):
        return [restore_json(item, part_of(form, index), floats=floats) for index, item in enumerate(plain)]
    return decode(plain, form) if _is_integer(form) or (floats and form in _FLOATS) else plain


def select_python_types(plain: Any, form: Form) -> Form:
    """The part of a form that `restore_json` leaves out."""
    if not isinstance(form, dict):
        return None if _is_integer(form) or form in _FLOATS else form
    entries = plain.items() if isinstance(plain, dict) else enumerate(plain) if isinstance(plain, list) else ()
    parts = {str(key): select_python_types(item, part_of(form, key)) for key, item in entries}
    return {note: form[note] for note in ("type", "keys") if note in form} | join_parts(parts) or None


def part_of(form: Form, key: str | int) -> Form:
    return form.get(f".{key}", form.get("each")) if isinstance(form, dict) else None


def join_parts(parts: Mapping[str, Form]) -> dict[str, Any]:
    """The form that most parts share is written once, so that a long list has a short form."""
    counts = Counter(json.dumps(part) for part in parts.values() if part is not None)
    usual = next((json.loads(text) for text, count in counts.items() if count > max(2, len(parts) / 2)), None)
    others = {f".{key}": part for key, part in parts.items() if part != usual}
    return others if usual is None else {"each": usual, **others}


def find_zone_name(moment: dt.datetime) -> str | None:
    """zoneinfo calls the name `key`, and pytz calls it `zone`."""
    return getattr(moment.tzinfo, "key", None) or getattr(moment.tzinfo, "zone", None)


def _encode_mapping(value: Mapping[Any, Any]) -> tuple[dict[str, Any], Form]:
    plain: dict[str, Any] = {}
    parts: dict[str, Form] = {}
    keys: dict[str, Form] = {}
    for key, item in value.items():
        text, key_form = encode(key)
        if not isinstance(text, str):
            text, key_form = json.dumps(text), key_form or "json"
        if text in plain:
            raise ValueError(f"two keys that are the same as text, {text}")
        (plain[text], parts[text]), keys[text] = encode(item), key_form
    notes = {"order": list(plain) if len(plain) > 1 else None, "keys": join_parts(keys)}
    return plain, join_parts(parts) | {name: note for name, note in notes.items() if note} or None


def _is_integer(form: Form) -> bool:
    return isinstance(form, str) and form.partition(" ")[0] == "integer"


def _read_note(form: Form, name: str) -> Any:
    return form.get(name) if isinstance(form, dict) else None


def _order(plain: dict[str, Any], form: Form) -> list[str]:
    return [key for key in dict.fromkeys([*(_read_note(form, "order") or ()), *plain]) if key in plain]


def _decode_key(text: str, form: Form) -> Any:
    try:
        return decode(
            json.loads(text) if isinstance(form, dict) or form in ("json", "timedelta", *_FLOATS) else text, form
        )
    except ValueError:
        return text


def _decode_number(number: Any, form: str) -> Any:
    if type(number) not in (int, float):
        return number
    if form in _FLOATS:
        return -0.0 if form == "negative_zero" and number == 0 else float(number)
    kind, _, digits = form.partition(" ")
    if kind == "integer" and digits and float(digits) == float(number):
        return int(digits)
    return dt.timedelta(seconds=number) if form == "timedelta" else number


def _decode_text(text: str, form: str) -> Any:
    kind, _, zone = form.partition(" ")
    if kind == "timestamp":
        import pandas as pd

        stamp = pd.Timestamp(text)
        return stamp.tz_convert(zone) if zone and stamp.tzinfo else stamp
    if kind == "datetime":
        moment = parse_datetime(text)
        return _place_in_zone(moment, zone) if zone and moment.tzinfo else moment
    if kind == "date":
        return dt.date.fromisoformat(text)
    return int(text) if kind == "integer" else Path(text) if kind == "path" else text


def _place_in_zone(moment: dt.datetime, name: str) -> dt.datetime:
    """`astimezone` alone would move a time that the clocks skip in spring."""
    from zoneinfo import ZoneInfo

    readings = (moment.replace(tzinfo=ZoneInfo(name), fold=fold) for fold in (0, 1))
    return next((each for each in readings if each.utcoffset() == moment.utcoffset()), None) or moment.astimezone(
        ZoneInfo(name)
    )
