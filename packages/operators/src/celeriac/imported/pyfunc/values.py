"""Converts plain columns to the input of `predict`, and its output to plain answers, on behalf of `host`."""

from __future__ import annotations

import datetime
import decimal
import math
from typing import Any

import numpy as np
import pandas as pd

from ...runtime.compat import parse_datetime, zip


def build_input(request: dict[str, Any]) -> Any:
    """The columns in the form that the signature asks for; see `signature.Layout`."""
    form, columns = request["form"], request["columns"]
    if form == "values":
        return _objects(columns[0])
    if form == "records":
        rows = zip(*map(_objects, columns), strict=True)
        names = [column["name"] for column in columns]
        return [{name: cell for name, cell in zip(names, row, strict=True) if cell is not None} for row in rows]
    series = [_series(column) for column in columns]
    if form == "frame":
        return pd.DataFrame({column["name"]: values for column, values in zip(columns, series, strict=True)})
    tensors = {}
    for tensor in request["tensors"]:
        width = math.prod(tensor["shape"])
        cells, series = series[:width], series[width:]
        if np.dtype(tensor["dtype"]).kind != "f" and any(values.isna().any() for values in cells):
            raise ValueError(f"a tensor of {tensor['dtype']} cannot hold a missing value")
        stacked = np.column_stack([values.to_numpy() for values in cells]).astype(tensor["dtype"])
        tensors[tensor["name"]] = stacked.reshape(-1, *tensor["shape"])
    return tensors.get(None, tensors)


def _objects(column: dict[str, Any]) -> list[Any]:
    convert = parse_datetime if column["dtype"] == "datetime64[ns]" else lambda value: value
    return [None if value is None else convert(value) for value in column["values"]]


def _series(column: dict[str, Any]) -> pd.Series[Any]:
    values, dtype = [np.nan if value is None else value for value in _objects(column)], column["dtype"]
    if dtype.startswith("list"):
        item = dtype.removeprefix("list<").removesuffix(">").replace("string", "object")
        return pd.Series([None if cell is None else np.array(cell, item) for cell in column["values"]], dtype=object)
    is_complete = None not in column["values"]
    if dtype == "object" or (dtype == "bool" and not is_complete):
        # Text gets the dtype that this pandas gives it, even if every value is missing.
        is_text = dtype == "object" and all(isinstance(value, (str, type(None))) for value in column["values"])
        return pd.Series(values, dtype=pd.Series([""]).dtype if is_text else None if is_complete else object)
    if np.dtype(dtype).kind not in "iu":
        return pd.Series(values, dtype=dtype)
    limits = np.iinfo(dtype)
    for value in column["values"]:
        if value is not None and (value != int(value) or not limits.min <= value <= limits.max):
            raise ValueError(f'the input "{column["name"]}" has the type {dtype}, which cannot hold {value}')
    return pd.Series(values, dtype=dtype if is_complete else "float64")


def split_rows(output: Any, count: int) -> list[Any]:
    """One JSON value for each row. A dict holds columns, and a single value in it applies to every row."""
    answers = plain(output)
    if isinstance(answers, dict):
        lengths = {len(values) for values in answers.values() if isinstance(values, list)} or {1}
        if lengths == {count}:
            return [{k: v[row] if isinstance(v, list) else v for k, v in answers.items()} for row in range(count)]
        found = min(lengths - {count})
    else:
        answers = answers if isinstance(answers, list) else [answers]
        if (found := len(answers)) == count:
            return list(answers)
    raise ValueError(f"predict must return one answer for each row, but it returned {found} for {count}")


def plain(value: Any) -> Any:
    if value is None or value is pd.NA or value is pd.NaT:
        return None
    if isinstance(value, (float, decimal.Decimal)):
        return float(value) if math.isfinite(value) else None
    if isinstance(value, bool):
        return value
    if isinstance(value, int):
        # JavaScript would round it on its way through the gateway.
        return int(value) if abs(value) < 2**53 else str(value)
    if isinstance(value, str):
        return str.__str__(value)  # The caller may not have its subclass.
    if isinstance(value, dict):
        return {str(key): plain(item) for key, item in value.items()}
    if isinstance(value, pd.DataFrame):
        if not value.columns.is_unique:
            raise ValueError("predict returned a DataFrame with two columns of the same name")
        return plain(value.to_dict(orient="records"))
    if isinstance(value, (list, tuple)) or (isinstance(value, np.ndarray) and value.dtype.kind == "M" and value.ndim):
        return [plain(item) for item in value]
    if isinstance(value, np.datetime64):
        return plain(pd.Timestamp(value))
    if isinstance(value, (datetime.date, datetime.time)):
        return value.isoformat()
    for method in ("tolist", "model_dump"):  # Arrays, Series and tensors; pydantic models.
        if hasattr(value, method):
            return plain(getattr(value, method)())
    raise TypeError(f"predict returned a value of the type {type(value).__name__}, which JSON cannot hold")
