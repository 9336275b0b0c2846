"""Decides which attempts are recorded, and which of their values are private."""

from __future__ import annotations

import math
import time
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from typing import Any

from celery import Celery

from ..connections.known_secrets import create_process_masker
from ..runtime.signatures import read_signature
from .records import logger


@dataclass(frozen=True)
class Policy:
    per_second: float
    redact: frozenset[str]  # in lower case
    is_recorded: bool = True
    is_sensitive: bool = False
    parameter_names: tuple[str, ...] = ()


class Policies:
    """Combines the options of `install` with those of each task."""

    def __init__(self, app: Celery, sample: int | str, redact: Collection[str]) -> None:
        self.undeclared = Policy(_parse_sample(sample), _parse_redact(redact))
        self.masker = create_process_masker()
        self._app = app
        self._by_name: dict[str, Policy] = {}

    def find(self, name: str) -> Policy:
        policy = self._by_name.get(name)
        if policy is not None:
            return policy
        task = self._app.tasks.get(name)
        if task is None:
            return self.undeclared
        try:
            policy = self._combine(task)
        except (TypeError, ValueError) as error:
            # A misspelt option may have been meant to hide something.
            logger.error("task %s has invalid history options, so it is treated as sensitive: %s", name, error)
            policy = replace(self.undeclared, is_sensitive=True)
        self._by_name[name] = policy
        return policy

    def _combine(self, task: Any) -> Policy:
        given = getattr(task, "history", None)
        options = {} if given is None or given is False else given
        if not isinstance(options, Mapping) or not set(options) <= {"sample", "redact"}:
            raise ValueError("history must be False, or a dict with the keys sample and redact")
        return Policy(
            per_second=_parse_sample(options["sample"]) if "sample" in options else self.undeclared.per_second,
            # The lists add up: a task's own list must not expose a value.
            redact=self.undeclared.redact | _parse_redact(options.get("redact", ())),
            is_recorded=given is not False,
            is_sensitive=bool(getattr(task, "sensitive", False)),
            parameter_names=_list_positional_names(task.run),
        )


class Sampler:
    """Admits the first calls of each task name in each second of the clock, as Celeriac's callers and workers do."""

    def __init__(self) -> None:
        self._second = 0
        self._taken: Counter[str] = Counter()

    def admit(self, name: str, per_second: float) -> bool:
        second = int(time.time())
        if second != self._second:
            self._second, self._taken = second, Counter()
        self._taken[name] += 1
        return self._taken[name] <= per_second


def _parse_sample(sample: object) -> float:
    if sample == "all":
        return math.inf
    if isinstance(sample, int) and not isinstance(sample, bool) and sample >= 0:
        return sample
    raise ValueError("sample must be a whole number per second, or 'all'")


def _parse_redact(redact: Collection[object]) -> frozenset[str]:
    if isinstance(redact, str) or not all(isinstance(name, str) and name for name in redact):
        raise ValueError("redact must be a list of names")
    if any(sign in str(name) for name in redact for sign in ".*"):
        raise ValueError("redact takes names, not paths or patterns: 'number' hides pay.number at any depth")
    return frozenset(str(name).lower() for name in redact)


def _list_positional_names(function: Any) -> tuple[str, ...]:
    parameters = read_signature(function).parameters.values()
    return tuple(each.name for each in parameters if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD))
