"""Searches a call for the values that must stay out of the history, by the rules of Celeriac's own workers."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from typing import Any
from uuid import UUID

from ..masking import is_secret_name
from .policies import Policies, Policy

LISTS = (list, tuple, set, frozenset)
MOST_VALUES = 100
SHORTEST_VALUE = 3  # Masking a shorter value everywhere would garble the text and hide nothing.
DEEPEST = 100
BEARER_TOKEN = re.compile(r"Bearer [\w.~+/=-]{8,}")


@dataclass(frozen=True)
class Call:
    headers: Mapping[str, Any]
    args: Sequence[Any]
    kwargs: Mapping[str, Any]
    embed: object  # callbacks, errbacks, chain and chord


@dataclass(frozen=True)
class Secrets:
    values: Sequence[str]  # masked wherever they are repeated; longest first
    hides_all: bool
    hides_output: bool  # no result or error message may be shown
    withheld: str | None  # why the message may not be stored


def is_masked_key(key: object, policy: Policy) -> bool:
    return isinstance(key, str) and (key.lower() in policy.redact or is_secret_name(key))


def find_secrets(call: Call, policy: Policy, policies: Policies, budget: int) -> Secrets:
    """Visits at most `budget` values, which bounds the time that a large call takes."""
    if (
        policy.is_sensitive
        or _hides_values(call.headers.get("argsrepr"), call.args)
        or (_hides_values(call.headers.get("kwargsrepr"), call.kwargs) and not _has_engine_repr(call))
    ):
        return Secrets((), hides_all=True, hides_output=True, withheld="redacted")
    search = _Search(policy, policies, budget)
    search.visit(dict(zip(policy.parameter_names, call.args, strict=False)))
    search.visit(call.args[len(policy.parameter_names) :])
    search.visit(call.kwargs)
    # `celery.map` and its like carry the arguments of a task beside its signature.
    hides_all = search.has_private_task
    search.visit([call.embed, call.headers])
    is_incomplete = search.budget < 0 or len(search.values) > MOST_VALUES
    return Secrets(
        values=sorted(search.values, key=len, reverse=True),
        hides_all=hides_all,
        hides_output=hides_all or (is_incomplete and bool(policy.redact)),
        withheld="redacted" if hides_all or search.has_redacted else "too_large" if search.budget < 0 else None,
    )


def _has_engine_repr(call: Call) -> bool:
    """The engine writes `{'name': …}` for every operator of a DAG, whether or not its values are private."""
    errbacks = call.embed.get("errbacks") if isinstance(call.embed, Mapping) else None
    return (
        "': …" in str(call.headers.get("kwargsrepr"))
        and isinstance(errbacks, list | tuple)
        and any(isinstance(each, Mapping) and each.get("task") == "celeriac.task_failed" for each in errbacks)
    )


def _is_bearer_token(value: object) -> bool:
    return isinstance(value, str) and BEARER_TOKEN.fullmatch(value) is not None


class _Search:
    def __init__(self, policy: Policy, policies: Policies, budget: int) -> None:
        self.values: set[str] = set()
        self.has_redacted = False
        self.has_private_task = False
        self.budget = budget
        self._policy = policy
        self._policies = policies

    def visit(self, value: object, depth: int = 0, *, is_secret: bool = False) -> None:
        self.budget = -1 if depth > DEEPEST else self.budget - 1
        if isinstance(value, Mapping):
            self._check_signature(value)
            for key, item in value.items():
                if self.budget < 0:
                    return
                if item is not None and isinstance(key, str) and key.lower() in self._policy.redact:
                    self.has_redacted = True
                self.visit(item, depth + 1, is_secret=is_secret or is_masked_key(key, self._policy))
        elif isinstance(value, LISTS):
            for item in value:
                if self.budget < 0:
                    return
                self.visit(item, depth + 1, is_secret=is_secret)
        elif (is_secret or _is_bearer_token(value)) and isinstance(
            value, str | bytes | int | float | Decimal | UUID | date
        ):
            text = value.decode(errors="replace") if isinstance(value, bytes) else str(value)
            if not isinstance(value, bool) and len(text) >= SHORTEST_VALUE and len(self.values) <= MOST_VALUES:
                self.values.add(text)

    def _check_signature(self, value: Mapping[Any, Any]) -> None:
        """A signature may still get further arguments in front, so all values of a private task count as private."""
        task, args, options = value.get("task"), value.get("args"), value.get("options")
        if not isinstance(task, str) or not isinstance(args, list | tuple):
            return
        policy = self._policies.find(task)
        if (
            policy.is_sensitive
            or not policy.is_recorded
            or policy.redact > self._policies.undeclared.redact
            or any(name.lower() in policy.redact for name in policy.parameter_names)
            or (isinstance(options, Mapping) and (options.get("argsrepr") or options.get("kwargsrepr")))
        ):
            self.has_private_task = True
            self.has_redacted = self.has_redacted or bool(args or value.get("kwargs"))


def _hides_values(shown: object, values: object) -> bool:
    """Tells whether a caller has replaced `argsrepr` or `kwargsrepr`: the text leaves out a string or an integer."""
    if not isinstance(shown, str):
        return False
    if shown in ("(...)", "{...}"):
        return True
    # Celery cuts its own text at 1,024 characters and three levels, so only values well before that must be in it.
    room = 500
    for length, text in _list_leaves(values, 0):
        word = re.search(r"\w{1,16}", text[:32], re.ASCII)
        if word is not None and word[0] not in shown:
            return True
        room -= length
        if room <= 0:
            break
    return False


def _list_leaves(value: object, depth: int) -> Iterator[tuple[int, str]]:
    """Yields the approximate length of each piece of a repr, with its text if the repr must contain that."""
    if isinstance(value, (Mapping, *LISTS)):
        yield 2, ""
        for each in value if depth < 3 else ():
            if isinstance(value, Mapping):
                yield len(str(each)) + 4, ""
            yield from _list_leaves(value[each] if isinstance(value, Mapping) else each, depth + 1)
    elif isinstance(value, str) or (type(value) is int and abs(value) < 2**53):
        yield len(str(value)) + 4, str(value)
    else:
        yield 2 * len(value) if isinstance(value, bytes) else 44, ""
