"""Reads ports and parameter schemas from type hints and docstrings."""

from __future__ import annotations

import collections.abc
import datetime
import enum
import inspect
import pathlib
import re
import sys
import types
from collections.abc import Callable
from typing import Annotated, Any, Literal, TypeVar, Union, get_args, get_origin

from ..connections import Connection
from ..steps.step_context import StepContext
from ..values.records import is_enum, is_record
from .errors import DagError, Json
from .frames import Dataset
from .models import Model

# The metrics of a report, as an `@operator` receives or returns them.
Report = Annotated[dict[str, Any], Literal["Report"]]

_T = TypeVar("_T")
# `Object[Vectorizer]` declares a port whose value is pickled. Type checkers see a plain `Vectorizer`.
Object = Annotated[_T, Literal["Object"]]

# The `as` of a Table port, by the package and the name of its hint.
_CONTAINERS = {
    ("pandas", "DataFrame"): "pandas",
    ("pandas", "Series"): "series",
    ("numpy", "ndarray"): "numpy",
    ("numpy", "NDArray"): "numpy",
    ("polars", "DataFrame"): "polars",
    ("polars", "LazyFrame"): "polars_lazy",
    ("polars", "Series"): "polars_series",
}
EMPTY = inspect.Parameter.empty
_TYPES: dict[object, str] = {
    str: "string",
    bool: "boolean",
    int: "integer",
    float: "number",
    type(None): "null",
    datetime.date: "string",
    datetime.datetime: "string",
    list: "array",
    tuple: "array",
    collections.abc.Sequence: "array",
    collections.abc.Iterable: "array",
    dict: "object",
    collections.abc.Mapping: "object",
}
_SECTION = re.compile(r"^(?:(?:Args|Arguments|Parameters|Attributes|Returns|Raises|Examples?):?$|:\w+[^:\n]*:)", re.M)


def resolve_hint(hint: object, owner: Callable[..., Any]) -> Any:
    """Evaluates a hint that is a string. The names of port types may have been imported only for type checkers."""
    if not isinstance(hint, str):
        return hint
    function = inspect.unwrap(owner)
    names = getattr(function, "__globals__", None) or getattr(sys.modules.get(owner.__module__), "__dict__", {})
    pandas, numpy, polars = map(_imitate_package, ("pandas", "numpy", "polars"))
    known = {"pd": pandas, "pandas": pandas, "np": numpy, "npt": numpy, "numpy": numpy, "pl": polars, "polars": polars}
    known |= vars(pandas) | vars(numpy) | {"Path": pathlib.Path, "Model": Model, "Report": Report, "Object": Object}
    known |= {"StepContext": StepContext, "Connection": Connection}
    try:
        return resolve_hint(eval(hint, known | names), owner)
    except (NameError, AttributeError, SyntaxError, TypeError) as problem:
        raise DagError(f"the type hint {hint} cannot be read ({problem}); import its names at the top") from None


def _imitate_package(package: str) -> Any:
    members = {"__module__": package, "__class_getitem__": lambda kind, _: kind}
    return types.SimpleNamespace(**{name: type(name, (), members) for owner, name in _CONTAINERS if owner == package})


def list_choices(hint: object) -> list[Any]:
    """The members of a union, without what `Annotated` adds."""
    if get_origin(hint) in (Union, types.UnionType):
        return [choice for member in get_args(hint) for choice in list_choices(member)]
    return list_choices(get_args(hint)[0]) if get_origin(hint) is Annotated and hint != Report else [hint]


def find_container(hint: object) -> str | None:
    """In a union, a pandas DataFrame takes precedence."""
    kinds = [get_origin(choice) or choice for choice in list_choices(hint)]
    names = [(getattr(kind, "__module__", "").partition(".")[0], getattr(kind, "__name__", "")) for kind in kinds]
    return next((container for name, container in _CONTAINERS.items() if name in names), None)


