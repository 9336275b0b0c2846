"""Tells whether two copies of a user's class behave alike: the same code, attributes, helpers and globals."""

from __future__ import annotations

import hashlib
import pickle
import sys
import types
from pathlib import Path
from typing import Any

_LIBRARY_FOLDERS = (str(Path(types.__file__).parent), str(Path(__file__).parents[1]), "<frozen")


def fingerprint_class(kind: type) -> str:
    """Ignores the names of modules and the numbers of lines, which differ between bundles."""
    return hashlib.sha256(repr(_describe(kind, {})).encode()).hexdigest()


def _describe(value: Any, seen: dict[int, object], names: tuple[str, ...] = ()) -> object:
    """`names` are those that the code at hand uses. Only they count among the members of a module."""
    if value is None or type(value) in (str, bytes, int, float, bool):
        return value
    if isinstance(value, (set, frozenset)):
        return sorted(repr(_describe(each, dict(seen))) for each in value)
    if isinstance(value, tuple):
        return [_describe(each, seen) for each in value]
    if isinstance(value, types.CodeType):
        return value.co_code, value.co_names, _describe(value.co_consts, seen)
    if isinstance(value, types.ModuleType) and _is_own(value):
        used = [name for name in names if name in vars(value)]
        return [_describe(vars(value)[name], seen, tuple(n for n in names if n != name)) for name in used]
    if id(value) in seen:
        return getattr(value, "__qualname__", "seen")
    seen[id(value)] = value
    if isinstance(value, types.FunctionType) and _is_own_file(value.__code__.co_filename):
        names, known = _list_names(value.__code__), value.__globals__
        parts = (value.__code__, value.__defaults__, value.__kwdefaults__, value.__closure__)
        return _describe(parts, seen), [_describe(known[name], seen, names) for name in names if name in known]
    return _describe(_list_parts(value), seen)


def _list_parts(value: Any) -> object:
    if isinstance(value, (list, dict)):
        return tuple(value.items() if isinstance(value, dict) else value)
    if isinstance(value, (staticmethod, classmethod, property)):
        return value.fget if isinstance(value, property) else value.__func__
    if isinstance(value, type) and _is_own(sys.modules.get(value.__module__)):
        members = [pair for pair in sorted(vars(value).items()) if callable(pair[1]) or not pair[0].startswith("__")]
        return value.__qualname__, value.__bases__, *members
    if isinstance(value, (type, types.ModuleType, types.FunctionType)) or hasattr(value, "__wrapped__"):
        return getattr(value, "__name__", ""), getattr(value, "__dict__", {}).get("__wrapped__")
    if _is_own(sys.modules.get(type(value).__module__)) and hasattr(value, "__dict__"):
        return type(value), vars(value)
    if isinstance(value, (types.MemberDescriptorType, types.GetSetDescriptorType)):
        return value.__name__
    try:
        is_cell = isinstance(value, types.CellType)
        return value.cell_contents if is_cell else hashlib.sha256(pickle.dumps(value)).digest()
    except Exception:  # For example a cached_property, or an estimator that holds a lambda.
        return type(value).__name__, getattr(value, "__dict__", None)


def _list_names(code: types.CodeType) -> tuple[str, ...]:
    inner = [name for each in code.co_consts if isinstance(each, types.CodeType) for name in _list_names(each)]
    return tuple(name for name in (*code.co_names, *inner) if not name.startswith("__"))


def _is_own(module: types.ModuleType | None) -> bool:
    """A class that has arrived in a pickle may have no module here, and a notebook has no file."""
    return module is None or module.__name__ == "__main__" or _is_own_file(vars(module).get("__file__") or "<frozen")


def _is_own_file(path: str) -> bool:
    return not path.startswith(_LIBRARY_FOLDERS) and {"site-packages", "dist-packages"}.isdisjoint(Path(path).parts)
