"""Finds secrets that are written into code and documents. `stored-secrets.ts` is its twin, and explains the rules."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import NamedTuple

from .names import is_secret_name, is_secret_setting
from .patterns import Span, find_secret_spans, find_url_passwords
from .strength import is_common_word, rate_secret

NOT_A_SECRET = re.compile(r"#\s*celeriac:\s*not a secret\b")

_PLACEHOLDER = re.compile(
    r"\{[^{}]*\}|\$[{(]|^\$[A-Za-z_]+\Z|%s\b|%\(|^<.*>\Z|^[*x.…]*\Z|^[A-Z_]{0,30}PASS[A-Z_]{0,30}\Z"
)
_NOT_A_VALUE = re.compile(
    r"[\s()\[\]\\]|^[~.]*/.*\.\w+$|^\w+(?:\.[a-z_]+)+$|^[a-z]+(?:_[a-z]+)*(?:_?\d)?_[a-z_]+$|^[A-Z_]+$|://"
    r"|^[a-z0-9_.~-]*(?:/[a-z0-9_.-]+){2,}$",
    re.ASCII,
)
_COMMENT_OR_STRING = re.compile(
    r"""#[^\n]*|("{3}|'{3})(.*?)(?:\1|\Z)|(")([^"\\\n]*(?:\\.[^"\\\n]*)*)"?|(')([^'\\\n]*(?:\\.[^'\\\n]*)*)'?""", re.S
)
_ASSIGNED_NAME = re.compile(r"(?<!\w)(\w+)(?:: ?[\w.\[\]| ]{1,60})? ?==?[\s(\[]*(?:[A-Za-z]+\()?[a-z]{0,2}\Z", re.ASCII)
_CREDENTIALS_FILE = re.compile(r"(?:^|/)(?:\.pgpass|\.netrc|[^/]*\.(?:p12|pfx|jks))$")
_VARIABLES_FILE = re.compile(r"(?:^|/)\.env[^/]*$|\.env$")
_SETTING_LINE = re.compile(r"""^[ \t]*(?:export |- )?([\w.-]+) ?[:=] *["']?([^\s"']+)""", re.M | re.ASCII)
_YAML_KEY = r"""["']?[\w.-]{1,99}["']? *:(?:\s|$)"""
_NEXT_LINE = rf"(?:[ \t]*(?:#.*)?\r?\n){{1,9}} +(?![\s#]|- |{_YAML_KEY})"
_QUOTED = r"""'(?:''|[^']){0,4000}'?|"(?:\\.|[^"\\]){0,4000}"?"""
_PLAIN = rf"[^\s#{{\[](?:(?! #|,\s{{0,99}}{_YAML_KEY}|\}}(?:[\s,}}\]]|$))[^\r\n]|{_NEXT_LINE}){{0,4000}}"
_PROFILE_SETTINGS = (
    re.compile(rf"""(?:^|[{{,])[ \t#-]*["']?(\w{{1,99}})["']? *:(?:[ \t]*|{_NEXT_LINE})({_QUOTED}|{_PLAIN})""", re.M),
    re.compile(r"""\b(\w{1,99})=\\?["']?([^\s"'&;{\\]+)"""),
)
_NO_LITERAL = re.compile(r"""(?:""|''|~|null|true|false|&\S+)\s*\Z|.*\b(?:env_)?var\(""", re.I | re.S)
_LITERAL_DEFAULT = re.compile(r"""var\([^,)]{0,200},[\s"'\\]*(?!env_var|none\b|default=["']{2})[^\s"'\\)]""", re.I)


class StoredSecret(NamedTuple):
    span: Span
    line: int


def _looks_random(text: str) -> bool:
    return any(re.search(r"\d\D", run) for run in re.findall("[A-Za-z0-9]{12,}", text))


def is_credential(text: str) -> bool:
    """Whether a value that stands under a name such as `password` looks like one."""
    is_mixed = len(text) >= 6 and bool(re.search("[0-9]", text) and re.search("[A-Za-z]", text))
    if len(text) < 200 and not _NOT_A_VALUE.search(text) and (len(text) >= 16 or is_mixed):
        return True
    return _looks_random(text) and not re.search(r"[()\[\]]|://", text)


def _is_key(text: str) -> bool:
    return _looks_random(text) and re.fullmatch(r"[\w+/=-]+", text, re.ASCII) is not None


def ends_in_secret(name: str) -> bool:
    """`api_token` holds a secret. `token_column` and `key` usually do not."""
    words = re.split(r"[-_. ]+", re.sub("([a-z0-9])([A-Z])", r"\1_\2", name))
    return is_secret_name("_".join(words[-2:]) if words[-1].lower() in ("key", "pass") else words[-1])


