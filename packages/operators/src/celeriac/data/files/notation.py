"""From the way in which a file writes numbers, times and booleans to the plain one.

Twin of `cells/notation.ts`, `cells/date-format.ts` and `cells/time-spellings.ts`.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Sequence
from typing import NamedTuple

import pyarrow as pa
import pyarrow.compute as pc

from ...shared_tables import LOOKALIKES, USUAL_DATES, USUAL_TIMES
from ...tabular.columns import FALSE, TRUE
from .cell_forms import find_form, match_form, match_whole

_USUAL_SIGNS = [(".", ","), (",", "."), (".", " "), (",", " "), (".", "'")]
_MINUTE = r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d"
_ZONE = r"(?:Z| UTC| ?[+-]\d\d(?::?\d\d)?)"
FINE_TIME = rf"{_MINUTE}:\d\d\.\d{{7,9}}{_ZONE}?"
_OTHER_TIME = rf"{FINE_TIME}|{_MINUTE}(?::\d\d(?:\.\d{{1,6}})?)?(?: UTC|[+-]\d\d| [+-]\d\d(?::?\d\d)?)"
_SHORTEST_OTHER_TIME = len("2025-01-31 10:00+00")
_MONTHS = "january february march april may june july august september october november december".split()  # noqa: SIM905
DIRECTIVES = {
    "Y": "[0-9]{4}",
    "y": "[0-9]{2}",
    "m": "1[0-2]|0?[1-9]",
    "b": "|".join(name[:3] for name in _MONTHS),
    "B": "|".join(_MONTHS),
    "d": "3[01]|[12][0-9]|0?[1-9]",
    "H": "2[0-3]|[01]?[0-9]",
    "I": "1[0-2]|0?[1-9]",
    "p": "[ap]m",
    "M": "[0-5]?[0-9]",
    "S": "[0-5]?[0-9]",
    "f": "[0-9]{1,6}",
}


class Notation(NamedTuple):
    decimal: str = "."
    thousands: str | None = None
    date_format: str | None = None

    def respell(self, texts: pa.ChunkedArray, declared: str | None = None) -> pa.ChunkedArray:
        """Trimmed cells in their plain form. A declared type takes more than an inferred one, such as 007 for 7."""
        if declared == "bool":
            lower = pc.utf8_lower(texts)
            others = pc.if_else(pc.is_in(lower, value_set=pa.array(FALSE)), "false", texts)
            return pc.if_else(pc.is_in(lower, value_set=pa.array(TRUE)), "true", others)
        plain = _respell_times(self._respell_numbers(texts), may_cut=declared == "datetime")
        # A format of nothing but digits would also fit some ids and amounts.
        if self.date_format and (
            declared == "datetime" or not (declared or re.fullmatch("(%[^bB])+", self.date_format))
        ):
            distinct = pc.unique(texts).drop_null()
            dates = pa.array([read_date(text, self.date_format) for text in distinct.to_pylist()], pa.string())
            plain = pc.coalesce(pc.take(dates, pc.index_in(texts, distinct)), plain)
        if declared in ("int", "float"):
            plain = pc.replace_substring_regex(plain, r"^(?:\+|(-))?0*(\d)", r"\1\2", max_replacements=1)
            old, new = (r"\.0*$", "") if declared == "int" else (r"^(-?\d{19,})$", r"\1.0")
            plain = pc.replace_substring_regex(plain, old, new)
        return plain

    def _respell_numbers(self, texts: pa.ChunkedArray) -> pa.ChunkedArray:
        if self.thousands is None:
            return texts
        plain, others = texts, texts
        for sign in LOOKALIKES.get(self.thousands, self.thousands):
            plain = pc.replace_substring(plain, sign, "")
        fits = match_whole(texts, _write_number_pattern(self.decimal, self.thousands))
        if self.decimal == ",":
            plain = pc.replace_substring(plain, ",", ".")
            if not pc.all(fits).as_py():  # Beside decimal commas, 2.5 is not a number.
                has_point = pc.and_(pc.match_substring(texts, "."), match_form(texts, "number"))
                others = pc.if_else(has_point, "?", texts)
        return pc.if_else(fits, plain, others)


def _respell_times(texts: pa.ChunkedArray, *, may_cut: bool) -> pa.ChunkedArray:
    """Takes the zones `+00` and ` UTC`, and decimals beyond microseconds if they are zeros or may be cut."""
    if (pc.max(pc.binary_length(texts)).as_py() or 0) < _SHORTEST_OTHER_TIME:
        return texts
    fits = match_whole(texts, _OTHER_TIME)
    if not pc.any(fits).as_py():
        return texts
    finer = r"\d" if may_cut else "0"
    plain = pc.replace_substring_regex(texts, rf"(\.\d{{6}}){finer}+(\D|$)", r"\1\2")
    for old, new in ((" UTC$", "Z"), (" ([+-])", r"\1"), (r"([+-]\d\d)$", r"\1:00")):
        plain = pc.replace_substring_regex(plain, old, new)
    return pc.if_else(fits, plain, texts)


def _write_number_pattern(decimal: str, thousands: str) -> str:
    """Groups must be whole, so that 2,5 is never 25. Commas may also group by two, as in India."""
    sign, fraction = f"[{LOOKALIKES.get(thousands, thousands)}]", rf"[{decimal}]\d+"
    grouped = rf"[1-9]\d{{0,2}}(?:{sign}\d{{{2 if thousands == ',' else 3},3}}){{0,9}}{sign}\d{{3}}"
    return rf"[+-]?(?:(?:{grouped}|\d+)(?:{fraction})?|{fraction})(?:[eE][+-]?\d+)?"


def find_notations(texts: Sequence[str]) -> list[Notation]:
    """The usual notations that fit all these texts, one for each meaning that they can have."""
    meanings: dict[tuple[str, ...], Notation] = {}
    for decimal, thousands in _USUAL_SIGNS:
        pattern = re.compile(_write_number_pattern(decimal, thousands), re.ASCII)
        if all(map(pattern.fullmatch, texts)):
            signs = str.maketrans(decimal, ".", LOOKALIKES.get(thousands, thousands))
            plain = tuple(text.translate(signs) for text in texts)
            if "text" not in map(find_form, plain):
                meanings.setdefault(plain, Notation(decimal, thousands))
    return list(meanings.values())


def is_date_format(date_format: str) -> bool:
    used = re.findall("%(.?)", date_format)
    is_known = DIRECTIVES.keys() >= set(used) and len(set(used)) == len(used)
    return is_known and not {"Y", "y"}.isdisjoint(used) and not {"m", "b", "B"}.isdisjoint(used)


@functools.cache
def _compile_date_format(date_format: str) -> re.Pattern[str]:
    source = r"\s+".join(map(re.escape, re.split(r"\s+", date_format)))
    return re.compile(re.sub("%(.)", lambda found: f"(?P<{found[1]}>{DIRECTIVES[found[1]]})", source), re.IGNORECASE)


def read_date(text: str, date_format: str) -> str | None:
    """The text in ISO 8601, or None. Unlike `strptime`, this does not depend on the locale."""
    if (found := _compile_date_format(date_format).fullmatch(text)) is None:
        return None
    parts = found.groupdict()
    year = parts.get("Y") or int(parts["y"]) + (2000 if int(parts["y"]) < 69 else 1900)
    month = parts.get("m") or 1 + [name[:3] for name in _MONTHS].index((parts.get("b") or parts["B"])[:3].lower())
    plain = f"{year}-{month:0>2}-{parts.get('d', 1):0>2}"
    if "H" in parts or "I" in parts:
        hour = parts.get("H") or int(parts["I"]) % 12 + 12 * (parts.get("p", "").lower() == "pm")
        fraction = f".{parts['f']}" if "f" in parts else ""
        plain += f" {hour:0>2}:{parts.get('M', 0):0>2}:{parts.get('S', 0):0>2}{fraction}"
    return None if find_form(plain) == "text" else plain


def find_date_formats(texts: Sequence[str]) -> list[str]:
    """The usual formats that fit all these texts, one for each meaning that they can have."""
    if not all(re.search("[0-9]{2}", text) for text in texts):
        return []
    formats = (date + time for date in USUAL_DATES for time in USUAL_TIMES)
    fitting = [each for each in formats if all(read_date(text, each) for text in texts)]
    return list({each.replace("%B", "%b"): each for each in fitting}.values())


def find_decimal_sign(decimal: str | None, thousands: str | None) -> str:
    return decimal or ("," if thousands == "." else ".")
