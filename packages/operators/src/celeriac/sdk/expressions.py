"""Values that only a run knows: its parameters and times, the values of its operators, and the items of a list."""

from __future__ import annotations

import datetime
import enum
import math
import numbers
import os
import re
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, NoReturn

from .errors import DagError, Json
from .frames import Dataset

DATE_PARTS = {"%Y": "year", "%m": "month", "%d": "day", "%H": "hour", "%M": "minute"}
SHIFT_SECONDS = {"w": 604_800, "d": 86_400, "h": 3_600, "m": 60}


def _infix(sign: str, *, is_reflected: bool = False) -> Callable[[Expression, object], Expression]:
    def combine(self: Expression, other: object) -> Expression:
        if other is None and sign in ("=", "<>"):
            return self.is_null() if sign == "=" else ~self.is_null()
        left, right = (other, self) if is_reflected else (self, other)
        return Expression(f"{_to_operand(left)} {sign} {_to_operand(right)}")

    return combine


class _UnknownAttribute(DagError, AttributeError):
    """Also an AttributeError, so that `hasattr` works on an Expression."""


class Expression:
    """Compare it to make a condition for `when`, and combine conditions with `&`, `|` and `~`."""

    # Makes numpy's scalars leave `0.5 < expression` to this class.
    __array_ufunc__ = None

    def __init__(
        self, sql: str, *, is_name: bool = False, is_dataset: bool = False, reference: str | None = None
    ) -> None:
        """`sql` is its form in a condition. `reference` is its form inside `${{ }}`, by default that of a name."""
        self.sql = sql
        self._reference = reference or (sql if is_name else None)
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
        raise DagError(
            f"{self.sql} is known only when the DAG runs; move this code into an @operator, "
            "or repeat a step for a list with step.for_each(…)"
        )

    __index__ = __float__ = __iter__

    def __len__(self) -> NoReturn:
        raise DagError(f"{self.sql} is known only when the DAG runs; call len() inside an @operator")

    def __rshift__(self, _other: Any) -> Any:
        raise DagError(f">> and << order steps, but {self.sql} is a value; use the step that it comes from")

    __lshift__ = __rrshift__ = __rlshift__ = __rshift__

    def __getitem__(self, _key: object) -> NoReturn:
        raise DagError(f"{self.sql} is known only when the DAG runs; pass it whole to an @operator, and select there")

    # Hidden from type checkers, which would otherwise accept every misspelt name.
    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> NoReturn:
            if name.startswith("_") or name == "sql":
                raise AttributeError(name)
            raise _UnknownAttribute(f"{self.sql} is known only when the DAG runs; use .{name} inside an @operator")

    def __format__(self, spec: str) -> str:
        if spec or self._reference is None:
            raise DagError(
                f"{self.sql}{spec and ':'}{spec} cannot be passed to an operator; pass a value as it is or in an "
                "f-string without a format, and use arithmetic only in when= or inside an @operator"
            )
        return f"${{{{ {self._reference} }}}}"

    def __str__(self) -> str:
        return format(self)

    def __repr__(self) -> str:
        # In an f-string, `{region!r}` is a common way to quote a value.
        return f"'{self}'" if self._reference is not None else f"<{self.sql}>"


class DateExpression(Expression):
    """A date or a time of the run. Use its parts as `day.month`, or in an f-string as `{day:%Y/%m/%d}`.

    A part is a number in a condition, and zero-padded text anywhere else. The parts of a time are in UTC.
    Move it by adding or subtracting a `timedelta`.
    """

    def __init__(self, name: str, shift: datetime.timedelta = datetime.timedelta()) -> None:
        self._base, self._shift = name, shift
        name += _write_shift(shift)
        super().__init__(name, is_name=True)
        self.year, self.month, self.day, self.hour, self.minute = (
            Expression(f"{part}({name})", is_name=True, reference=f"{name}.{part}") for part in DATE_PARTS.values()
        )

    def __add__(self, other: object) -> Expression:
        if isinstance(other, datetime.timedelta):
            return DateExpression(self._base, self._shift + other)
        return _infix("+")(self, other)

    def __radd__(self, other: object) -> Expression:
        return self + other if isinstance(other, datetime.timedelta) else _infix("+", is_reflected=True)(self, other)

    def __sub__(self, other: object) -> Expression:
        return self + -other if isinstance(other, datetime.timedelta) else _infix("-")(self, other)

    def strftime(self, pattern: str) -> str:
        def write_part(found: re.Match[str]) -> str:
            if found[0] != "%%" and found[0] not in DATE_PARTS:
                raise DagError(f"{self.sql} cannot be formatted with {found[0]}; use {', '.join(DATE_PARTS)}")
            return "%" if found[0] == "%%" else str(getattr(self, DATE_PARTS[found[0]]))

        return re.sub("%.?", write_part, pattern)

    def __format__(self, spec: str) -> str:
        return self.strftime(spec) if spec else super().__format__(spec)


