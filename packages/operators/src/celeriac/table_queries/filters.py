"""Turns a structured filter into a condition whose values are bound."""

from __future__ import annotations

import datetime
import decimal
import math
import re
from collections.abc import Callable
from decimal import Decimal
from typing import Any

import pyarrow as pa

from ..errors import InvalidParams
from ..runtime.compat import parse_datetime
from .columns import Column

Bind = Callable[[Any], str]

_SIGNS = {"eq": "=", "lt": "<", "le": "<=", "gt": ">", "ge": ">="}
_OPPOSITES = {"ne": "eq", "not_contains": "contains", "not_null": "is_null"}
_DAY = re.compile(r"\d{4}-\d\d-\d\d")
_EXPECTED = {
    "boolean": "true or false",
    "date": "a date such as 2026-01-31",
    "timestamp": "a date or a time such as 2026-01-31T08:00:00Z",
    "time": "a time such as 08:00:00",
    "duration": "a duration such as 01:30:00",
}


def build_condition(column: Column, given: dict[str, Any], bind: Bind) -> str:
    op = given["op"]
    if op in _OPPOSITES:  # A filter and its opposite cover all rows, including those with a missing value.
        return f"({build_condition(column, given | {'op': _OPPOSITES[op]}, bind)}) IS NOT TRUE"
    if op == "is_null":
        return f"{column.value} IS NULL"
    if op == "in":
        return " OR ".join(build_condition(column, {"op": "eq", "value": each}, bind) for each in given["values"])
    text = str(given["value"]).lower() if isinstance(given["value"], bool) else str(given["value"])
    if op in ("contains", "starts_with"):
        return f"{op}(lower({column.text}), lower({bind(text)}))"
    if column.kind in ("text", "nested", "other"):
        return f"{column.text} {_SIGNS[op]} {bind(text)}"
    try:
        return _compare(column, _SIGNS[op], text.strip(), bind)
    except (ValueError, ArithmeticError, KeyError) as problem:
        expected = _EXPECTED.get(column.kind, "a number")
        raise InvalidParams(f'the filter on "{column.name}" needs {expected}, not "{text[:100]}"') from problem


def _compare(column: Column, sign: str, text: str, bind: Bind) -> str:
    left, kind = f"{column.value} {sign}", column.kind
    if kind in ("integer", "decimal"):
        return _compare_exactly(column, sign, Decimal(text), bind)
    if kind == "float" and not math.isnan(float(text)):
        is_single = column.type != pa.float64() and abs(float(text)) < 3.4e38
        return f"{left} {bind(float(text))}::{'FLOAT' if is_single else 'DOUBLE'}"
    if kind == "boolean":
        return f"{left} {bind({'true': True, '1': True, 'false': False, '0': False}[text.lower()])}"
    if kind in ("date", "timestamp") and _DAY.fullmatch(text):
        return f"{column.value}::TIMESTAMP::DATE {sign} {bind(datetime.date.fromisoformat(text))}"
    if kind in ("date", "timestamp") and _DAY.match(text):
        moment = bind(_convert_to_utc(text))
        return f"{left} cast_to_type({moment}, {column.value})" if kind == "timestamp" else f"{left} {moment}::DATETIME"
    if kind in ("time", "duration") and re.fullmatch(r"-?\d+:\d\d(:\d\d(\.\d+)?)?", text):
        return f"{left} cast_to_type({bind(text)}, {column.value})"
    raise ValueError(text)


def _convert_to_utc(text: str) -> str:
    moment = parse_datetime(text)
    moment = moment.replace(tzinfo=None) - (moment.utcoffset() or datetime.timedelta())
    nanoseconds = re.search(r"\.\d{6}(\d{1,3})", text)  # Python drops them.
    return moment.isoformat(timespec="microseconds") + (nanoseconds[1] if nanoseconds else "")


def _compare_exactly(column: Column, sign: str, number: Decimal, bind: Bind) -> str:
    """A cast to the column's type would round 2.4 to 2, and a cast to DOUBLE would merge long ids."""
    scale = column.type.scale if column.kind == "decimal" else 0
    with decimal.localcontext(decimal.Context(prec=80)):
        if abs(number) >= 10 ** (38 - scale):
            return f"{column.value} IS NOT NULL" if sign[0] == ("<" if number > 0 else ">") else "false"
        rounding = decimal.ROUND_CEILING if sign in ("<", ">=") else decimal.ROUND_FLOOR
        bound = number.quantize(Decimal(1).scaleb(-scale), rounding)
    if sign == "=" and bound != number:
        return "false"
    right = bind(int(bound)) if column.kind == "integer" else f"{bind(f'{bound:f}')}::DECIMAL(38, {scale})"
    return f"{column.value} {sign} {right}"
