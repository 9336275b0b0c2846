"""Turns the values of one call into bounded display text that holds none of its secrets."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import cached_property

from ..masking import MASK, hide_secrets
from ..masking.spellings import list_base64_spellings, list_spellings
from .find_secrets import LISTS, SHORTEST_VALUE, Call, find_secrets, is_masked_key
from .policies import Policies, Policy
from .records import BODY_LIMIT, NAME_LIMIT, TRACEBACK_LIMIT, VALUE_LIMIT, Record, cut, cut_middle

SHOWN_LENGTH = 1_024
SHOWN_DEPTH = 6
DISPLAY_BUDGET = 10_000
SHORTEST_BASE64 = 8

STACK_FRAME = re.compile(r'^  File "[^"\n]*", line \d+, in \S+$', re.MULTILINE)
SCHEME = re.compile(r"^(?:Bearer|Basic|Token) ", re.IGNORECASE)
KEY_IN_REPR = re.compile(r"""(?:['"]([^'"]{1,100})['"]: |\b(\w{1,100})=)""")


class CallDisplay:
    def __init__(self, call: Call, policy: Policy, policies: Policies, *, keeps_message: bool = False) -> None:
        # A message that is small enough to be stored has fewer values than bytes.
        self.secrets = find_secrets(call, policy, policies, BODY_LIMIT if keeps_message else DISPLAY_BUDGET)
        self._call = call
        self._policy = policy
        self._masker = policies.masker

    def hide_output(self) -> None:
        self.secrets = replace(self.secrets, hides_output=True)

    def describe_arguments(self) -> Record:
        if self.secrets.hides_all:
            return {"args": "(...)", "kwargs": "{...}"}
        names = self._policy.parameter_names
        args = tuple(
            MASK if index < len(names) and is_masked_key(names[index], self._policy) else value
            for index, value in enumerate(self._call.args[:SHOWN_LENGTH])
        )
        return {"args": self._show(args), "kwargs": self._show(self._call.kwargs)}

    def describe_result(self, text: str) -> Record:
        """The pool reports only Celery's repr of a result, which may be cut short."""
        if self.secrets.hides_output:
            return {"result": MASK}
        key = self._find_masked_key(text)
        if key is not None:
            try:
                text = self._show(ast.literal_eval(text))
            except (ValueError, SyntaxError, TypeError):
                # The end of the value cannot be found, so nothing after its key is shown.
                text = f"{text[: key.end()]}'{MASK}'..."
        return {"result": cut(self._mask_cut_secrets(self._mask_text(text)), VALUE_LIMIT)}

    def describe_value(self, value: object) -> str:
        return MASK if self.secrets.hides_output else self._show(value)

    def describe_log(self, text: str) -> str:
        """The end of a value cannot be found in free text, so nothing after a masked key is shown on its line."""
        if self.secrets.hides_output:
            return MASK
        return "\n".join(map(self._cut_at_masked_key, cut_middle(self._mask_text(text)).split("\n")))[:TRACEBACK_LIMIT]

    def _cut_at_masked_key(self, line: str) -> str:
        key = self._find_masked_key(line)
        return line if key is None else line[: key.end()] + MASK

    def _find_masked_key(self, text: str) -> re.Match[str] | None:
        return next(
            (each for each in KEY_IN_REPR.finditer(text) if is_masked_key(each[1] or each[2], self._policy)), None
        )

    def describe_failure(self, error: BaseException, traceback: str | None, *, is_own: bool = False) -> Record:
        """With `is_own`, the worker made the error, so it cannot repeat an argument."""
        if self.secrets.hides_output and not is_own:
            message, traceback = MASK, "\n".join(STACK_FRAME.findall(traceback or ""))
        else:
            message, traceback = self._mask_text(str(error)), self._mask_text(traceback or "")
        return {
            "exception_type": cut(type(error).__name__, NAME_LIMIT),
            "exception_message": cut(message, VALUE_LIMIT),
            "traceback": cut_middle(traceback) or None,
        }

    def _show(self, value: object) -> str:
        text = ""
        for piece in self._render(value, 0):
            text += piece
            if len(text) > SHOWN_LENGTH:
                return cut(text, SHOWN_LENGTH)
        return text

    def _render(self, value: object, depth: int) -> Iterator[str]:
        """Yields a repr piece by piece, so that only the part that is shown costs time."""
        if isinstance(value, str):
            # Masks before it cuts, or the start of a secret could be left.
            yield repr(self._mask_text(value, 2 * SHOWN_LENGTH)[: SHOWN_LENGTH + 1])
        elif not isinstance(value, (Mapping, *LISTS)):
            yield self._mask_text(repr(value[: 4 * SHOWN_LENGTH] if isinstance(value, bytes) else value))
        elif depth >= SHOWN_DEPTH:
            yield "..."
        else:
            opening, closing = "()" if isinstance(value, tuple) else "[]" if isinstance(value, list) else "{}"
            yield opening
            for index, each in enumerate(value):
                yield ", " if index else ""
                yield from self._render(each, depth + 1)
                if isinstance(value, Mapping):
                    yield ": "
                    yield from self._render(MASK if is_masked_key(each, self._policy) else value[each], depth + 1)
            yield ",)" if isinstance(value, tuple) and len(value) == 1 else closing

    def _mask_text(self, text: str, limit: int | None = None) -> str:
        """The text beyond `limit` is dropped before the slower rules read it."""
        for spelling in self._spellings:
            text = text.replace(spelling, MASK)
        return hide_secrets(self._masker.mask_text(text[:limit]))

    @cached_property
    def _spellings(self) -> list[str]:
        """The longest come first, so that no part of one is left. A program may log a header's token by itself."""
        secrets = {form for each in self.secrets.values for form in (each, SCHEME.sub("", each))}
        plain = {form for each in secrets for form in (each, repr(each)[1:-1], *list_spellings(each))}
        encoded = {form for each in secrets for form in list_base64_spellings(each) if len(form) >= SHORTEST_BASE64}
        return sorted((form for form in plain | encoded if len(form) >= SHORTEST_VALUE), key=len, reverse=True)

    def _mask_cut_secrets(self, text: str) -> str:
        """Celery may have cut its repr in the middle of a secret."""
        *pieces, last = text.split("...")
        for secret in self.secrets.values:
            for index, piece in enumerate(pieces):
                start = piece.find(secret[:SHORTEST_VALUE])
                while start >= 0 and not secret.startswith(piece[start:]):
                    start = piece.find(secret[:SHORTEST_VALUE], start + 1)
                if start >= 0:
                    pieces[index] = piece[:start] + MASK
        return "...".join([*pieces, last])
