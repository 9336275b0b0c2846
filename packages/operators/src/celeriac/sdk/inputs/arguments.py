"""Writes the arguments of a Python operator, and the items of a `for_each`, so that they keep their Python types."""

from __future__ import annotations

import datetime as dt
import enum
import json
import numbers
from collections.abc import Mapping
from pathlib import PurePath
from types import GenericAlias
from typing import Any, get_args, get_origin

from ...values import MOST_LEVELS
from ...values.forms import LARGEST_INTEGER, Form, encode, find_zone_name, restore_json, select_python_types
from ...values.records import holds_class, is_enum, is_record, read_field_hints, unpack_record
from ..display import notify
from ..errors import DagError, Json
from ..expressions import Expression, Item, to_json
from ..frames import Dataset
from ..hints import list_choices


class ArgumentWriter:
    """`changes` gets a sentence for each value that will arrive as another type."""

    def __init__(self, changes: list[str]) -> None:
        self.changes = changes

    def write_call(self, name: str, values: Json, hints: Json) -> tuple[Json, Form]:
        """The `params` of the operator `name`, and their `python_types`. Raises DagError."""
        return _split(
            {key: self._convert(each, hints[key], f"the parameter {key} of {name}") for key, each in values.items()}
        )

    def write_items(self, items: object, hint: object = None) -> tuple[Any, Form]:
        """`hint` is that of the argument that gets the whole item. Without one, only the fields of an item are read."""
        if hint is None and isinstance(items, list | tuple) and items and is_record(type(items[0])):
            hint = type(items[0])
        return _split(self._convert(items, GenericAlias(list, hint) if holds_class(hint) else list, "for_each"))

    def _convert(self, value: Any, hint: object, what: str, level: int = 0) -> Any:
        """A hint takes precedence: a date for a `str` is text, and a tuple for a `list` a list."""
        if level > 2 * MOST_LEVELS:
            raise DagError(f"{what} is nested too deeply, or contains itself")
        choices = [each for each in list_choices(hint) if each is not type(None)]
        wanted, inner = (get_origin(choices[0]) or choices[0], get_args(choices[0])) if len(choices) == 1 else (Any, ())
        if isinstance(value, enum.Enum) and is_enum(wanted):
            return to_json(value, what)
        if is_record(type(value)) and not isinstance(value, Dataset):
            return self._convert_record(value, wanted, what, level + 1)
        converted: Any
        if isinstance(value, Mapping):
            converted = self._convert_mapping(value, inner if len(inner) == 2 else (Any, Any), what, level + 1)
        elif isinstance(value, list | tuple | range) or (
            hasattr(type(value), "tolist") and getattr(value, "ndim", 1) > 0
        ):
            listed = value if isinstance(value, list | tuple | range) else value.tolist()
            items = [self._convert(each, _pick_member(inner, at), what, level + 1) for at, each in enumerate(listed)]
            if wanted is list:
                return items
            converted = tuple(items) if isinstance(value, tuple) else items
        else:
            return self._convert_scalar(value, wanted, what)
        if type(converted) is not type(value):
            self._note_change(what, value, type(converted))
        return converted

    def _convert_record(self, value: Any, wanted: object, what: str, level: int) -> Json:
        """Classes are compared by name, because running a notebook's cell again defines a new one."""
        if (name := type(value).__name__) != getattr(wanted, "__name__", None):
            raise DagError(f"{what} has a {name} in it, which only a type hint can rebuild; hint it as {name}")
        try:
            fields, hints = unpack_record(value), read_field_hints(type(value))
        except ValueError as problem:
            raise DagError(f"in {what}, {problem}") from None
        return {key: self._convert(each, hints[key], what, level) for key, each in fields.items()}

    def _convert_mapping(self, value: Mapping[Any, Any], hints: tuple[Any, ...], what: str, level: int) -> object:
        if any(isinstance(key, Expression | Item) for key in value):
            raise DagError(f"a key of {what} is known only when the DAG runs; pass it as a value")
        of_keys = hints[0] if is_enum(hints[0]) else Any
        keys = [
            str(key) if hints[0] is str else self._convert(key, of_keys, f"a key of {what}", level) for key in value
        ]
        if "<<" in keys:
            raise DagError(f"{what} has the key <<, which merges mappings in a document; rename it")
        try:
            is_distinct = len(encode(dict.fromkeys(keys))[0]) == len(value)
        except ValueError as problem:
            raise DagError(f"{what} has {problem}; rename one") from None
        if not is_distinct:
            raise DagError(f"{what} has two keys that are the same as text; rename one")
        return {key: self._convert(each, hints[1], what, level) for key, each in zip(keys, value.values(), strict=True)}

    def _convert_scalar(self, value: Any, wanted: object, what: str) -> Any:
        if type(value).__name__ == "NaTType":
            raise DagError(f"{what} cannot be NaT; use None")
        is_other_moment = wanted is (dt.date if isinstance(value, dt.datetime) else dt.datetime)
        if wanted in (str, int, float) or is_other_moment:
            return to_json(value, what)
        if not isinstance(value, dt.date | dt.timedelta | PurePath):
            plain = to_json(value, what)
            is_fraction = isinstance(value, numbers.Rational) and isinstance(plain, float)
            if isinstance(value, enum.Enum) or is_fraction or type(value).__name__ in ("datetime64", "timedelta64"):
                self._note_change(what, value, type(plain))
            return plain
        if (
            isinstance(value, dt.datetime)
            and value.tzinfo
            and value.tzinfo.utcoffset(None) is None
            and not find_zone_name(value)
        ):
            self.changes.append(f"{what} has a time zone without a name, so only its offset arrives; use zoneinfo")
        if isinstance(value, dt.date | dt.timedelta) and type(value).__name__ not in (
            "date",
            "datetime",
            "timedelta",
            "Timestamp",
        ):
            self._note_change(what, value, next(each for each in type(value).__mro__ if each.__module__ == "datetime"))
        return value

    def _note_change(self, what: str, value: object, arriving: type) -> None:
        given = type(value).__name__
        self.changes.append(
            f"{what} has the type {given} in it, which arrives as {arriving.__name__}; "
            f"pass that, and build the {given} inside the operator"
        )


def _pick_member(hints: tuple[Any, ...], index: int) -> object:
    """The hint of an item. In a tuple, only a hint that rebuilds a class takes precedence over the item's type."""
    if len(hints) == 1:
        return hints[0]
    member = hints[0] if ... in hints else hints[index] if index < len(hints) else Any
    return member if holds_class(member) else Any


def write_parameters(parameters: Mapping[str, Any]) -> Json:
    """The values of a run. The server keeps a time in UTC and to the millisecond, which may change its hour and day."""
    for name, value in parameters.items():
        if isinstance(value, dt.datetime) and (value.utcoffset() or value.microsecond % 1000):
            notify(
                f"warning: the parameter {name} arrives in UTC and to the millisecond; "
                "for the local time, call astimezone(…) inside the operator"
            )
    values = to_json(parameters, "parameters")
    return {name: json.dumps(value) if _has_long_integer(value) else value for name, value in values.items()}


def _has_long_integer(value: object) -> bool:
    """The server trusts the digits of such a number only in a text, because a JavaScript client would round it."""
    items = value if isinstance(value, list) else [value]
    return any(isinstance(each, int) and abs(each) >= LARGEST_INTEGER for each in items)


def _split(value: object) -> tuple[Any, Form]:
    """YAML itself keeps floats, long integers and the order of keys."""
    plain, form = encode(value)
    return restore_json(plain, form), select_python_types(plain, form)
