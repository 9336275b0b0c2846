"""Parses the Python and SQL of documents. Nothing is run, and no database is contacted."""

from __future__ import annotations

import contextlib
import difflib
import functools
import json
import re
import sys
import warnings
from collections.abc import Iterator
from typing import Any, NamedTuple

from ..errors import Json

_REFERENCE = r"\$?\$\{\{[^{}\n]*\}\}"
_TOKEN = re.compile(
    r"(?P<comment>--[^\n]*|/\*.*?\*/|^[ \t]*#[^\n]*)"
    r"""|'[^']*'|"[^"]*"|`[^`]*`|(?P<tag>\$\w*\$)(?!\{).*?(?P=tag)"""
    rf"|(?P<value>(?:\w*{_REFERENCE})+\w*|(?<![\w:)\]'\"]):[^\W\d]\w*)|\w+|\S",
    re.S | re.M,
)
_QUERIES = ("select", "with", "insert", "update", "delete")
_VERBS = (*_QUERIES, "create", "alter", "drop", "truncate", "merge", "grant")
# The bodies of these hold semicolons, and dialects differ on escapes, so a script with them cannot be split here.
_UNSPLITTABLE = re.compile(
    r"""\\['"]|#[^\n]*['"();]|\bdelimiter\b|\bcreate\b[^;]*\b(begin|rule)\b|/\*(?:(?!\*/).)*/\*""", re.I | re.S
)
# Syntax of PostgreSQL and MySQL that neither parser knows.
_DIALECT = re.compile(
    r"[@`?#]|\b(interval|duplicate\s+key|(force|use|ignore)\s+(index|into)|separator|straight_join|sql_\w+|against|div|xor|rlike"
    r"|rollup|for\s+(update|share|key|no)|share\s+mode|json_table|xml\w+|convert|binary|unsigned|tablesample|only)\b"
    r"|^select\b.*\binto\b|^(update|delete)\b.*\b(join|limit)\b|^insert\s+into\s+\S+\s+set\b",
    re.I | re.S,
)
_UNCHECK = 'your database accepts it, add the comment "-- celeriac: unchecked"'
_MOST_VARIED = 100


class Fault(NamedTuple):
    offset: int
    message: str


def check_snippets(request: Json) -> Iterator[Json]:
    """Each problem has the `index` of its snippet, and a `line` within it."""
    for index, snippet in enumerate(request["snippets"]):
        language, text = snippet["language"], snippet["text"].removeprefix("\ufeff")
        try:
            for code, line, message in _check_python(text) if language == "python" else _check_sql(text, language):
                yield {"index": index, "code": code, "line": line, "message": message}
        except ImportError as missing:
            message = f"the SQL was not checked, because {sys.executable} lacks {missing.name}; install it"
            yield {"index": index, "code": "unchecked_code", "line": 1, "message": message}


def _check_python(text: str) -> Iterator[tuple[str, int, str]]:
    try:
        with warnings.catch_warnings(action="ignore"):
            compile(text, "<code>", "exec", dont_inherit=True)
    except (SyntaxError, ValueError, RecursionError) as error:
        version = f"Python {sys.version_info.major}.{sys.version_info.minor}"
        yield "code_syntax", getattr(error, "lineno", None) or 1, f"{version}: {getattr(error, 'msg', error)}"


def _check_sql(text: str, language: str) -> Iterator[tuple[str, int, str]]:
    if re.search(r"--\s*celeriac:\s*unchecked", text):
        return
    if language == "bound":
        faults = [] if _UNSPLITTABLE.search(text) else list(_check_script(text))
    else:
        text = f"SELECT {text}" if language == "expression" else text
        faults = [("code_syntax", fault)] if (fault := _parse_with_values(text)) else []
    for code, (offset, message) in faults:
        yield code, text.rstrip().count("\n", 0, offset) + 1, f"SQL: {message}"


def _check_script(text: str) -> Iterator[tuple[str, Fault]]:
    """Only a worker knows the connection's dialect, so only a mistake in every dialect is an error."""
    statements: list[list[re.Match[str]]] = [[]]
    for token in _TOKEN.finditer(text):
        if token[0] == ";":
            statements.append([])
        elif not token["comment"]:
            statements[-1].append(token)
    for tokens in filter(None, statements):
        start, verb = tokens[0].start(), tokens[0][0].lower()
        statement = text[start : tokens[-1].end()]
        fault = _parse_with_values(statement)
        if fault is None or (verb in _QUERIES and _is_sqlite(statement)):
            continue
        words = [token[0] for token in tokens]
        is_open = words.count("(") != words.count(")") or not {"'", '"'}.isdisjoint(words)
        if verb not in _VERBS and (meant := difflib.get_close_matches(verb, _VERBS, 1, 0.78)):
            cause = f"no statement begins with {words[0]}; did you mean {meant[0].upper()}?"
            yield "code_syntax", Fault(start, f"{cause} If {_UNCHECK}")
        elif verb in _QUERIES and is_open:
            cause = f"{fault.message}; a quote or parenthesis has no partner"
            yield "code_syntax", Fault(start + fault.offset, f"{cause}. If {_UNCHECK}")
        elif verb in _QUERIES and not _DIALECT.search(statement):
            yield "doubtful_sql", Fault(start + fault.offset, f"{fault.message}; if {_UNCHECK}")


def _parse_with_values(text: str) -> Fault | None:
    """A reference may become a name, a number or a text. Each gets the stand-in with which the parser gets furthest."""
    if "${{" not in text and _parse(text) is None:
        return None
    spans = [token.span() for token in _TOKEN.finditer(text) if token["value"]]
    text = _TOKEN.sub(lambda token: "x".ljust(len(token[0])) if token["value"] else token[0], text)
    if (fault := _parse(text)) is None or len(spans) > _MOST_VARIED:
        return None
    for start, end in spans:
        for stand_in in ("1", "''", text[start:end].replace("x ", ":x", 1)):
            varied = text[:start] + stand_in.ljust(end - start) + text[end:]
            if (found := _parse(varied)) is None:
                return None
            if found.offset > fault.offset:
                text, fault = varied, found
    return fault


@functools.cache
def _connect() -> Any:
    import duckdb

    return duckdb.connect(config={"enable_external_access": False, "autoinstall_known_extensions": False})


def _parse(text: str) -> Fault | None:
    [(answer,)] = _connect().execute("SELECT json_serialize_sql(?)", [text]).fetchall()
    parsed = json.loads(answer) if answer.startswith('{"error":true') else {}
    if parsed.get("error_type") != "parser":
        return None
    offset = len(text.encode()[: int(parsed.get("position", 0))].decode(errors="ignore"))
    return Fault(offset, parsed["error_message"].splitlines()[0][:200])


def _is_sqlite(statement: str) -> bool:
    import sqlite3

    with contextlib.closing(sqlite3.connect(":memory:")) as database:
        try:
            database.execute(f"EXPLAIN {re.sub(_REFERENCE, 'x', statement)}")
        except sqlite3.Error as error:
            return re.search("syntax error|incomplete input|unrecognized token", str(error)) is None
    return True
