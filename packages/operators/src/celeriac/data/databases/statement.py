"""The user's SQL, split into text and the values of its placeholders: `:name` and `${{ scope.name }}`."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ...errors import InvalidParams, did_you_mean
from ...runtime.compat import zip
from .names import BEFORE_TABLES, COMPARISONS, join_bare_names, spell_name_part
from .sql_text import SqlText, Syntax, Token

QUERY_STARTS = ("select", "with", "values", "table", "(")


class Statement(SqlText):
    """Raises InvalidParams unless `text` is a single statement whose placeholders all have values.

    `part` makes it one statement of the script `text` instead: its number, and its tokens.
    """

    def __init__(
        self,
        param: str,
        text: str,
        parameters: Mapping[str, Any],
        syntax: Syntax,
        *,
        part: tuple[int, list[Token]] | None = None,
    ) -> None:
        super().__init__(param, text, parameters, syntax)
        self.number = part[0] if part else 0
        self._first_line: int | None = part[1][0].line if part else None
        self.used: set[str] = set()
        self.tokens: list[Token] = []
        self._code: list[Token] = []
        written = list(join_bare_names(part[1] if part else self.split()))
        depth, has_ended = 0, False
        for at, token in enumerate(written):
            is_end = token.text == ";" and not part
            has_ended = has_ended or is_end
            if is_end or not token.is_code:
                self.tokens += [] if has_ended else [token]
                continue
            if has_ended:
                raise self.invalid("a second statement starts here, but only one is allowed", token.line)
            depth += (token.text == "(") - (token.text == ")")
            if depth < 0:
                raise self.invalid("this ) closes nothing", token.line)
            self.tokens += self._bind(token, is_qualifier=at + 1 < len(written) and written[at + 1].text == ".")
            self._code.append(token)
        if not self._code:
            raise self.invalid("holds no SQL")
        if depth > 0:
            raise self.invalid("a ( is not closed", self._code[-1].line)
        if not part:
            self.require_used(self.used)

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

    def advise_on_names(self) -> str:
        """A suffix for a syntax error, if a value stands where a table may be meant."""
        for before, token in zip(self._code, self._code[1:], strict=False):
            if token.kind == "reference" and before.text.lower() in BEFORE_TABLES:
                return f"; to use {token.text} as a name, put it in double quotes"
        return ""

    def name_place(self, line: int | None) -> str:
        if self.number == 0:
            return super().name_place(line)
        return f"{self.param}, statement {self.number}, line {line or self._first_line}"

    def invalid(self, problem: str, line: int | None = None) -> InvalidParams:
        return super().invalid(problem, line or self._first_line)

    def _bind(self, token: Token, *, is_qualifier: bool) -> list[Token]:
        kind, text, line, _ = token
        references = [match for match in re.finditer(self.reference, text) if not match[0].startswith("$$")]
        if kind == "name":
            value = self._look_up(text[1:], line)
        elif not references:
            return [token._replace(text=re.sub(self.reference, lambda match: match[0][1:], text))]
        elif kind == "reference":
            value = self._look_up(references[0][1], line)
        elif kind == "bare_name" or text[0] in '"`[':
            if text[0] == '"' and not is_qualifier:
                self._require_name_place(token)
            return [Token("quoted", self._spell_name(token), line)]
        elif text.startswith("'") and (kind == "string" or "\\" not in text):
            # A text such as '%${{ parameters.word }}%' becomes one value.
            value = re.sub(self.reference, lambda match: self._as_text(match, line), text[1:-1].replace("''", "'"))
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

    def _require_name_place(self, token: Token) -> None:
        """Refuses double quotes where the author may mean a text, since the value would then choose a column."""
        before = self._code[-1].text.lower() if self._code else ""
        if before in COMPARISONS:
            advice = "write it without quotes to compare with its value, or put the column's table before it"
            raise self.invalid(f"{token.text} would be the name of a column; {advice}", token.line)
        if self.syntax.has_double_quoted_texts and before not in (".", *BEFORE_TABLES):
            advice = "write it without quotes for a value, or in backticks for a name"
            raise self.invalid(f"{token.text} could be a text or a name in MySQL; {advice}", token.line)

    def _spell_name(self, token: Token) -> str:
        def spell(reference: re.Match[str]) -> str:
            if reference[0].startswith("$$"):
                return reference[0][1:]
            value = self._look_up(reference[1], token.line)
            if (part := spell_name_part(value)) is None:
                problem = f"{reference[1]} is part of a name, so it must be a whole number or a text that is not empty"
                raise self.invalid(f"{problem}; got {json.dumps(value)[:80]}", token.line)
            return part

        if token.kind != "bare_name":
            mark = token.text[-1]
            return self.syntax.quote(re.sub(self.reference, spell, token.text[1:-1].replace(mark * 2, mark)))
        name = re.sub(self.reference, spell, token.text)
        return self.syntax.quote(name.encode().lower().decode() if self.syntax.folds_names else name)

    def _as_text(self, reference: re.Match[str], line: int) -> str:
        if reference[0].startswith("$$"):
            return reference[0][1:]
        value = self._look_up(reference[1], line)
        return value if isinstance(value, str) else json.dumps(value)

    def _look_up(self, name: str, line: int) -> Any:
        self.used.add(name)
        if name in self.parameters:
            return self.parameters[name]
        if "." in name:
            raise self.invalid(f"{name} has no value; declare it under the document's top-level parameters", line)
        raise self.invalid(f'parameters has no "{name}"{did_you_mean(name, self.parameters)}', line)


def _value_token(value: Any, line: int) -> Token:
    return Token("value", "", line, json.dumps(value, ensure_ascii=False) if isinstance(value, (dict, list)) else value)


def without_zone(value: Any, zone: str | None = None) -> Any:
    """Rewrites an instant such as 2026-01-02T03:04:05.000Z as MySQL and SQLite write it, in `zone` or in UTC."""
    match = isinstance(value, str) and re.fullmatch(r"(\d{4}-\d\d-\d\d)T(\d\d:\d\d:\d\d)(?:\.0+|(\.\d+))?Z", value)
    if not match:
        return value
    time = f"{match[1]} {match[2]}"
    if zone is not None:
        time = str(pc.local_timestamp(pa.scalar(f"{time}Z").cast(pa.timestamp("s", zone))).as_py())
    return time + (match[3] or "")