def find_port_type(hint: object) -> str | None:
    members = get_args(hint) if get_origin(hint) in (Union, types.UnionType) else [hint]
    if any(Literal["Object"] in getattr(member, "__metadata__", ()) for member in members):
        return "Object"
    choices = [choice for choice in list_choices(hint) if choice is not type(None)]
    if choices == [pathlib.Path]:
        return "Files"
    for choice in choices:
        # `Any | np.ndarray` is a parameter.
        if (container := find_container(choice)) and (container == "pandas" or choices[0] not in (Any, object)):
            return "Table"
        if choice is Model or choice == Report:
            return "Model" if choice is Model else "Report"
    return None


def describe_type(hint: object, name: str) -> Json:
    """The JSON Schema for a parameter. A type that would arrive as another one, such as a set, is refused."""
    kinds: list[str] = []
    schema: Json = {}
    choices = list_choices(hint)
    for choice in choices:
        origin, arguments = get_origin(choice) or choice, get_args(choice)
        if choice in (Any, object, EMPTY):
            return {}
        if choice is Connection:
            kinds.append("string")
            schema["x-connection"] = True
            if allowed := [each for note in getattr(hint, "__metadata__", ()) for each in get_args(note)]:
                schema["enum"] = allowed
        elif origin is Literal and all(type(value) in _TYPES for value in arguments):
            kinds += [_TYPES[type(value)] for value in arguments]
            if all(get_origin(other) is Literal or other is type(None) for other in choices):
                schema["enum"] = [*schema.get("enum", []), *arguments]
        elif (is_enum(choice) or is_record(choice)) and sum(each is not type(None) for each in choices) > 1:
            raise DagError(
                f"{name} can be {choice.__name__} or None, but nothing else: its hint must tell what to build"
            )
        elif is_enum(choice) and all(isinstance(each.value, str | int | float) for each in choice):
            kinds += [_TYPES[type(each.value)] for each in choice]
            schema |= {} if issubclass(choice, enum.Flag) else {"enum": [each.value for each in choice]}
        elif is_record(choice) and choice is not Dataset:
            kinds.append("object")
        elif origin in _TYPES:
            kinds.append(_TYPES[origin])
            is_uniform = len(arguments) == 1 or arguments[1:] == (...,)
            if kinds[-1] == "array" and is_uniform and (items := describe_type(arguments[0], name)):
                if "x-connection" in items:
                    raise DagError(f"{name} cannot be a list of connections; name them in @operator(connections=[…])")
                schema["items"] = items
        else:
            raise DagError(
                f"the parameter {name} cannot have the type {inspect.formatannotation(choice)}; use pandas.DataFrame, "
                "str, int, float, bool, date, datetime, Literal, list, tuple, dict, a dataclass, or an Enum of strings "
                "or numbers. To get it from another "
                "operator, use a Series, an array, a Polars frame, a Path, celeriac.Model for a model, "
                "or celeriac.Object[…] for anything else"
            )
    kinds = list(dict.fromkeys(kinds))
    if "enum" in schema and "null" in kinds and None not in schema["enum"]:
        schema["enum"].append(None)
    return {"type": kinds[0] if len(kinds) == 1 else kinds, **schema}


def is_value(hint: object) -> bool:
    """Whether a result of this type can travel as a value."""
    try:
        return bool(describe_type(hint, "result"))
    except DagError:
        return False


def infer_hint(default: object) -> object:
    """The type of a parameter without a hint. A default of 1 does not rule out 1.5."""
    if isinstance(default, tuple):
        return Any
    return float if type(default) is int else type(default) if default is not None and type(default) in _TYPES else Any


def read_summary(docstring: str) -> str:
    return " ".join(_SECTION.split(docstring)[0].split("\n\n")[0].split())


def read_description(docstring: str, name: str, hint: object) -> str:
    """From `Annotated[float, "…"]`, or from a docstring in the style of Google, NumPy or Sphinx."""
    for note in getattr(hint, "__metadata__", ()):
        if isinstance(note, str):
            return note
    heads = (rf":param (?:\S+ )?{name}:", rf"{name}(?: \(.*?\))?:", rf"{name}(?: :.*)?$")
    # Lines that are indented further continue the description.
    found = re.search(rf"^( *)(?:{'|'.join(heads)})(.*(?:\n\1 +\S.*)*)", docstring, re.M)
    return " ".join(found[2].split()) if found else ""
