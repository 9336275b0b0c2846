"""The user's SQL, split into text and the values of its placeholders: `:name` and `${{ scope.name }}`."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

import pyarrow as pa
import pyarrow.compute as pc

from ..compat import compile_possessive, zip
from ..errors import InvalidParams, did_you_mean

REFERENCE = r"\$?\$\{\{\s*((?:parameters|run)\.\w+%s)\s*\}\}"
SHOWN_LINE_LIMIT = 200
QUERY_STARTS = ("select", "with", "values", "table", "(")


class Syntax(NamedTuple):
    """Regular expressions for the tokens of a dialect. `string` is a text without backslash escapes."""

    string: str
    quoted: str
    comment: str
    escaped_string: str = "(?!)"
    has_nested_comments: bool = False


class Token(NamedTuple):
    """`kind` is `value` for a value to bind, whose `text` is unused."""

    kind: str
    text: str
    line: int
    value: Any = None


class Statement:
    """Raises InvalidParams unless `text` is a single statement whose placeholders all have values."""

    def __init__(self, param: str, text: str, parameters: Mapping[str, Any], syntax: Syntax) -> None:
        self.param, self._text, self._parameters = param, text.removeprefix("\ufeff"), parameters
        self._used: set[str] = set()
        # Other references, such as `item`, count only if the scheduler has bound them. Elsewhere they are plain text.
        self._reference = REFERENCE % "".join(f"|{re.escape(name)}" for name in parameters if _is_reference(name))
        self.tokens: list[Token] = []
        self._code: list[Token] = []
        depth, has_ended = 0, False
        for token in self._split(syntax):
            has_ended = has_ended or token.text == ";"
            if token.kind in ("space", "comment") or token.text == ";":
                self.tokens += [] if has_ended else [token]
                continue
            if has_ended:
                raise self.invalid("a second statement starts here, but only one is allowed", token.line)
            depth += (token.text == "(") - (token.text == ")")
            if depth < 0:
                raise self.invalid("this ) closes nothing", token.line)
            self.tokens += self._bind(token)
            self._code.append(token)
        if not self._code:
            raise self.invalid("holds no SQL")
        if depth > 0:
            raise self.invalid("a ( is not closed", self._code[-1].line)
        # The scheduler may add references that stand in comments.
        if unused := [name for name in parameters if name not in self._used and not _is_reference(name)]:
            raise self.invalid(f'parameters has "{unused[0]}", but there is no :{unused[0]} outside of quotes')

    @property
    def words(self) -> list[str]:
        """The tokens in lower case, without spaces and comments."""
        return [token.text.lower() for token in self._code]

    def require_query(self) -> None:
        """A read-only transaction does not stop every effect: MySQL's INTO OUTFILE still writes a file."""
        first = self._code[0]
        if first.text.lower() not in QUERY_STARTS:
            raise self.invalid(f"only a SELECT can be read, and this starts with {first.text}", first.line)
        for before, token in zip(self._code, self._code[1:], strict=False):
            if token.text.lower() == "into" and before.text != ".":
                raise self.invalid("INTO would write, but this operator only reads", token.line)

    def find_line(self, name: str) -> int | None:
        """The first line that holds a name from an error message, such as the `total` of `o.total`."""
        wanted = name.rpartition(".")[2].casefold()
        return next((token.line for token in self._code if token.text.strip('"`[]').casefold() == wanted), None)

    def invalid(self, problem: str, line: int | None = None) -> InvalidParams:
        lines = self._text.split("\n")
        place = self.param
        if line is not None:
            line = min(line, len(lines))
            place += f", line {line}"
            problem += f", in: {lines[line - 1].strip()[:SHOWN_LINE_LIMIT]}"
        return InvalidParams(f"{place}: {problem}", problems=[{"param": self.param, "message": problem}])

    def _split(self, syntax: Syntax) -> Iterator[Token]:
        kinds = {
            "space": r"\s+",
            "comment": syntax.comment,
            "reference": self._reference,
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
        while match := pattern.match(self._text, position):
            kind, end = str(match.lastgroup), match.end()
            if syntax.has_nested_comments and match[0].startswith("/*"):
                end = _end_of_nested_comment(self._text, position)
            if kind == "unclosed" or end < 0:
                raise self.invalid(f"this {match[0][:2]} is not closed", line)
            text = self._text[position:end]
            yield Token(kind, text, line)
            position, line = end, line + text.count("\n")

    def _bind(self, token: Token) -> list[Token]:
        kind, text, line, _ = token
        references = [match for match in re.finditer(self._reference, text) if not match[0].startswith("$$")]
        if kind == "name":
            value = self._look_up(text[1:], line)
        elif not references:
            return [token._replace(text=re.sub(self._reference, lambda match: match[0][1:], text))]
        elif kind == "reference":
            value = self._look_up(references[0][1], line)
        elif text.startswith("'") and (kind == "string" or "\\" not in text):
            # A text such as '%${{ parameters.word }}%' becomes one value.
            value = re.sub(self._reference, lambda match: self._as_text(match, line), text[1:-1].replace("''", "'"))
        else:
            raise self.invalid(f"{references[0][0]} cannot be bound inside these quotes; write it without them", line)
        if not isinstance(value, list):
            return [_value_token(value, line)]
        if not value:
            raise self.invalid(f"{text} is an empty list, which SQL cannot express", line)
        items = [each for item in value for each in (Token("other", ", ", line), _value_token(item, line))][1:]
        if self._code and self._code[-1].text.lower() == "in":
            return [Token("other", "(", line), *items, Token("other", ")", line)]
        return items

    def _as_text(self, reference: re.Match[str], line: int) -> str:
        if reference[0].startswith("$$"):
            return reference[0][1:]
        value = self._look_up(reference[1], line)
        return value if isinstance(value, str) else json.dumps(value)

    def _look_up(self, name: str, line: int) -> Any:
        self._used.add(name)
        if name in self._parameters:
            return self._parameters[name]
        if "." in name:
            raise self.invalid(f"{name} has no value; declare it under the document's top-level parameters", line)
        raise self.invalid(f'parameters has no "{name}"{did_you_mean(name, self._parameters)}', line)


def _is_reference(name: str) -> bool:
    return "." in name or name == "item"


def _value_token(value: Any, line: int) -> Token:
    return Token("value", "", line, json.dumps(value, ensure_ascii=False) if isinstance(value, (dict, list)) else value)


def _end_of_nested_comment(text: str, start: int) -> int:
    depth = 0
    for mark in re.compile(r"/\*|\*/").finditer(text, start):
        depth += 1 if mark[0] == "/*" else -1
        if depth == 0:
            return mark.end()
    return -1


def without_zone(value: Any, zone: str | None = None) -> Any:
    """Rewrites an instant such as 2026-01-02T03:04:05.000Z as MySQL and SQLite write it, in `zone` or in UTC."""
    match = isinstance(value, str) and re.fullmatch(r"(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.0+|(\.\d+))?Z", value)
    if not match:
        return value
    time = f"{match[1]} {match[2]}"
    if zone is not None:
        time = str(pc.local_timestamp(pa.scalar(f"{time}Z").cast(pa.timestamp("s", zone))).as_py())
    return time + (match[3] or "")
