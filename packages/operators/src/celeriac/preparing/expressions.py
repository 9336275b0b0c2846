"""Builds expressions from the settings of a form. They become a `Derive`, which served models repeat."""

from __future__ import annotations

import contextlib
import datetime
from collections.abc import Iterable, Sequence

import pyarrow as pa

from ..context import Context
from ..runtime.compat import parse_datetime
from ..sql.evaluation import evaluate, input_types
from ..sql.expression import parse
from ..tabular.columns import is_numeric, is_text, logical_type, require, with_column
from ..transforms.by_column import wrong_type
from ..transforms.derive import Derive


def fit_expressions(table: pa.Table, expressions: Iterable[tuple[str, str]]) -> Derive:
    """Takes pairs of name and expression. Only types are learnt, so each is checked before a row is computed."""
    shape, specs = table.slice(0, 0), []
    for name, text in expressions:
        expression = parse(text)
        inputs = input_types(expression, shape)
        shape = with_column(shape, name, evaluate(expression, shape, inputs))
        specs.append({"name": name, "expression": text, "inputs": inputs})
    return Derive({"columns": specs})


def quote_column(table: pa.Table, name: str, *, needs_text: bool = False) -> str:
    require(table, [name])
    if needs_text and not is_text(table.field(name).type):
        raise wrong_type(name, table.field(name).type, "text")
    return '"' + name.replace('"', '""') + '"'


def quote_value(value: object) -> str:
    if isinstance(value, str):
        return "'" + value.replace("'", "''") + "'"
    if isinstance(value, float):  # DuckDB would read the bare digits as a decimal.
        return f"CAST('{value!r}' AS DOUBLE)"
    return "NULL" if value is None else str(value)


def quote_cell(kind: pa.DataType, value: object) -> str | None:
    """Writes the value as a cell of this type. Returns None for a value of another kind."""
    if isinstance(value, bool) != pa.types.is_boolean(kind):
        return None
    if not isinstance(value, str):
        if pa.types.is_float32(kind):  # Expressions see such a column widened, where 0.1 is no longer 0.1.
            return f"CAST({quote_value(value)} AS FLOAT)"
        return quote_value(value) if is_numeric(kind) else None
    with contextlib.suppress(ValueError):
        # A document holds an id beyond 2^53 exactly only as text.
        if pa.types.is_integer(kind) and str(int(value)) == value:
            return value
        if logical_type(kind) == "datetime":
            moment = pa.scalar(parse_datetime(value), pa.timestamp("us")).as_py()
            return f"DATE '{moment.date()}'" if moment.time() == datetime.time() else f"TIMESTAMP '{moment}'"
    return quote_value(value) if is_text(kind) else None


def quote_operand(ctx: Context, param: str, field: pa.Field, value: object) -> str:
    """A value of another kind is refused rather than converted, because YAML reads 007 as 7."""
    if (cell := quote_cell(field.type, value)) is None:
        advice = "; put it in quotes" if is_text(field.type) else ""
        kind = logical_type(field.type)
        raise ctx.invalid(param, f'column "{field.name}" is {kind}: it cannot be compared with {value!r}{advice}')
    return cell


def cast_to_text(expressions: Sequence[str]) -> list[str]:
    return [f"CAST({each} AS VARCHAR)" for each in expressions]


def trim_expression(text: str) -> str:
    """SQL's `trim` leaves tabs and line breaks. A text of nothing but blanks becomes a missing value."""
    return rf"nullif(regexp_replace({text}, '^[\s\pZ]+|[\s\pZ]+$', '', 'g'), '')"
