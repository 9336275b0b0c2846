"""The types of text cells, by the rules of `tabular.reading`. Spark's own inference would read the code 007 as 7."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from ..tabular.reading import ARROW_TYPES, DATE_PATTERN
from .columns import spark_type, trimmed, try_cast
from .lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import Column

_INTEGER = r"^-?(0|[1-9]\d*)$"
_DECIMAL = r"^(?![+-]?0\d|[+-]?\d{19,}$)[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$"
# The forms of cells that can stand together in a column of each type, in the order in which types are tried.
_FORMS = {
    "int": [{"int", "long"}],
    "float": [{"int", "float"}],
    "bool": [{"bool"}],
    "datetime": [{"date"}, {"zoned"}],
}


def bare(text: Column, null_tokens: Sequence[str]) -> Column:
    """The cell as it counts in a column that is no text: trimmed, and missing where it is a token."""
    return F.when(~trimmed(text).isin(list(null_tokens)), trimmed(text))


def form_of(cell: Column) -> Column:
    """The form of a bare cell. A `long` is an integer with more digits than a column of floats takes."""
    is_zoned = cell.rlike(r"\d\d:\d\d.*(Z|[+-]\d{2}:?\d{2})$")
    return (
        F.when(cell.isNull(), None)
        .when(cell.rlike(r"^-?(0|[1-9]\d{0,17})$"), "int")
        .when(cell.rlike(_INTEGER) & try_cast(cell, T.LongType()).isNotNull(), "long")
        .when(cell.rlike(_DECIMAL) & (F.abs(try_cast(cell, T.DoubleType())) < float("inf")), "float")
        .when(cell.rlike(r"^(?i)[+-]?(inf|infinity|nan)$"), "float")
        .when(F.lower(cell).isin("true", "false"), "bool")
        .when(
            cell.rlike(DATE_PATTERN) & parsed(cell, "datetime").isNotNull(), F.when(is_zoned, "zoned").otherwise("date")
        )
        .otherwise("text")
    )


def misfits(forms: set[str], wanted: str) -> set[str]:
    """The forms that keep a column from being of this type."""
    return set() if wanted == "string" else min((forms - fitting for fitting in _FORMS[wanted]), key=len)


def narrowest(forms: set[str]) -> str:
    return next((name for name in _FORMS if forms and not misfits(forms, name)), "string")


def parsed(cell: Column, wanted: str) -> Column:
    """A bare cell in another type; missing where it does not fit."""
    if wanted == "datetime":
        # Spark takes a zone only after seconds, and converts it to UTC only for a timestamp with a zone.
        cell = try_cast(F.regexp_replace(cell, r"^(.{11}\d\d:\d\d)(?=[Z+-])", "$1:00"), T.TimestampType())
    return try_cast(cell, spark_type(ARROW_TYPES[wanted]))
