"""Evaluates the `when` of an operator on one row: the run's parameters and the metrics of upstream operators."""

from __future__ import annotations

import datetime as dt
from typing import Any

import pyarrow as pa

from ..context import Context
from ..errors import InvalidParams, did_you_mean
from ..runtime.compat import parse_datetime
from ..sql.evaluation import evaluate, input_types
from ..sql.expression import parse
from ..values import LARGEST_INTEGER


def read_number(number: float) -> float:
    """A long integer keeps its digits."""
    return number if abs(number) > LARGEST_INTEGER else float(number)


READERS = {"date": dt.date.fromisoformat, "datetime": parse_datetime, "number": read_number}


def run(ctx: Context) -> None:
    expression = parse(ctx.params["expression"])
    row = {name: value_of(name, ctx.params["values"], ctx.params["metrics"]) for name in expression.columns}
    for name, value in row.items():
        if isinstance(value, int) and not -(2**63) <= value < 2**63:
            ctx.warn("value_rounded", f"{name} exceeds 64 bits, so the condition rounds it; compare it as text")
            row[name] = float(value)
    columns = {name: pa.array([value], pa.float64() if value is None else None) for name, value in row.items()}
    table = pa.table(columns or {"row": pa.nulls(1)})
    verdict = evaluate(expression, table, input_types(expression, table))[0].as_py()
    if not isinstance(verdict, (bool, type(None))):
        raise InvalidParams(f"{expression.title} gives {shown(verdict)}, and a condition must be true or false")
    sentence = f"{expression.title.removeprefix('expression ')} is {shown(verdict)}"
    if row:
        sentence += ", with " + ", ".join(f"{name} = {shown(value)}" for name, value in row.items())
    if not verdict:
        ctx.skip(sentence)
    print(sentence)


def value_of(name: str, values: dict[str, Any], metrics: dict[str, dict[str, float] | None]) -> Any:
    """The value of a full name, or of a short one that only one parameter or metric has."""
    known = {
        f"{source}.{metric}": float(value) for source, own in metrics.items() for metric, value in (own or {}).items()
    }
    for full, given in values.items():
        known[full] = READERS[given["type"]](given["value"]) if given["type"] in READERS else given["value"]
    if name in known:
        return known[name]
    if any(own is None and name.startswith(f"{source}.") for source, own in metrics.items()):
        return None
    meant = [full for owner in ("parameters", *metrics) if (full := f"{owner}.{name}") in known]
    if len(meant) > 1:
        raise InvalidParams(f'when: "{name}" may be {" or ".join(meant[:5])}; write the one you mean')
    if not meant:
        advice = "; write parameters.NAME or OPERATOR.METRIC, and a string in 'single quotes'"
        choice = f"; there are {', '.join(sorted(known)[:20])}" if "." in name and known else advice
        raise InvalidParams(f'when: there is no value "{name}"{did_you_mean(name, known) or choice}')
    return known[meant[0]]


def shown(value: Any) -> str:
    if value is None:
        return "null"
    if isinstance(value, str):
        return repr(value[:80])
    return str(value).lower().removesuffix(".0")
