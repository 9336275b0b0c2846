"""The values that an operator passes to others, which read them as `${{ operators.ID.NAME }}`.

The SDK imports this module, so it imports no library. A value of NumPy, pandas or Arrow implies that they are loaded.
"""

from __future__ import annotations

import datetime as dt
import decimal
import enum
import json
import math
import re
import sys
import uuid
from collections.abc import Collection, Mapping, Sized
from pathlib import PurePath
from typing import Any

from ..errors import InvalidValue
from ..runtime.compat import zip
from .forms import LARGEST_INTEGER as LARGEST_INTEGER
from .forms import encode
from .records import is_record, unpack_record

# The same as `maxValuesBytes` and `maxItemListsBytes` in packages/core.
MOST_BYTES = 200_000
MOST_ITEM_BYTES = 8_000_000
MOST_LEVELS = 32
LONGEST_NAME = 200
UNSTORABLE = re.compile("[\0\ud800-\udfff]")


class Values:
    """The values of one attempt, as `to_json` gives them. Setting a name again replaces its value."""

    def __init__(self, item_lists: Collection[str] = ()) -> None:
        """`item_lists` names the lists that a `for_each` repeats over, which have room of their own."""
        self._item_lists = item_lists
        self._list_sizes: dict[str, int] = {}
        self.by_name: dict[str, Any] = {}
        self._sizes: dict[str, int] = {}
        self._bytes = len("{")

    def set(self, name: str, value: object) -> None:
        """Raises InvalidValue, and changes nothing, if the value would not arrive as it is."""
        if not isinstance(name, str) or not 0 < len(name) <= LONGEST_NAME or UNSTORABLE.search(name):
            raise InvalidValue(f"the name of a value must be a text of 1 to {LONGEST_NAME} characters: {name!r:.80}")
        if name == "__proto__":
            raise InvalidValue("a value cannot be named __proto__; choose another name")
        converted = to_json(value, f'the value "{name}"')
        try:
            plain, _ = encode(converted)
        except ValueError as problem:
            raise InvalidValue(f'the value "{name}" has {problem}; rename one') from None
        size = len(json.dumps({name: plain}, ensure_ascii=False, separators=(",", ":")).encode()) - len("{")
        list_size = size if name in self._item_lists and isinstance(converted, list) else 0
        if sum((self._list_sizes | {name: list_size}).values()) > MOST_ITEM_BYTES:
            raise InvalidValue(
                f'the list "{name}" is too large: {size:,} bytes, and the lists of a for_each may have '
                f"{MOST_ITEM_BYTES:,}; keep only the columns that the items need"
            )
        size -= list_size
        total = self._bytes - self._sizes.get(name, 0) + size
        if total > MOST_BYTES:
            raise _too_large(f'the value "{name}"', f"{total:,} bytes")
        self.by_name[str(name)], self._sizes[name], self._bytes = converted, size, total
        if name in self._item_lists:
            self._list_sizes[name] = list_size


def describe_lost_digits(value: object) -> str | None:
    """Values and metrics hold a decimal as a float. Returns a clause about the first one that this changes."""
    if (lost := _find_rounded(value)) is None:
        return None
    return f"has {lost}, which became {float(lost)}; to keep every digit, pass it as text"


def _find_rounded(value: Any) -> decimal.Decimal | None:
    value = _unwrap(value)
    if isinstance(value, decimal.Decimal):
        is_kept = not value.is_finite() or value in (int(value), decimal.Decimal(repr(float(value))))
        return None if is_kept else value
    parts = value.values() if isinstance(value, Mapping) else value if isinstance(value, (list, tuple)) else ()
    return next(filter(None, map(_find_rounded, parts)), None)


def to_json(value: Any, place: str, level: int = 0) -> Any:
    """`value` made of dict, list, str, int, float, bool and None, also in its keys. `place` names it in errors."""
    if level > MOST_LEVELS:
        raise InvalidValue(f"{place[:80]}… is nested more than {MOST_LEVELS} levels deep, or contains itself")
    is_container = isinstance(value, Sized) and not isinstance(value, str) and getattr(value, "ndim", 1) != 0
    if is_container and len(value) > MOST_BYTES:  # Converting a large table first would take long.
        raise _too_large(place, f"{len(value):,} items")
    value = _unwrap(value)
    if isinstance(value, Mapping):
        converted = {_to_key(key, place): to_json(item, f"{place}[{key!r}]", level + 1) for key, item in value.items()}
        if len(converted) < len(value):
            raise InvalidValue(f"{place} has two keys that are the same as text; rename one")
        return converted
    if isinstance(value, (list, tuple, range)):
        return [to_json(item, f"{place}[{index}]", level + 1) for index, item in enumerate(value)]
    return _to_scalar(value, place)


