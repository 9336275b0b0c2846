"""Writes a project's variables into an SQL file. Twin of `fill-variables.ts` in the command line."""

from __future__ import annotations

import json
import re

from ..errors import DagError
from ..projects import compiled_script, find_project

_REFERENCE = re.compile(r"(\$?)\$\{\{\s*((?:vars?|variables?)\.[^{}]*)\}\}")
_TOKEN = re.compile(r"""'[^']*'?|"[^"]*"?|`[^`]*`?|--[^\n]*|/\*.*?(?:\*/|\Z)|\$\{\{[^{}'"`\n]*\}\}|.""", re.S)


def fill_variables(sql: str, dag_file: str) -> str:
    # The command line fills the whole document afterwards, and a second pass would fill escaped references.
    if compiled_script.get() is not None or (project := find_project(dag_file)) is None:
        return sql

    def fill(found: re.Match[str]) -> str:
        if found[1]:
            return found[0][1:]
        value = project.read_variable(found[2].strip().removeprefix("vars."))
        if found[0] == sql and isinstance(value, str):
            return value
        return _spell(found[0], value, _TOKEN.findall(f"{sql[: found.start()]} ")[-1])

    return _REFERENCE.sub(fill, sql)


def _spell(written: str, value: object, token: str) -> str:
    """`token` is the start of the quoted text or comment that holds the reference, or else a space."""
    quote = token[0] if token[0] in "'\"`" else None
    items = value if isinstance(value, list) else [value]
    if any(isinstance(item, str) and re.search(r"[\\\n]", item) for item in items):
        advice = "make it the default of a parameter"
        raise DagError(f"{written} has a backslash or a line break, which dialects read differently; {advice}")
    if isinstance(value, list) and quote is None:
        return ", ".join(map(_write_literal, value))
    if isinstance(value, list | dict):
        raise DagError(f"{written} is a list or a mapping, so it must be the whole value")
    text = value if isinstance(value, str) else json.dumps(value)
    if quote is not None:
        return text.replace(quote, quote * 2)
    if token != " ":
        return text
    if not isinstance(value, str):
        return f"({text})" if text.startswith("-") else text
    if not re.fullmatch(r"[\w.]*", text):
        advice = """put it in 'single quotes' for a value, or "double quotes" for a name"""
        raise DagError(f"{written} is no plain name; {advice}")
    return text


def _write_literal(item: object) -> str:
    if isinstance(item, str):
        return "'" + item.replace("'", "''") + "'"
    return json.dumps(int(item) if isinstance(item, float) and item.is_integer() else item)