def _write_shift(shift: datetime.timedelta) -> str:
    seconds = shift.total_seconds()
    for unit in "dhm":
        count, rest = divmod(abs(seconds), SHIFT_SECONDS[unit])
        if rest == 0 and count < 10_000:
            return f".{'minus' if seconds < 0 else 'plus'}_{count:.0f}{unit}" if count else ""
    raise DagError(f"a date cannot be moved by {abs(shift)}; use up to 9,999 whole days, hours or minutes")


class Item:
    """The current item of a `for_each`. For a list of dicts, pick a field as `item.name` or `item["name"]`.

    It is no Expression, whose attributes would hide fields of the same names.
    """

    def __init__(self, field: str | None = None) -> None:
        self._reference = "item" if field is None else f"item.{field}"

    def __getitem__(self, field: str) -> Any:
        if self._reference != "item" or not isinstance(field, str):
            raise DagError(f"{self._reference} has no part {field!r} here; pass it whole to an @operator")
        return Item(field)

    def __getattr__(self, field: str) -> Any:
        if field.startswith("_"):
            raise AttributeError(field)
        return self[field]

    def _refuse(self, *_: object) -> NoReturn:
        raise DagError(
            f"{self._reference} is known only when the DAG runs; pass it to a step as it is or in an f-string, "
            "and filter the list or compute with it in an @operator"
        )

    __bool__ = __len__ = __iter__ = __call__ = __eq__ = __ne__ = __lt__ = __le__ = __gt__ = __ge__ = _refuse
    __add__ = __radd__ = __sub__ = __rsub__ = __mul__ = __rmul__ = __truediv__ = __rtruediv__ = _refuse

    def __format__(self, spec: str) -> str:
        return self._refuse() if spec else str(self)

    def __str__(self) -> str:
        return f"${{{{ {self._reference} }}}}"

    def __repr__(self) -> str:
        return f"'{self}'"


item: Any = Item()


class CurrentRun:
    """The values that docs/guide/parameters.md lists under `run`."""

    id = Expression("run.id", is_name=True)
    due_at = DateExpression("run.due_at")
    due_date = DateExpression("run.due_date")
    interval_start = DateExpression("run.interval_start")
    interval_end = DateExpression("run.interval_end")
    interval_date = DateExpression("run.interval_date")
    trigger = Expression("run.trigger", is_name=True)
    is_backfill = Expression("run.is_backfill", is_name=True)
    is_draft = Expression("run.is_draft", is_name=True)
    is_dry_run = Expression("run.is_dry_run", is_name=True)


current_run = CurrentRun()


def _to_operand(value: object) -> str:
    if isinstance(value, Expression):
        return value.sql if value.is_name else f"({value.sql})"
    if isinstance(value, Item):
        raise DagError("when= decides for the whole for_each, so it cannot use item; filter the list instead")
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
    if isinstance(value, enum.Enum):
        return to_json(value.value, what)
    if isinstance(value, numbers.Integral):
        return int(value)
    if isinstance(value, numbers.Real):
        if not math.isfinite(value):
            raise DagError(f"{what} cannot be {value}; use a finite number or None")
        return float(value)
    if isinstance(value, Expression | Item | os.PathLike):
        return str(value)
    if isinstance(value, Dataset):
        return value.id
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, datetime.timedelta):
        return value.total_seconds()
    if isinstance(value, Mapping):
        return {str(key): to_json(each, what) for key, each in value.items()}
    if isinstance(value, list | tuple | range):
        return [to_json(each, what) for each in value]
    # Arrays and scalars of numpy, and pandas' Series and Index.
    if hasattr(type(value), "tolist"):
        return to_json(value.tolist(), what)  # type: ignore[attr-defined]
    if type(value).__name__ == "Step":
        raise DagError(f"{what} cannot hold a whole step; pick one of its values, as in step.rows")
    raise DagError(f"{what} cannot hold a {type(value).__name__}; use numbers, strings, dates, lists and dicts")


def omit_none(fields: Mapping[str, Any]) -> Json:
    return {name: value for name, value in fields.items() if value is not None}
