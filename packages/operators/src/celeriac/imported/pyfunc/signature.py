"""Maps an MLflow signature to the columns of a request, and those columns back to the input of `predict`."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Any, Literal

import numpy as np
import pandas as pd

from ...errors import InvalidInput
from ...runtime.compat import zip
from ..input_columns import Column, numbered

MOST_COLUMNS = 5_000  # The limit of a request.
_DTYPES = {
    "double": "float64",
    "float": "float32",
    "long": "int64",
    "integer": "int32",
    "boolean": "bool",
    "string": "object",
    "datetime": "datetime64[ns]",
}
_TYPES = {"f": "number", "i": "integer", "u": "integer", "b": "boolean", "M": "datetime", "O": "string", "U": "string"}


@dataclass(frozen=True)
class Layout:
    """`predict` gets a DataFrame, arrays, or for a type hint a list of dicts (`records`) or of single `values`."""

    form: Literal["frame", "tensors", "records", "values"]
    dtypes: dict[str, str] = field(default_factory=dict)  # By column. Empty if the signature lists none.
    is_named: bool = True
    tensors: list[dict[str, Any]] = field(default_factory=list)  # Each takes the next columns: name, dtype, row shape.

    @property
    def columns(self) -> list[Column]:
        return [
            Column(name, dtype if dtype.startswith("list") else _TYPES[np.dtype(dtype).kind])
            for name, dtype in self.dtypes.items()
        ]

    def build_request(self, frame: pd.DataFrame) -> dict[str, Any]:
        columns = [
            {
                "name": name if self.is_named or self.form != "frame" else position,
                "dtype": self.dtypes.get(str(name)) or _dtype_of(values),
                "values": _cells(values),
            }
            for position, (name, values) in enumerate(frame.items())
        ]
        return {"form": self.form, "tensors": self.tensors, "rows": len(frame), "columns": columns}


def read_layout(specs: list[dict[str, Any]], *, is_type_hint: bool) -> Layout:
    """Raises InvalidInput for inputs that are not columns of single values or flat lists."""
    if not specs:
        return Layout("frame")
    if specs[0]["type"] == "tensor":
        return _tensor_layout(specs)
    is_named = specs[0].get("name") is not None
    if is_type_hint and not is_named and len(specs) == 1:
        if specs[0]["type"] == "object":
            return Layout("records", {name: _dtype(name, spec) for name, spec in specs[0]["properties"].items()})
        if specs[0]["type"] == "map":
            return Layout("records")
        return Layout("values", {"x0": _dtype("x0", specs[0])}, is_named=False)
    # A DataFrame that was made from an array has the column names 0, 1 and so on.
    is_named = is_named and [spec["name"] for spec in specs] != list(range(len(specs)))
    names = [spec["name"] for spec in specs] if is_named else numbered(len(specs))
    if not all(isinstance(name, str) for name in names):
        raise InvalidInput("the signature has column names that are not text; rename them and save the model again")
    return Layout("frame", {name: _dtype(name, spec) for name, spec in zip(names, specs, strict=True)}, is_named)


def _tensor_layout(specs: list[dict[str, Any]]) -> Layout:
    dtypes: dict[str, str] = {}
    tensors = []
    for spec in specs:
        name, dtype, shape = spec.get("name"), spec["tensor-spec"]["dtype"], spec["tensor-spec"]["shape"]
        width = math.prod(shape[1:])
        if shape[:1] != [-1] or -1 in shape[1:] or width > MOST_COLUMNS or np.dtype(dtype).kind not in _TYPES:
            raise InvalidInput(
                f'the input "{name or "x"}" is a tensor of {dtype} with the shape {shape}; Celeriac needs any number '
                f"of rows (-1), each with a fixed size of at most {MOST_COLUMNS} numbers or strings"
            )
        names = numbered(width) if name is None else [name] if width == 1 else numbered(width, f"{name}_")
        dtypes |= dict.fromkeys(names, "object" if np.dtype(dtype).kind == "U" else dtype)
        tensors.append({"name": name, "dtype": dtype, "shape": shape[1:]})
    return Layout("tensors", dtypes, specs[0].get("name") is not None, tensors)


def _dtype(name: str, spec: dict[str, Any]) -> str:
    if spec["type"] == "array" and (item := spec["items"]["type"]) in _DTYPES.keys() - {"datetime"}:
        return f"list<{_DTYPES[item].replace('object', 'string')}>"
    if spec["type"] not in _DTYPES:
        raise InvalidInput(
            f'the input "{name}" has the type {spec["type"]}, which no row can hold; '
            "save the model with inputs that are numbers, strings, booleans, datetimes or flat arrays"
        )
    return _DTYPES[spec["type"]]


def _cells(values: pd.Series[Any]) -> list[Any]:
    plain = values.map(pd.Timestamp.isoformat, na_action="ignore") if values.dtype.kind == "M" else values
    cells = plain.astype(object).where(values.notna(), None).tolist()
    return [cell.tolist() if isinstance(cell, np.ndarray) else cell for cell in cells]


def _dtype_of(values: pd.Series[Any]) -> str:
    return {"f": "float64", "i": "int64", "b": "bool", "M": "datetime64[ns]"}.get(values.dtype.kind, "object")
