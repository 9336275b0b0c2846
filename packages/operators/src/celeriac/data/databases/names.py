"""Finds the references that stand for a schema, a table or a column, or for a part of such a name."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterable, Iterator
from typing import Any

from .sql_text import Token

# A value may follow or precede these without a space.
KEYWORD = re.compile(
    "select|where|and|or|not|in|is|as|like|between|when|then|else|end|from|limit|offset|date|timestamp|interval"
    "|(year|month|week|day|hour|minute|second)",
    re.IGNORECASE,
)
COMPARISONS = ("=", "<", ">", "like", "ilike")
BEFORE_TABLES = ("from", "join", "into", "update", "table", "exists", "truncate", "view")


def join_bare_names(tokens: Iterable[Token]) -> Iterator[Token]:
    """Makes one token of the kind `bare_name` of `counts_${{ item }}`, and of a reference beside a dot."""

    def is_part(token: Token) -> bool:
        return token.kind == "word" or (token.kind == "reference" and not token.text.startswith("$$"))

    runs = [list(run) for _, run in itertools.groupby(tokens, is_part)]
    for at, run in enumerate(runs):
        if is_part(run[0]) and any(token.kind == "reference" for token in run):
            is_dotted = (at > 0 and runs[at - 1][-1].text == ".") or (
                at + 1 < len(runs) and runs[at + 1][0].text == "."
            )
            if is_dotted or any(token.kind == "word" and not KEYWORD.fullmatch(token.text) for token in run):
                run = [Token("bare_name", "".join(token.text for token in run), run[0].line)]
        yield from run


def spell_name_part(value: Any) -> str | None:
    """None for a value that cannot be part of a name."""
    if isinstance(value, float) and value.is_integer():
        value = int(value)
    text = str(value) if type(value) in (str, int) else ""
    return text if text and not re.search("[\0\ud800-\udfff]", text) else None
