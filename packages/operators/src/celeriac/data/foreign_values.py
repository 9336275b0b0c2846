"""Values that come from a program, a server or a database. The work is done by then, so none of them fails it."""

from __future__ import annotations

import decimal
import json
import math
from collections.abc import Iterable
from typing import Any

from ..connections import Connection
from ..context import Context
from ..errors import InvalidValue
from ..masking import hide_passwords
from ..values import LARGEST_INTEGER, MOST_LEVELS, UNSTORABLE


def offer_values(ctx: Context, values: Iterable[tuple[str, Any]], connection: Connection | None = None) -> None:
    """Sets the values that fit, without the connection's secrets, and warns about the others.

    The first of two values with one name stays.
    """
    taken = set()
    for name, value in values:
        if name in taken:
            print(f'there are two values named "{name}", and the first is kept')
            continue
        taken.add(name)
        if connection is not None and (hidden := _hide({name: value}, connection)) != {name: value}:
            ((name, value),) = hidden.items()
            ctx.warn("value_masked", f'the value "{name}" held a secret or a NUL character, which was replaced')
        try:
            ctx.value(name, spell_long_integers(value))
        except InvalidValue as problem:
            ctx.warn("value_left_out", f"other operators cannot read a value: {problem.message}")


def spell_long_integers(value: Any, level: int = 0) -> Any:
    """Replaces integers and decimals past 2^53 with their exact text, because the scheduler would round them."""
    if level > MOST_LEVELS:  # `ctx.value` refuses it.
        return value
    if isinstance(value, dict):
        return {key: spell_long_integers(item, level + 1) for key, item in value.items()}
    if isinstance(value, (list, tuple)):
        return [spell_long_integers(item, level + 1) for item in value]
    is_exact = isinstance(value, int) or (isinstance(value, decimal.Decimal) and value.is_finite())
    return f"{decimal.Decimal(value):f}" if is_exact and abs(int(value)) > LARGEST_INTEGER else value


def parse_json(text: str) -> Any:
    """Numbers that a double cannot hold, such as long ids, become text. Raises ValueError if it is no JSON."""
    try:
        return json.loads(text, parse_int=_read_integer, parse_float=_read_float, parse_constant=str)
    except RecursionError:
        raise ValueError("the JSON is nested too deeply") from None


def _read_integer(digits: str) -> int | str:
    return int(digits) if len(digits) < 20 and abs(int(digits)) <= LARGEST_INTEGER else digits


def _read_float(digits: str) -> float | decimal.Decimal | str:
    """A number with more digits than any printed float stays a decimal, so that `ctx.value` warns as it rounds it."""
    if not math.isfinite(number := float(digits)):
        return digits
    is_long = len(digits) > 16 and 0 < abs(number) < LARGEST_INTEGER
    if is_long and (exact := decimal.Decimal(digits)) not in map(decimal.Decimal, (repr(number), f"{number:.17g}")):
        return exact
    return number


def _hide(value: Any, connection: Connection, level: int = 0) -> Any:
    if level > MOST_LEVELS + 1:  # `ctx.value` refuses it.
        return value
    if isinstance(value, dict):
        return {_hide(key, connection): _hide(item, connection, level + 1) for key, item in value.items()}
    if isinstance(value, list):
        return [_hide(item, connection, level + 1) for item in value]
    if not isinstance(value, str):
        return value
    return UNSTORABLE.sub("\ufffd", hide_passwords(connection.masker.mask_data(value)))


def format_value(value: Any) -> str:
    """The text that a program or server gets. Python alone would turn a written 0.00005 into 5e-05."""
    if isinstance(value, float) and 1e-6 <= abs(value) < 1:
        return format(decimal.Decimal(repr(value)), "f")
    return value if isinstance(value, str) else json.dumps(value)
