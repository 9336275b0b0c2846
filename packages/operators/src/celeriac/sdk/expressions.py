"""Values that only a run knows: its parameters, its times and the metrics of its operators."""

from __future__ import annotations

import datetime
import math
import numbers
import os
from collections.abc import Callable, Mapping
from typing import Any, NoReturn

from .errors import DagError
from .frames import Dataset


def _infix(sign: str, *, is_reflected: bool = False) -> Callable[[Expression, object], Expression]:
    def combine(self: Expression, other: object) -> Expression:
        if other is None and sign in ("=", "<>"):
            return self.is_null() if sign == "=" else ~self.is_null()
        left, right = (other, self) if is_reflected else (self, other)
        return Expression(f"{_to_operand(left)} {sign} {_to_operand(right)}")

    return combine


class Expression:
    """Compare it to make a condition for `when`, and combine conditions with `&`, `|` and `~`."""

    # Makes numpy's scalars leave `0.5 < expression` to this class.
    __array_ufunc__ = None

    def __init__(self, sql: str, *, is_name: bool = False, is_dataset: bool = False) -> None:
        self.sql = sql
        self.is_name = is_name
        self.is_dataset = is_dataset

    __lt__, __le__, __gt__, __ge__ = _infix("<"), _infix("<="), _infix(">"), _infix(">=")
    __eq__, __ne__ = _infix("="), _infix("<>")  # type: ignore[assignment]
    __and__, __rand__ = _infix("AND"), _infix("AND", is_reflected=True)
    __or__, __ror__ = _infix("OR"), _infix("OR", is_reflected=True)
    __add__, __radd__ = _infix("+"), _infix("+", is_reflected=True)
    __sub__, __rsub__ = _infix("-"), _infix("-", is_reflected=True)
    __mul__, __rmul__ = _infix("*"), _infix("*", is_reflected=True)
    __truediv__, __rtruediv__ = _infix("/"), _infix("/", is_reflected=True)

    def __invert__(self) -> Expression:
        return Expression(f"NOT {_to_operand(self)}")

    def __neg__(self) -> Expression:
        return 0 - self

    def __abs__(self) -> Expression:
        return Expression(f"abs({self.sql})")

    def is_null(self) -> Expression:
        """True for a metric of an operator that did not succeed."""
        return Expression(f"{_to_operand(self)} IS NULL")

    def __bool__(self) -> NoReturn:
        raise DagError(
            f"{self.sql} is known only when the DAG runs, so if, and, or and not cannot use it; "
            "pass the condition as when=, and combine conditions with &, | and ~"
        )

    def __call__(self, *_args: object, **_keywords: object) -> NoReturn:
        raise DagError(f"{self.sql} cannot be called: a step holds no data yet; move this code into an @operator")

    def __iter__(self) -> NoReturn:
        raise DagError(f"{self.sql} is known only when the DAG runs; move this code into an @operator")

    __index__ = __float__ = __iter__

    def __format__(self, spec: str) -> str:
        if spec or not (self.is_name and self.sql.startswith(("parameters.", "run."))):
            raise DagError(
                f"{self.sql}{spec and ':'}{spec} cannot be passed to an operator; pass a parameter of the DAG as it "
                "is or in an f-string, and use metrics and arithmetic only in when="
            )
        return f"${{{{ {self.sql} }}}}"

    def __str__(self) -> str:
        return format(self)

    def __repr__(self) -> str:
        # In an f-string, `{region!r}` is a common way to quote a value.
        return f"'{self}'" if self.is_name and self.sql.startswith(("parameters.", "run.")) else f"<{self.sql}>"


class CurrentRun:
    """The values that docs/guide/parameters.md lists under `run`."""

    id = Expression("run.id", is_name=True)
    due_at = Expression("run.due_at", is_name=True)
    due_date = Expression("run.due_date", is_name=True)
    interval_start = Expression("run.interval_start", is_name=True)
    interval_end = Expression("run.interval_end", is_name=True)
    interval_date = Expression("run.interval_date", is_name=True)
    trigger = Expression("run.trigger", is_name=True)
    is_backfill = Expression("run.is_backfill", is_name=True)
    is_draft = Expression("run.is_draft", is_name=True)


current_run = CurrentRun()


def _to_operand(value: object) -> str:
    if isinstance(value, Expression):
        return value.sql if value.is_name else f"({value.sql})"
    if isinstance(value, datetime.date):
        return f"{'TIMESTAMPTZ' if isinstance(value, datetime.datetime) else 'DATE'} '{value.isoformat()}'"
    plain = to_json(value, "a condition")
    if isinstance(plain, str):
        return "'" + plain.replace("'", "''") + "'"
    if not isinstance(plain, int | float):
        raise DagError(f"a condition compares numbers, strings and dates, not a {type(value).__name__}")
    return str(plain).lower()


def to_json(value: object, what: str) -> Any:
    """The value as a document holds it. `what` names it in the DagError for a value that has no such form."""
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, str):
        # A subclass, such as a member of an enum, may print as something else.
        return str.__str__(value)
    if isinstance(value, numbers.Integral):
        return int(value)
    if isinstance(value, numbers.Real):
        if not math.isfinite(value):
            raise DagError(f"{what} cannot be {value}; use a finite number or None")
        return float(value)
    if isinstance(value, Expression | os.PathLike):
        return str(value)
    if isinstance(value, Dataset):
        return value.id
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, Mapping):
        return {str(key): to_json(item, what) for key, item in value.items()}
    if isinstance(value, list | tuple | range):
        return [to_json(item, what) for item in value]
    # Arrays and scalars of numpy, and pandas' Series and Index.
    if hasattr(type(value), "tolist"):
        return to_json(value.tolist(), what)  # type: ignore[attr-defined]
    raise DagError(f"{what} cannot hold a {type(value).__name__}; use numbers, strings, dates, lists and dicts")
