"""Splits a script into its statements."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from .sql_text import SqlText, Syntax, Token
from .statement import Statement

ROUTINES = ("trigger", "procedure", "function", "event")
OTHER_OBJECTS = ("table", "view", "index", "sequence", "type", "domain", "schema", "database", "role", "user", "policy")
# An END before these closes something that neither BEGIN nor CASE has opened.
OTHER_BLOCKS = ("if", "loop", "while", "repeat")
DELIMITER = re.compile(r"\s*delimiter\s+(\S+)\s*", re.IGNORECASE)


def read_script(label: str, text: str, parameters: Mapping[str, Any], syntax: Syntax) -> list[Statement]:
    """Raises InvalidParams unless the script has statements, and all their placeholders have values."""
    script = SqlText(label, _replace_delimiters(text) if syntax.has_client_commands else text, parameters, syntax)
    statements: list[Statement] = []
    for tokens in _split(list(script.split())):
        start = next((at for at, token in enumerate(tokens) if token.is_code), None)
        for token in tokens[:start] if syntax.has_client_commands else ():
            if token.text.startswith(("/*!", "/*M!")):
                raise script.invalid(
                    "MySQL may execute this comment; write it as a statement, or remove it", token.line
                )
        if start is not None:
            part = (len(statements) + 1, tokens[start:])
            statements.append(Statement(label, script.text, parameters, syntax, part=part))
    if not statements:
        raise script.invalid("holds no SQL")
    script.require_used({name for statement in statements for name in statement.used})
    return statements


def _replace_delimiters(text: str) -> str:
    """DELIMITER is a command of MySQL's client. The bodies that need it there are found here by their BEGIN and END."""
    lines, delimiter = text.removeprefix("\ufeff").split("\n"), ";"
    for at, line in enumerate(lines):
        if command := DELIMITER.fullmatch(line):
            lines[at], delimiter = "", command[1]
        elif delimiter != ";":
            lines[at] = re.sub(rf"{re.escape(delimiter)}(?=\s*(--.*)?$)", ";", line)
    return "\n".join(lines)


def _split(tokens: list[Token]) -> Iterator[list[Token]]:
    """A semicolon ends a statement, unless it is in parentheses or in the body of a trigger or routine."""
    places = [at for at, token in enumerate(tokens) if token.is_code]
    words = [tokens[at].text.lower() for at in places]
    start = parentheses = blocks = 0
    has_body = _has_body(words[:20])
    for at, word in enumerate(words):
        before, after = words[at - 1] if at else "", words[at + 1] if at + 1 < len(words) else ""
        parentheses += (word == "(") - (word == ")")
        if has_body and parentheses == 0 and before != ".":
            blocks += word == "begin" or (word == "case" and before != "end")
            blocks -= word == "end" and after not in OTHER_BLOCKS
        if word == ";" and parentheses <= 0 and blocks <= 0:
            yield tokens[start : places[at]]
            start, parentheses, blocks = places[at] + 1, 0, 0
            has_body = _has_body(words[at + 1 : at + 21])
    yield tokens[start:]


def _has_body(words: list[str]) -> bool:
    if words[:3] == ["begin", "not", "atomic"]:
        return True
    kind = next((word for word in words if word in (*ROUTINES, *OTHER_OBJECTS, ";")), None)
    return words[:1] == ["create"] and kind in ROUTINES
