"""The value of an expression for each row, computed in the same types in training and in serving."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..tabular.columns import is_numeric, is_text, logical_type, numbers, require, with_column
from .engine import explained, narrowed, shared
from .expression import Expression


def input_types(expression: Expression, table: pa.Table) -> dict[str, str]:
    """The name of the Arrow type in which the expression sees each of its columns."""
    try:
        require(table, expression.columns)
    except InvalidInput as problem:
        message = f"{expression.title}: {problem.message}; text is written in 'single quotes'"
        raise InvalidInput(message, problem.details) from problem
    return {name: str(_widest(table.field(name).type, f'column "{name}"')) for name in expression.columns}


def evaluate(expression: Expression, table: pa.Table, types: dict[str, str]) -> pa.ChunkedArray:
    """A value for each row; a number that is not finite is missing. `types` are the `input_types` of training."""
    require(table, types)
    inputs = {name: _as_trained(name, table.column(name), pa.type_for_alias(kind)) for name, kind in types.items()}
    widened = [name for name, kind in types.items() if kind == "int64" and inputs[name].type == pa.float64()]
    return _with_whole_numbers(expression, pa.table(inputs or {"row": pa.nulls(table.num_rows)}), widened)


def _widest(kind: pa.DataType, what: str) -> pa.DataType:
    """Narrow types would overflow: a one-hot column has eight bits."""
    if pa.types.is_dictionary(kind):
        kind = kind.value_type
    if pa.types.is_boolean(kind):
        return kind
    if is_numeric(kind):
        return pa.int64() if pa.types.is_integer(kind) else pa.float64()
    if is_text(kind):
        return pa.string()
    if pa.types.is_date(kind) or pa.types.is_timestamp(kind):
        return pa.date32() if pa.types.is_date(kind) else pa.timestamp("us")
    advice = "; date_diff('day', a, b) gives the time between two dates" if pa.types.is_interval(kind) else ""
    raise InvalidInput(f"{what} is {kind}, and expressions work with numbers, text, booleans and dates{advice}")


def _as_trained(name: str, column: pa.ChunkedArray, trained: pa.DataType) -> pa.ChunkedArray:
    if column.null_count == len(column):
        return pa.chunked_array([pa.nulls(len(column), trained)])
    what = f'column "{name}"'
    column = _widened(column, what)
    if {column.type, trained} == {pa.int64(), pa.float64()}:
        return column.cast(pa.float64(), safe=False)
    if logical_type(column.type) != logical_type(trained):
        raise InvalidInput(f"{what} is {logical_type(column.type)}, and was {logical_type(trained)} in training")
    return column.cast(trained, safe=False)


def _widened(column: pa.ChunkedArray, what: str) -> pa.ChunkedArray:
    if pa.types.is_decimal(column.type):  # Arrow's direct cast does not always give the nearest double.
        return column.cast(pa.string()).cast(pa.float64())
    try:
        return column.cast(_widest(column.type, what), safe=pa.types.is_integer(column.type))
    except pa.ArrowInvalid as problem:
        raise InvalidInput(f"{what} is too large for an expression: {problem}") from problem


def _with_whole_numbers(expression: Expression, table: pa.Table, widened: list[str]) -> pa.ChunkedArray:
    """A request brings every number as a double, and 7.0 is another text than 7.

    Columns that were whole in training are made whole again. A row that does have a fraction is computed apart, so that
    it changes nothing for the rows beside it.
    """
    for index, name in enumerate(widened):
        values = numbers(table.column(name))
        is_whole = np.isnan(values) | ((values == np.floor(values)) & (np.abs(values) < 2.0**63))
        if is_whole.all():
            table = with_column(table, name, table.column(name).cast(pa.int64()))
        elif is_whole.any():
            groups = [np.flatnonzero(is_whole), np.flatnonzero(~is_whole)]
            parts = [_with_whole_numbers(expression, table.take(rows), widened[index:]) for rows in groups]
            if parts[0].type != parts[1].type:
                parts = [part.cast(pa.float64(), safe=False) for part in parts]
            return pa.chunked_array([*parts[0].chunks, *parts[1].chunks]).take(np.argsort(np.concatenate(groups)))
    return _computed(expression, table)


def _computed(expression: Expression, table: pa.Table) -> pa.ChunkedArray:
    with explained(expression.title):
        column = shared().from_arrow(table).project(f"({expression.text}\n)").to_arrow_table().column(0)
    column = _widened(narrowed(column), f"the value of {expression.title}")
    return pc.if_else(pc.is_finite(column), column, None) if column.type == pa.float64() else column
