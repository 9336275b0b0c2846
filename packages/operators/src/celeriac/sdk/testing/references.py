"""Fills in `${{ … }}` as packages/core/src/values/template.ts does. The differential test keeps the two alike."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Container, Iterator
from dataclasses import dataclass
from decimal import Decimal
from typing import Any
from urllib.parse import quote

from ...values.forms import encode, restore_json
from ..errors import Json

REFERENCE = re.compile(r"(\$?)\$\{\{\s*((?:parameters|run|operators|item)\.[^{}\n]*[^{}\s]|item)\s*\}\}")
_SQL_TEXT = r"""'[^']*'|--[^\n]*|/\*.*?\*/|\$?\$\{\{[^{}]*\}\}"""
_BRACES = r"(?<!\$)\$\{\{[^{}]*\}\}"
_BARE_NAME = rf"(?P<name>(?:\b\w+{_BRACES}|(?<=\.){_BRACES}|{_BRACES}(?=[\w.]))(?:\w|{_BRACES})*)"
_SQL_NAME = r"""(?:"[^"]*"|\b[^\W\d]\w*)"""


@dataclass(frozen=True)
class Filler:
    look_up: Callable[[str], Any]
    # Inside a longer text, the user's code gets 1.0 where a built-in algorithm gets 1.
    keeps_floats: bool = True

    def fill(self, value: Any, schema: object = None) -> Any:
        """`schema` is that of the algorithm's manifest, which marks SQL and code."""
        spec: Json = schema if isinstance(schema, dict) else {}
        if isinstance(value, dict):
            known, other = spec.get("properties", {}), spec.get("additionalProperties")
            return {key: self.fill(each, known.get(key, other)) for key, each in value.items()}
        if isinstance(value, list | tuple):
            return type(value)(self.fill(each, spec.get("items")) for each in value)
        language = spec.get("contentMediaType", "text/plain")
        if not isinstance(value, str) or language not in ("text/plain", "application/sql"):
            return value
        if language == "application/sql":
            if spec.get("x-dialect") == "bound":
                return re.sub(rf'{_BARE_NAME}|{_SQL_TEXT}|"[^"]*"|`[^`]*`', self._fill_bound, value, flags=re.S)
            return re.sub(rf'{_SQL_TEXT}|"[^"]*"', self._fill_sql, value, flags=re.S)
        if (whole := REFERENCE.fullmatch(value)) and not whole[1]:
            return self.look_up(whole[2])
        return REFERENCE.sub(self.fill_text, value)

    def fill_text(self, found: re.Match[str]) -> str:
        text = self.spell_reference(found)
        return quote(text, safe="!*'()") if not found[1] and _is_in_url_query(found) else text

    def _fill_bound(self, token: re.Match[str]) -> str:
        """A worker binds the values and quotes the names. This shows the statement that the database gets."""
        text = f'"{token[0]}"' if token["name"] else token[0]
        if (mark := text[0]) not in '"`':
            return self._fill_sql(token)
        return REFERENCE.sub(lambda found: self.spell_reference(found).replace(mark, mark * 2), text)

    def _fill_sql(self, token: re.Match[str]) -> str:
        if token[0].startswith(("--", "/*")):
            return token[0]
        if (bare := REFERENCE.fullmatch(token[0])) and not bare[1]:
            value = to_plain(self.look_up(bare[2]))
            return f" {', '.join(map(self._spell_literal, value if isinstance(value, list) else [value]))} "
        return REFERENCE.sub(lambda found: self.spell_reference(found).replace("'", "''"), token[0])

    def spell_reference(self, found: re.Match[str]) -> str:
        value = found[0][1:] if found[1] else to_plain(self.look_up(found[2]))
        return value if isinstance(value, str) else self._spell_json(value)

    def _spell_literal(self, value: object) -> str:
        if isinstance(value, str):
            return "'" + value.replace("'", "''") + "'"
        text = self._spell_json(value)
        return f"({text})" if text.startswith("-") else text

    def _spell_json(self, value: object) -> str:
        """JavaScript writes exponents for other numbers than Python does."""
        if isinstance(value, dict):
            return "{" + ",".join(":".join(map(self._spell_json, entry)) for entry in value.items()) + "}"
        if isinstance(value, list):
            return "[" + ",".join(map(self._spell_json, value)) + "]"
        if not isinstance(value, float):
            return json.dumps(value, ensure_ascii=False)
        if value and not 1e-6 <= abs(value) < 1e21:
            return f"{Decimal(repr(value)):e}"
        digits = f"{Decimal(repr(value if self.keeps_floats else value + 0)):f}".removesuffix(".0")
        return f"{digits}.0" if self.keeps_floats and value.is_integer() else digits


def to_plain(value: object) -> Any:
    """The value without the types that only Python has, such as tuples and dates."""
    return restore_json(*encode(value))


def list_references(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield from (found[2] for found in REFERENCE.finditer(value) if not found[1])
    elif isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from list_references(each)


def find_owner(name: str, ids: Container[str]) -> str | None:
    """The id at the start of `ID.NAME`. Both may hold dots, so the longest id that fits is meant."""
    while name := name.rpartition(".")[0]:
        if name in ids:
            return name
    return None


def read_condition(text: str) -> tuple[str, list[str]]:
    """The expression with each dotted name in quotes, and those names."""
    names = []

    def quote_name(found: re.Match[str]) -> str:
        name = (found["name"] or "").replace('"', "").removeprefix("operators.")
        if "." not in name or found.string.startswith("(", found.end()):
            return found[0]
        names.append(name)
        return f'"{name}"'

    text = re.sub(r"^\$\{\{([^{}]+)\}\}$", r"\1", text.strip()).strip()
    return re.sub(rf"{_SQL_TEXT}|(?P<name>{_SQL_NAME}(?:\.{_SQL_NAME})*)", quote_name, text, flags=re.S), names


def _is_in_url_query(found: re.Match[str]) -> bool:
    before, after = (REFERENCE.sub("_", part) for part in (found.string[: found.start()], found.string[found.end() :]))
    start, end = re.split(r"\s", before)[-1], re.split(r"\s", after)[0]
    return "?" in start and any(re.match(r"\S*[/\\]", text) for text in (start + end, before))
