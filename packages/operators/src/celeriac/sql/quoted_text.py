"""Keeps DuckDB from changing the no-break spaces of quoted text.

Before it parses a query, DuckDB replaces Unicode spaces outside quotes with blanks (`Parser::StripUnicodeSpaces`). That
scan knows neither block comments nor backslash escapes, so a quote in either makes it take later text for code.
"""

from __future__ import annotations

import re

_TOKEN = re.compile(
    r"""(?P<escaped>[eE]'(?:\\.|''|[^'\\])*') | [^\W\d][\w$]* | '[^']*' | "[^"]*" | --[^\r\n]*
    | (?P<tag>\$(?:[^\W\d]\w*)?\$).*?(?P=tag) | (?P<comment>/\*) | .""",
    re.VERBOSE | re.DOTALL,
)


def protect_quoted_text(query: str) -> str:
    """Returns an equivalent query of the same length, without the quotes that mislead DuckDB's scan."""
    if query.isascii():
        return query
    parts: list[str] = []
    position = 0
    while token := _TOKEN.match(query, position):
        text = token.group()
        if token["comment"]:
            text = re.sub(r"""['"$-]""", " ", query[position : _find_comment_end(query, position)])
        elif token["escaped"]:
            text = re.sub(r"\\.", lambda escape: "''" if escape[0] == "\\'" else escape[0], text, flags=re.DOTALL)
        parts.append(text)
        position += len(text)
    return "".join(parts)


def _find_comment_end(query: str, start: int) -> int:
    """Block comments nest."""
    depth = 0
    for mark in re.compile(r"/\*|\*/").finditer(query, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return len(query)
