"""Dataclasses and enums travel as plain values. The type hint of the receiving function rebuilds them."""

from __future__ import annotations

import dataclasses
import datetime as dt
import enum
import inspect
import sys
import types
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Any, Union, get_args, get_origin, get_type_hints
from uuid import UUID

from ..runtime.compat import parse_datetime, zip

_UNIONS = (Union, getattr(types, "UnionType", Union))


def is_enum(hint: object) -> bool:
    return isinstance(hint, enum.EnumMeta)


def is_record(hint: object) -> bool:
    return inspect.isclass(hint) and dataclasses.is_dataclass(hint)


def unpack_record(record: Any) -> dict[str, Any]:
    """The arguments that build the dataclass again. Raises ValueError if they would build another one."""
    fields = dataclasses.fields(record)
    given = {each.name: getattr(record, each.name) for each in fields if each.init}
    try:
        again = type(record)(**given)
    except TypeError:
        again = None
    if any(repr(getattr(again, each.name, ...)) != repr(getattr(record, each.name, ...)) for each in fields):
        raise ValueError(f"{type(record).__name__} changes when it is built again from its fields; pass a dict")
    return given


def read_field_hints(kind: Any) -> dict[str, Any]:
    """The hints of the fields that the dataclass is built from."""
    hints = {}
    for each in dataclasses.fields(kind):
        owner = next((base for base in kind.__mro__ if each.name in getattr(base, "__annotations__", ())), kind)
        names = getattr(sys.modules.get(owner.__module__), "__dict__", {})
        if each.init:
            hints[each.name] = evaluate_hint(each.type, {**vars(kind), **names, kind.__name__: kind})
    return hints


def evaluate_hint(hint: object, names: dict[str, Any]) -> Any:
    """A hint stays as it is if it uses a name that was imported only for type checkers."""
    try:
        return get_type_hints(types.SimpleNamespace(__annotations__={"hint": hint}), names, {})["hint"]
    except (NameError, AttributeError, SyntaxError, TypeError):
        return hint


def holds_class(hint: object) -> bool:
    """Whether the hint has a dataclass or an enum anywhere in it."""
    return is_enum(hint) or is_record(hint) or any(map(holds_class, get_args(hint)))


def rebuild(value: Any, hint: Any) -> Any:
    """Raises ValueError or TypeError if the value does not fit one of the classes."""
    origin, inner = get_origin(hint) or hint, get_args(hint)
    if value is None:
        return None
    if origin is Annotated or origin in _UNIONS:
        choices = inner[:1] if origin is Annotated else [each for each in inner if each is not type(None)]
        return rebuild(value, choices[0]) if len(choices) == 1 else value
    if is_enum(hint):
        return hint(value)
    if isinstance(value, dict) and is_record(hint):
        hints = read_field_hints(hint)
        return hint(**{name: rebuild(each, hints.get(name)) for name, each in value.items()})
    if isinstance(value, dict) and len(inner) == 2:
        return {rebuild(key, inner[0]): rebuild(each, inner[1]) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        is_fixed = origin is tuple and inner and ... not in inner
        members = inner if is_fixed else (inner[:1] or (None,)) * len(value)
        items = [rebuild(each, member) for each, member in zip(value, members, strict=True)]
        return tuple(items) if origin is tuple else type(value)(items)
    if isinstance(value, str) and hint in (dt.date, dt.datetime):
        return parse_datetime(value) if hint is dt.datetime else parse_datetime(value).date()
    return hint(str(value)) if hint in (Path, Decimal, UUID) else value