def _keep(text: str, spans: Iterable[Span], is_secret: Callable[[str], bool]) -> list[Span]:
    kept = []
    for start, end in spans:
        lead = re.match(r"""["']?(?:(?:Bearer|Basic|Token) )?""", text[start : start + 8], re.IGNORECASE)
        first = start + (lead.end() if lead else 0)
        value = text[first:end].rstrip("\"',)")
        if is_secret(value) and not _PLACEHOLDER.search(value):
            kept.append((first, first + len(value)))
    return kept


def find_in_text(text: str, name: str = "") -> list[Span]:
    """Finds the secrets in a text, which is the value of `name`."""
    if len(text) < 6:
        return []
    spans = []
    if 0 < len(name) < 200 and is_secret_setting(name):
        spans = _keep(text, [(0, len(text))], is_credential if ends_in_secret(name) else _is_key)
    if re.fullmatch(r"\w{0,19}", text, re.ASCII):
        return spans
    for start, end in find_url_passwords(text):
        password = text[start:end]
        is_default = is_common_word(password) and text.endswith(f"/{password}:", 0, start)
        is_default |= password in ("pass", "password") and text.endswith(("/user:", "/username:"), 0, start)
        if not is_default and not _PLACEHOLDER.search(password):
            spans.append((start, end))
    assigned = find_secret_spans(text, lambda key: is_secret_setting(key) and ends_in_secret(key))
    spans += _keep(text, assigned, is_credential)
    return spans + (_keep(text, find_secret_spans(text, is_secret_setting), _is_key) if re.search("[=:]", text) else [])


def _name_literal(gap: str, previous_text: str, previous_name: str, previous_gap: str) -> str:
    if re.fullmatch(r"\]? ?[:=][\s(\[]*[a-z]{0,2}", gap):
        return previous_text
    if not re.fullmatch(r",?\s*[a-z]{0,2}", gap):
        return assigned[1] if (assigned := _ASSIGNED_NAME.search(gap)) else ""
    is_name = re.fullmatch(r"--?[\w-]+", previous_text) or previous_gap.endswith(("getenv(", "get(", "setdefault("))
    return previous_text if is_name else previous_name


def _find_in_python(code: str) -> list[Span]:
    spans: list[Span] = []
    previous, end = ("", "", ""), 0
    for match in _COMMENT_OR_STRING.finditer(code):
        group = next((each for each in (2, 4, 6) if match[each] is not None), 0)
        text, gap = match[group], code[max(end, match.start() - 200) : match.start()]
        name = _name_literal(gap, *previous)[:100] if group else ""
        found = find_in_text(text, "" if text.startswith("--") else name)
        spans += [(match.start(group) + first, match.start(group) + last) for first, last in found]
        previous, end = (text, name, gap), match.end()
    return spans


def is_secrets_file(path: str) -> bool:
    """Whether files of this name exist to hold secrets."""
    return bool(_CREDENTIALS_FILE.search(path) or _VARIABLES_FILE.search(path))


def is_dbt_profile(path: str, text: str) -> bool:
    return bool(re.search(r"profile[^/]{0,99}\.ya?ml[^/]*$", path) and re.search(r"""\boutputs["']? *:""", text))


def _find_in_any_file(path: str, text: str) -> list[Span]:
    if _CREDENTIALS_FILE.search(path):
        return [(0, len(text))]
    if path.endswith(".py"):
        return _find_in_python(text)
    spans = find_in_text(text)
    for pattern in _PROFILE_SETTINGS if is_dbt_profile(path, text) else ():
        for match in pattern.finditer(text):
            is_secret = match[1] != "auth" and is_secret_setting(match[1]) and ends_in_secret(match[1])
            if is_secret and (not _NO_LITERAL.match(match[2]) or _LITERAL_DEFAULT.search(match[2])):
                spans.append(match.span(2))
    for line in _SETTING_LINE.finditer(text):
        name, value = line.groups()
        if not is_secret_setting(name):
            continue
        is_variable = _VARIABLES_FILE.search(path) and ends_in_secret(name)
        is_plain = is_variable and rate_secret(value) != "common" and not _PLACEHOLDER.search(value)
        found = [(0, len(value))] if is_plain else find_in_text(value, name)
        spans += [(line.start(2) + first, line.start(2) + last) for first, last in found]
    return spans


def find_in_file(path: str, text: str) -> list[StoredSecret]:
    """Finds the secrets of a file in their order, except on lines that the author has dismissed."""
    found = []
    line, line_end, is_dismissed, reached = 0, -1, False, 0
    for span in sorted(_find_in_any_file(path, text), key=lambda each: (each[0], -each[1])):
        while line_end < span[0]:
            start, line = line_end + 1, line + 1
            line_end = end if (end := text.find("\n", start)) >= 0 else len(text)
            is_dismissed = line_end >= span[0] and NOT_A_SECRET.search(text, start, line_end) is not None
        if not is_dismissed and span[1] > reached:
            found.append(StoredSecret(span, line))
        reached = max(reached, span[1])
    return found
