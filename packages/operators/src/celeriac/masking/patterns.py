"""Finds secrets by the text around them, in linear time. `secret-patterns.ts` explains the patterns."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable

from .names import ends_with_secret

MASK = "***"

Span = tuple[int, int]

_ANY_CASE = re.IGNORECASE | re.ASCII
_URL_PASSWORDS = (
    re.compile(r"""://[^\s:/?#@"']*:([^\s/?#"]*)(?=@)"""),
    re.compile(
        r"""(?:amqps?|rediss?|sentinel|postgres(?:ql)?|mysql|mariadb|mssql|mongodb|smtps?)(?:\+\w{1,20})?"""
        r"""://[^\s:/?#@"'\[]*:(?!\d+[/?,;])"""
        r"""([^\s/?#@"]*[/?#](?:(?!://)[^\s"])*)(?=@)""",
        _ANY_CASE,
    ),
    re.compile(r"""(?:amqps?|rediss?|sentinel)://([^\s:/?#@"]+)(?=@)""", _ANY_CASE),
    re.compile(r"""[?&](?:ssl_?|sentinel_)?password=((?:\\[^"]|[^\s&"'\\])*)""", _ANY_CASE),
    re.compile(r""";(?:password|pwd)=(\{[^}"\n]*\}?|(?:\\[^"]|[^\s;"'\\])+)""", _ANY_CASE),
)
_CREDENTIALS = (
    re.compile(r"""\b(?:Bearer|authorization["']?: ["']?Basic) ([^\s&;,"']+)""", _ANY_CASE),
    re.compile(r"""(?:password: |\bIDENTIFIED BY )("[^"]*"?|'[^']*'?|[^\s&;]+)""", _ANY_CASE),
    re.compile(r"\bjdbc:oracle:\w+:\w+/([^\s@/]+)(?=@)", _ANY_CASE),
    re.compile(
        r"(?:hooks\.slack\.com/[a-z]+|\.webhook\.office\.com/\w+|discord(?:app)?\.com/api/webhooks)/([\w/@-]+)",
        re.ASCII,
    ),
    re.compile(r"-----BEGIN [A-Z ]{0,20}PRIVATE KEY-----((?:[^-]|-(?!----))*)"),
    re.compile(
        r"(?<![\w-])((?:sk-|[sr]k_live_|gh[opsu]_|github_pat_|glpat-|xox[abp]-)(?=[\w-]{0,40}[0-9A-Z])[\w-]{20,})",
        re.ASCII,
    ),
)
_NAME = re.compile(r"""(?<![\w.-])([\w.-]+)(?: ?= ?|["'] ?: ?)""", re.ASCII)
_VALUE = re.compile(
    r""""(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|\{(?:\}\}|[^}])*\}?|(?:Bearer |Basic )?[^\s&;]+""", re.DOTALL
)
_MASKED = re.compile(r"""'\*{3}'|"\*{3}"|\*{3}(?:\Z|[\s,;&'")}\]])""")
_TEST_COUNT = re.compile(r"PASS=\d{1,3}(?:\Z|\s)|PASS=\d{1,6} [A-Z]{1,9}=\d{1,6} [A-Z]{1,9}=\d", re.ASCII)
_SIGNATURE = re.compile(r"(?:^|-)sig$|-signature$", re.IGNORECASE)


def mask_spans(text: str, spans: Iterable[Span]) -> str:
    """Replaces each span, and each run of spans that touch or overlap, with one mask."""
    pieces, done = [], -1
    for start, end in sorted(spans):
        if start > done:
            pieces += [text[max(done, 0) : start], MASK]
        done = max(done, end)
    return "".join([*pieces, text[max(done, 0) :]])


def find_url_passwords(text: str) -> list[Span]:
    return [match.span(1) for each in _URL_PASSWORDS for match in each.finditer(text)] if "://" in text else []


def find_secret_spans(text: str, is_secret: Callable[[str], bool]) -> list[Span]:
    spans = find_url_passwords(text) + [match.span(1) for each in _CREDENTIALS for match in each.finditer(text)]
    position = 0
    while name := _NAME.search(text, position):
        position = name.end()
        if _TEST_COUNT.match(text, name.start()):
            continue
        if is_secret(name[1]) and not _MASKED.match(text, position) and (value := _VALUE.match(text, position)):
            spans.append(value.span())
            position = value.end()
    return spans


def hide_passwords(text: str) -> str:
    """Replaces the password of every URL in a text: `amqp://guest:***@host`, `postgres://host/db?password=***`."""
    return mask_spans(text, find_url_passwords(text))


def hide_logins(text: str) -> str:
    """Replaces the user too, for the URLs of package indexes, where it may be a token."""
    return re.sub(r"://[^/\s]*@", f"://{MASK}@", text)


def hide_secrets(text: str) -> str:
    """Hides whatever looks like a secret in free text: in URLs, connection strings, dictionaries and headers."""
    return mask_spans(
        text, find_secret_spans(text, lambda name: ends_with_secret(name) or bool(_SIGNATURE.search(name)))
    )
