"""Finds the wrong word in DuckDB's errors, and what was probably meant."""

from __future__ import annotations

import contextlib
import difflib
import re
from collections.abc import Iterator

from ..errors import InvalidInput, InvalidParams, nearest, suggest_names

KEYWORDS = ("SELECT", "FROM", "WHERE", "GROUP", "ORDER", "HAVING", "LIMIT", "JOIN", "DISTINCT", "BETWEEN", "UNION")
_TABLE = re.compile(r'Table with name (.+?) does not exist|Referenced table "(.+?)" not found')
_COLUMN = re.compile(
    r'Referenced column "?(.+?)"? (?:was )?not found|a column named "(.+?)"|Column "(.+?)" in \w+ list'
)
_FUNCTION = re.compile(r'Function with name (\S+) does not exist!(?: Did you mean "(\w+)")?')


def explain_syntax(message: str, query: str, offset: int) -> InvalidParams:
    """The parser stops at `offset`. It takes a misspelt keyword for an alias, and then stops at the word after it."""
    line = query.count("\n", 0, offset) + 1
    here = re.compile(r"\w+|\S").search(query, offset)
    before = re.search(r"(\w+)\s+\Z", query[max(0, offset - 100) : offset])
    words = [(here[0], here.start())] if here else []
    words += [(before[1], offset - len(before[0]))] if before else []
    for word, start in words:
        close = difflib.get_close_matches(word.upper(), KEYWORDS, n=1, cutoff=0.75)
        if close and word.upper() not in KEYWORDS:
            advice = f"; did you mean {close[0]}?"
            facts = {"word": word, "offset": start, "suggestions": {word: close[0]}}
            return InvalidParams(f"{message} (line {line}){advice}", is_syntax=True, **facts)
    place = {"word": here[0], "offset": here.start()} if here else {}
    return InvalidParams(f"{message} (line {line})", is_syntax=True, **place)


@contextlib.contextmanager
def with_unknown_names(tables: dict[str, list[str]], query: str) -> Iterator[None]:
    """Adds the unknown table, column or function to a failure of the query. `tables` has the columns by table."""
    try:
        yield
    except InvalidInput as problem:
        if found := _TABLE.search(problem.message):
            raise _unknown_table(problem, found, list(tables)) from problem
        if found := _COLUMN.search(problem.message):
            missing = [next(filter(None, found.groups()))]
            known = [name for names in tables.values() for name in names]
            problem.details = {"missing": missing, "suggestions": suggest_names(missing, known)}
            problem.message += _advise_on_column(missing[0], query)
            problem.args = (problem.message,)
        elif found := _FUNCTION.search(problem.message):
            problem.details = {"word": found[1], "suggestions": {found[1]: found[2]}}
        raise


def _advise_on_column(name: str, query: str) -> str:
    """Explains two mistakes that DuckDB reports as an unknown column."""
    if "\uff0c" in name:
        return "; the name contains a full-width comma, but SQL separates columns with an ASCII comma (,)"
    if re.search(rf'(?:=|<>|\bI?LIKE|\bIN\s*\()\s*"{re.escape(name)}"', query, re.IGNORECASE):
        return f"; double quotes name a column, so write a text in single quotes: '{name}'"
    return ""


def _unknown_table(problem: InvalidInput, found: re.Match[str], tables: list[str]) -> InvalidInput:
    if found[2]:  # It may be an alias, and DuckDB lists those.
        return InvalidInput(problem.message, word=found[2])
    # DuckDB's own suggestion would be one of its system tables.
    advice = f"the inputs are named {', '.join(tables)}" if tables else "wire an input, which is then named t1"
    meant = tables[0] if len(tables) == 1 else nearest(found[1], tables)
    return InvalidInput(f"{problem.message[: found.end()]}; {advice}", word=found[1], suggestions={found[1]: meant})
