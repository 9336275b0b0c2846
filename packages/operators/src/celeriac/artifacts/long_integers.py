"""Integers beyond 2^53 that a model needs exactly. A double would round them, so they travel as text."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..runtime.compat import zip
from ..tabular.columns import LARGEST_INT64, is_numeric
from ..transforms import Transform
from ..transforms.base import Need
from ..transforms.derive import Derive
from ..transforms.python_step import PythonStep
from .models import ModelArtifact, feature_categories
from .transforms import encoded_categories

LONG = 2**53  # The first double that stands for more than one integer.
_DIGITS = re.compile(r"-?[0-9]{1,20}")
_LONG_TEXT = re.compile(r"-?[1-9][0-9]{15,19}")


def is_long(value: object) -> bool:
    return isinstance(value, int) and abs(value) >= LONG


def integer_type(categories: Iterable[Any]) -> str | None:
    """`int64` or `uint64` if some of the categories are long integers, else None."""
    long = [value for value in categories if is_long(value)]
    if not long or max(long) >= 2**64 or min(long) < -(2**63):
        return None
    return "uint64" if max(long) > LARGEST_INT64 else "int64"


def find_long_inputs(model: ModelArtifact, chain: list[Transform]) -> dict[str, str]:
    """The integer inputs from which an encoder or the model gets long categories, each with its type."""
    if "imported" in model.sidecar and not model.is_object:
        return {name: kind for name, known in feature_categories(model).items() if (kind := integer_type(known))}
    needed = _find_long_columns(feature_categories(model), model.sidecar["features"])
    for step in reversed(chain):
        sources = step.requires(needed) if needed else {}
        # A Python step asks for all its columns, whichever of them make the category.
        needed = {name: need for name, need in sources.items() if name in needed or not isinstance(step, PythonStep)}
        if categories := encoded_categories(step):
            needed |= _find_long_columns(categories, step.state["columns"])
    return {name: need["dtype"] for name, need in needed.items() if need["dtype"] in ("int64", "uint64")}


def _find_long_columns(categories: dict[str, list[Any]], specs: list[dict[str, Any]]) -> dict[str, Need]:
    """Text counts too, because a cast may have made it of an integer."""
    return {
        spec["name"]: {"dtype": spec.get("dtype"), "nullable": True}
        for spec in specs
        if any(
            is_long(int(value) if isinstance(value, str) and _LONG_TEXT.fullmatch(value) else value)
            for value in categories.get(spec["name"], [])
        )
    }


def _find_computed_inputs(model: ModelArtifact, chain: list[Transform]) -> set[str]:
    """The 64-bit integers that reach an expression or a user's code, where any digit may matter."""
    taken = model.sidecar.get("imported", {}).get("integers", [])
    needed: dict[str, Need] = {name: {"dtype": "int64", "nullable": True} for name in taken}
    for step in reversed(chain):
        if isinstance(step, Derive):
            needed |= {spec["name"]: {"dtype": None, "nullable": True} for spec in step.state["columns"]}
        if needed or isinstance(step, PythonStep):
            needed = step.requires(needed)
    return {name for name, need in needed.items() if need["dtype"] in ("int64", "uint64")}


def mark_long_inputs(inputs: list[dict[str, Any]], model: ModelArtifact, chain: list[Transform]) -> None:
    """Adds the flags by which gateways refuse rounded numbers and let digits through."""
    names, computed = find_long_inputs(model, chain), _find_computed_inputs(model, chain)
    for spec in inputs:
        if spec["name"] in names and spec["type"] == "number":
            spec.update(integer=True, long=True)
        elif spec["name"] in computed and spec["type"] == "number":
            spec.update(long=True)


def read_digits(value: object) -> int | None:
    """The integer that a cell spells, as a number or as text."""
    return int(text) if not isinstance(value, float) and _DIGITS.fullmatch(text := str(value).strip()) else None


def build_exact_array(name: str, values: list[Any]) -> pa.Array:
    """Doubles, unless these would round a value. Raises InvalidInput if no type holds all values."""
    long = next((value for value in values if is_long(value) and value != float(value)), None)
    if long is None:
        return pa.array([None if value is None else float(value) for value in values], pa.float64())
    if all(value is None or value % 1 == 0 for value in values):
        for kind in ("int64", "uint64"):
            with contextlib.suppress(OverflowError, pa.ArrowInvalid):
                return pa.array([None if value is None else int(value) for value in values], kind)
    raise InvalidInput(
        f'column "{name}" has {long}, which would lose digits because not all values are 64-bit integers; '
        "score the other values separately",
        column=name,
    )


def restore_digits(name: str, cells: pa.ChunkedArray, doubles: pa.ChunkedArray) -> pa.Array | pa.ChunkedArray:
    """The column `doubles`, with any digits that were lost when it was read from `cells`."""
    if (pc.max(pc.abs(doubles)).as_py() or 0) < LONG:
        return doubles
    pairs = zip(cells.to_pylist(), doubles.to_pylist(), strict=True)
    return build_exact_array(name, [None if near is None else read_digits(cell) or near for cell, near in pairs])


def read_integer(value: object, kind: str) -> int | None:
    """A cell of a request. None unless it is a short whole number, or digits that the type can hold."""
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        return None
    if not (_DIGITS.fullmatch(value) if isinstance(value, str) else abs(value) < LONG and value % 1 == 0):
        return None
    number = int(value)
    least = 0 if kind == "uint64" else -(2**63)
    return number if least <= number < least + 2**64 else None


def as_integers(column: pa.ChunkedArray, kind: str) -> pa.ChunkedArray | None:
    """A column of numbers, or of CSV text, as integers. None if a cell is no integer or may have been rounded."""
    if pa.types.is_string(column.type):
        column = pc.replace_substring_regex(pc.utf8_trim_whitespace(column), r"^(-?\d{1,15})\.0*$", r"\1")
    elif not is_numeric(column.type) or pa.types.is_boolean(column.type):
        return None
    if pa.types.is_floating(column.type) and (pc.max(pc.abs(column)).as_py() or 0) >= LONG:
        return None
    try:
        return column.cast(kind)
    except pa.ArrowInvalid:
        return None
