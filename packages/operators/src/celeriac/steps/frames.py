"""Converts tables to the DataFrames that a step gets, and whatever it returns back to tables and reports."""

from __future__ import annotations

import decimal
import math
import numbers
import uuid
from collections.abc import Mapping
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from ..compat import zip
from ..errors import InvalidParams

_CONVERSION_ERRORS = (pa.ArrowInvalid, pa.ArrowTypeError, pa.ArrowNotImplementedError, OverflowError, TypeError)


def to_frame(table: pa.Table) -> pd.DataFrame:
    """Integers and booleans with missing values get pandas' nullable types, because a float cannot hold every id."""
    table = table.replace_schema_metadata(None)
    nullable = {}
    for index, (field, column) in enumerate(zip(table.schema, table.columns, strict=True)):
        if pa.types.is_dictionary(field.type):  # The categories would depend on the rows at hand.
            column = column.cast(field.type.value_type)
            table = table.set_column(index, field.name, column)
        if column.null_count and (pa.types.is_integer(column.type) or pa.types.is_boolean(column.type)):
            name = str(column.type).replace("uint", "UInt").replace("int", "Int").replace("bool", "boolean")
            nullable[field.name] = pd.api.types.pandas_dtype(name).__from_arrow__(column)
    if not table.num_columns:
        return pd.DataFrame(index=range(len(table)))
    frame = table.to_pandas(integer_object_nulls=False, use_threads=False)  # A warm parent must not have threads.
    for name, values in nullable.items():
        frame[name] = values
    return frame


def to_table(value: object, port: str, known: Mapping[str, pa.DataType]) -> pa.Table:
    """The table for the output `port`. `known` has the types of the input columns, which pandas may have forgotten."""
    if isinstance(value, pa.Table):
        return value
    if isinstance(value, pd.Series):
        value = value.to_frame(port if value.name is None else value.name)
    if not isinstance(value, pd.DataFrame):
        advice = "return a pandas DataFrame"
        if isinstance(value, Mapping):
            advice += ", or declare `outputs: [{name: report, type: Report}]` to return metrics"
        elif value is None:
            advice += ", or declare `outputs: []`"
        raise InvalidParams(f'the step returned {describe_value(value)} for the table "{port}"; {advice}')
    columns = [*_index_columns(value), *((_column_name(label), column) for label, column in value.items())]
    names = [name for name, _ in columns]
    if len(set(names)) < len(names):
        repeated = next(name for name in names if names.count(name) > 1)
        raise InvalidParams(f'the step returned two columns named "{repeated}"; rename or drop one')
    return pa.table([_to_array(name, column, known.get(name)) for name, column in columns], names=names)


def to_report(value: object, port: str) -> dict[str, float | str | None]:
    """Numbers and booleans become metrics. Nested names are joined with an underscore."""
    if not isinstance(value, (Mapping, pd.Series)):
        raise InvalidParams(f'the step returned {describe_value(value)} for the report "{port}"; return a dict')
    report: dict[str, float | str | None] = {}
    for name, item in value.items():
        if isinstance(item, (Mapping, pd.Series)):
            report |= {f"{name}_{inner}": each for inner, each in to_report(item, port).items()}
        elif isinstance(item, (numbers.Integral, np.bool_)):
            report[str(name)] = int(item)
        elif isinstance(item, (numbers.Real, decimal.Decimal)):
            report[str(name)] = float(item) if math.isfinite(item) else None
        else:
            report[str(name)] = None if item is None or item is pd.NA else str(item)
    return report


def describe_value(value: object) -> str:
    kind = type(value)
    return "None" if value is None else f"a {kind.__module__}.{kind.__name__}".replace("builtins.", "")


def _index_columns(frame: pd.DataFrame) -> list[tuple[str, pd.Series]]:
    """An index is data if it has a name, as after `groupby`, or labels, as after `describe`. Row numbers are not."""
    columns, taken = [], {_column_name(label): place for place, label in enumerate(frame.columns)}
    for level, name in enumerate(frame.index.names):
        values = frame.index.get_level_values(level)
        if name is None and (pd.api.types.is_integer_dtype(values) or len(values) == 0):
            continue
        label = _column_name(name) if name is not None else "index" if frame.index.nlevels == 1 else f"level_{level}"
        if label not in taken or not values.equals(pd.Index(frame.iloc[:, taken[label]])):
            columns.append((label, pd.Series(values)))
    return columns


def _column_name(label: object) -> str:
    return "_".join(str(part) for part in label if part != "") if isinstance(label, tuple) else str(label)


def _to_array(name: str, column: pd.Series, known: pa.DataType | None) -> Any:
    if isinstance(column.dtype, pd.CategoricalDtype):
        categories = _to_array(name, pd.Series(column.cat.categories), known)
        codes = column.cat.codes.to_numpy()
        return categories.take(pa.array(codes, mask=codes < 0))
    if isinstance(column.dtype, pd.SparseDtype):
        column = column.sparse.to_dense()
    is_object = column.dtype == object
    first = next(iter(column.dropna().head(1)), None) if is_object else None
    if isinstance(column.dtype, (pd.IntervalDtype, pd.PeriodDtype)) or isinstance(
        first, (pd.Interval, pd.Period, uuid.UUID)
    ):
        column = column.astype(object).map(str, na_action="ignore")
    try:
        is_map = is_object and known is not None and pa.types.is_map(known)
        array = pa.array(column, type=known if is_map else None, from_pandas=True)
    except _CONVERSION_ERRORS as problem:
        kinds = sorted({type(cell).__name__ for cell in column.dropna()})
        cause = f"mixes {' and '.join(kinds)}" if len(kinds) > 1 else f"cannot be stored ({problem})"
        raise InvalidParams(
            f'the column "{name}" that the step returned {cause}; give it one plain type, such as with .astype(str)'
        ) from None
    if known is not None and _is_narrowed(array.type, known):
        try:
            return array.cast(known)
        except _CONVERSION_ERRORS:
            return array
    return array.cast(pa.string()) if pa.types.is_large_string(array.type) and array.nbytes < 2**31 else array


def _is_narrowed(found: pa.DataType, known: pa.DataType) -> bool:
    """Arrow infers these types from the values at hand."""
    if pa.types.is_decimal(found) and pa.types.is_decimal(known):
        return bool(found.scale <= known.scale)
    return bool(pa.types.is_null(found) and not pa.types.is_dictionary(known))
