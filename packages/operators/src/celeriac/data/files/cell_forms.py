"""The plain ways to write a value. Twin of `cells/cell-form.ts`. The patterns suit both Python's `re` and Arrow."""

from __future__ import annotations

import math
import re
from collections.abc import Collection

import pyarrow as pa
import pyarrow.compute as pc


def _match_up_to(limit: int) -> str:
    """A pattern for the numbers up to `limit` that have as many digits."""
    digits = str(limit)
    lower = [
        rf"{digits[:at]}[{int(at == 0)}-{int(digit) - 1}]\d{{{len(digits) - at - 1}}}"
        for at, digit in enumerate(digits)
        if digit != "0"
    ]
    return "|".join([*lower, digits])


_SHORT, _WHOLE, _EXPONENT = r"(?:0|[1-9]\d{0,17})", r"(?:0|[1-9]\d*)", r"(?:[eE][+-]?\d+)"
_LEAP_YEAR = r"(?:\d\d(?:0[48]|[2468][048]|[13579][26])|(?:[02468][048]|[13579][26])00)"
_DAY = r"(?:(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])|(?:0[13-9]|1[0-2])-(?:29|30)|(?:0[13578]|1[02])-31)"
_DATE = rf"(?:\d{{4}}-{_DAY}|{_LEAP_YEAR}-02-29)"
_HOUR = r"(?:[01]\d|2[0-3])"
_TIME = rf"{_DATE}[T ]{_HOUR}:[0-5]\d(?::[0-5]\d(?:\.\d{{1,6}})?)?"
# No cell fits two patterns, and one that fits none is text. A column of floats would round a `long`.
FORMS = {
    "integer": rf"-?{_SHORT}",
    "long": rf"-?(?:{_match_up_to(2**63 - 1)})|-{2**63}",
    "number": rf"[+-]?(?:(?:{_WHOLE}\.\d*|\.\d+){_EXPONENT}?|{_WHOLE}{_EXPONENT}|(?i:inf(?:inity)?))|\+{_SHORT}",
    "boolean": "(?i:true|false)",
    "date": _DATE,
    "datetime": _TIME,
    "zoned": rf"{_TIME}(?:Z|[+-]{_HOUR}:?[0-5]\d)",
}
ANY_FORM = "|".join(FORMS.values())
_NAMED_FORMS = re.compile("|".join(f"(?P<{form}>{pattern})" for form, pattern in FORMS.items()), re.ASCII)
# The forms that may stand together in a column of each type, the narrowest type first.
_FAMILIES = [
    ("int", {"integer", "long"}),
    ("float", {"integer", "number"}),
    ("bool", {"boolean"}),
    ("datetime", {"date", "datetime"}),
    ("datetime", {"zoned"}),
]


def find_form(text: str) -> str:
    found = _NAMED_FORMS.fullmatch(text)
    form = (found and found.lastgroup) or "text"
    # 4758E590 is a code, since no number is that large.
    return "text" if form == "number" and math.isinf(float(text)) and text[-1].isdigit() else form


def find_type(forms: Collection[str]) -> str:
    return next((kind for kind, family in _FAMILIES if forms and family.issuperset(forms)), "string")


def match_whole(cells: pa.ChunkedArray, pattern: str) -> pa.ChunkedArray:
    return pc.match_substring_regex(cells, f"^(?:{pattern})$")


def match_form(cells: pa.ChunkedArray, form: str) -> pa.ChunkedArray:
    """Whether `find_form` gives this form, for each cell."""
    fits = match_whole(cells, FORMS[form])
    if form != "number":
        return fits
    numbers = cells.filter(fits)
    infinite = numbers.filter(pc.is_inf(pc.cast(numbers, pa.float64())))
    if len(infinite) == 0:
        return fits
    overflowing = infinite.filter(pc.match_substring_regex(infinite, r"\d"))
    return pc.and_not(fits, pc.is_in(cells, value_set=pc.unique(overflowing)))
