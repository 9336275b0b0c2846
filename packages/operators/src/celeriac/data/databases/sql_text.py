"""Splits the user's SQL into tokens, and names places in it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple

from ...errors import InvalidInput, InvalidParams
from ...runtime.compat import compile_possessive

REFERENCE = r"\$?\$\{\{\s*((?:parameters|run)\.\w+%s)\s*\}\}"
SHOWN_LINE_LIMIT = 200


class Syntax(NamedTuple):
    """Regular expressions for the tokens of a dialect. `string` is a text without backslash escapes."""

    string: str
    quoted: str
    comment: str
    escaped_string: str = "(?!)"
    has_nested_comments: bool = False
    name_quote: str = '"'
    # PostgreSQL reads a name without quotes in lower case, and cuts a long one.
    folds_names: bool = False
    longest_name_bytes: int | None = None
    # MySQL's scripts may hold DELIMITER, and comments that the server executes.
    has_client_commands: bool = False
    # MySQL reads "a" as a text, unless its mode is ANSI_QUOTES.
    has_double_quoted_texts: bool = False

    def quote(self, name: str) -> str:
        if self.longest_name_bytes is not None and len(name.encode()) > self.longest_name_bytes:
            raise InvalidInput(f'PostgreSQL would cut the name "{name}" to {self.longest_name_bytes} bytes; shorten it')
        return self.name_quote + name.replace(self.name_quote, self.name_quote * 2) + self.name_quote


class Token(NamedTuple):
    """`kind` is `value` for a value to bind, whose `text` is unused."""

    kind: str
    text: str
    line: int
    value: Any = None

    @property
    def is_code(self) -> bool:
        return self.kind not in ("space", "comment")


class SqlText:
    """`param` names the text in messages: its parameter, or the file that it came from."""

    def __init__(self, param: str, text: str, parameters: Mapping[str, Any], syntax: Syntax) -> None:
        self.param, self.text, self.parameters, self.syntax = param, text.removeprefix("\ufeff"), parameters, syntax
        # Other references, such as `item`, count only if the scheduler has bound them. Elsewhere they are plain text.
        self.reference = REFERENCE % "".join(f"|{re.escape(name)}" for name in parameters if _is_reference(name))

    def require_used(self, used: Collection[str]) -> None:
        # The scheduler may add references that stand in comments.
        if unused := [name for name in self.parameters if name not in used and not _is_reference(name)]:
            raise self.invalid(f'parameters has "{unused[0]}", but there is no :{unused[0]} outside of quotes')

    def name_place(self, line: int | None) -> str:
        return self.param if line is None else f"{self.param}, line {line}"

    def invalid(self, problem: str, line: int | None = None) -> InvalidParams:
        if line is not None:
            lines = self.text.split("\n")
            line = min(line, len(lines))
            problem += f", in: {lines[line - 1].strip()[:SHOWN_LINE_LIMIT]}"
        problems = [{"param": self.param, "message": problem}]
        return InvalidParams(f"{self.name_place(line)}: {problem}", problems=problems)

    def split(self) -> Iterator[Token]:
        syntax = self.syntax
        kinds = {
            "space": r"\s+",
            "comment": syntax.comment,
            "reference": self.reference,
            "escaped_string": syntax.escaped_string,
            "string": syntax.string,
            "quoted": syntax.quoted,
            "unclosed": r"""['"`]|/\*""",
            # Neither a cast (a::text) nor a slice (a[1:n]).
            "name": r"(?<![\w:)\]]):[^\W\d]\w*",
            "word": r"\w(?:\w|\$(?!\{\{))*",
            "other": ".",
        }
        pattern = compile_possessive("|".join(f"(?P<{kind}>{each})" for kind, each in kinds.items()), re.DOTALL)
        position, line = 0, 1
        while match := pattern.match(self.text, position):
            kind, end = str(match.lastgroup), match.end()
            if syntax.has_nested_comments and match[0].startswith("/*"):
                end = _end_of_nested_comment(self.text, position)
            if kind == "unclosed" or end < 0:
                raise self.invalid(f"this {match[0][:2]} is not closed", line)
            text = self.text[position:end]
            yield Token(kind, text, line)
            position, line = end, line + text.count("\n")


def _is_reference(name: str) -> bool:
    return "." in name or name == "item"


def _end_of_nested_comment(text: str, start: int) -> int:
    depth = 0
    for mark in re.compile(r"/\*|\*/").finditer(text, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return -1