def _unwrap(value: Any) -> Any:
    """Replaces an enum, a dataclass or a value of NumPy, pandas or Arrow with a plain one. Its parts stay."""
    if type(value) in (str, int, float):
        return value
    if isinstance(value, enum.Enum):
        return value.value
    if is_record(type(value)):
        try:
            return unpack_record(value)
        except ValueError as problem:
            raise InvalidValue(str(problem)) from None
    np, pd, pa = (sys.modules.get(name) for name in ("numpy", "pandas", "pyarrow"))
    if np is not None and isinstance(value, (np.ndarray, np.generic)):
        return _unwrap_numpy(value, np)
    if pa is not None and isinstance(value, (pa.Array, pa.ChunkedArray, pa.Table, pa.Scalar)):
        return value.as_py() if isinstance(value, pa.Scalar) else value.to_pylist()
    if pd is None:
        return value
    if isinstance(value, pd.DataFrame) and value.columns.is_unique:
        columns = [_unwrap(column) for _, column in value.items()]
        return [dict(zip(value.columns, cells, strict=True)) for cells in zip(*columns, strict=True)]
    if isinstance(value, (pd.Series, pd.Index, pd.api.extensions.ExtensionArray)):
        return list(value.to_numpy() if value.dtype == "float32" else value)
    return None if value is pd.NA or value is pd.NaT else value


def _unwrap_numpy(value: Any, np: Any) -> Any:
    """`tolist` and `item` alone would turn times into nanoseconds, and a float32 of 0.1 into 0.10000000149."""
    if value is np.ma.masked:
        return None
    if isinstance(value, np.ndarray):
        return list(value) if value.ndim else _unwrap(value[()])
    if isinstance(value, np.datetime64):
        is_day = np.datetime_data(value.dtype)[0] in ("Y", "M", "W", "D")
        moment = (value if is_day else value.astype("datetime64[us]")).item()
        return str(value) if isinstance(moment, int) else moment  # Years past 9999 come as integers.
    if isinstance(value, np.timedelta64):
        return value
    return float(str(value)) if isinstance(value, np.floating) else value.item()


def _to_scalar(value: Any, place: str) -> Any:
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, (str, uuid.UUID, PurePath)):
        text = str.__str__(value) if isinstance(value, str) else str(value)
        if UNSTORABLE.search(text):
            raise InvalidValue(f"{place} holds a NUL character or is not valid Unicode; remove that, or encode it")
        return text
    if isinstance(value, (dt.date, dt.time)):
        return value.isoformat()
    if isinstance(value, (int, float, decimal.Decimal)):
        return _to_number(value, place)
    advice = (
        "use sorted(…)" if isinstance(value, (set, frozenset)) else "convert it to text, a number, a list or a dict"
    )
    raise InvalidValue(f"{place} is of the type {type(value).__name__}, which JSON cannot hold; {advice}")


def _to_number(value: float | decimal.Decimal, place: str) -> float:
    is_decimal = isinstance(value, decimal.Decimal) and value.is_finite()
    if isinstance(value, int) or (is_decimal and value == int(value)):
        return int(value)
    if is_decimal and abs(int(value)) > LARGEST_INTEGER:
        raise InvalidValue(f"{place} is a number past 2^53, which would be rounded; pass it as text")
    if not math.isfinite(number := float(value)):
        shown = "NaN" if math.isnan(number) else "infinite"
        raise InvalidValue(f"{place} is {shown}, which JSON cannot hold; leave it out, or replace it with None")
    return number


def _to_key(key: Any, place: str) -> Any:
    return _to_scalar(_unwrap(key), f"a key of {place}")


def _too_large(place: str, size: str) -> InvalidValue:
    return InvalidValue(
        f"{place} is too large: {size}, and an operator's values may have {MOST_BYTES:,} bytes of JSON in all; "
        "pass larger data as a table"
    )
