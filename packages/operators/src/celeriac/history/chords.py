"""Records the calls that fail with their chord. They are never sent, so only the result backend hears of them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from celery import Celery

from .policies import Policies
from .records import VALUE_LIMIT, Record, cut, never_raises, start_record, to_name
from .sender import Sender

# The rest of Celery's text is the member's error, which may repeat a secret that is not known here.
CAUSE = re.compile(r"(Dependency \S+ raised |\w+ error: )?([\w.]+)\(")


def hook_failed_chords(app: Celery, policies: Policies, sender: Sender) -> None:
    """Wraps the backend's class, because each thread has its own instance. Call it before the pool forks."""
    backend_class = type(app.backend)
    original = backend_class.chord_error_from_stack

    @never_raises
    def record(body: Mapping[str, Any], error: BaseException | None) -> None:
        member = getattr(app.current_worker_task, "request", None)
        for each in () if sender.is_paused else describe_unreached(body, error):
            if policies.find(each["name"]).is_recorded:
                sender.add({**each, "root_id": each["root_id"] or to_name(getattr(member, "root_id", None))})
        sender.flush()

    def fail_chord(self: Any, callback: Any, exc: BaseException | None = None) -> Any:
        try:
            return original(self, callback, exc)
        finally:
            if self.app is app:
                record(callback, exc)

    backend_class.chord_error_from_stack = fail_chord


def describe_unreached(body: Mapping[str, Any], error: BaseException | None) -> list[Record]:
    cause = CAUSE.match(str(error))
    # Some backends, such as django-db, do not name the member.
    message = f"{cause[1] or 'a member raised '}{cause[2]}" if cause else "the chord failed"
    failure = {
        "reason": "dependency",
        "exception_type": "ChordError",
        "exception_message": cut(message, VALUE_LIMIT),
    }
    return [
        start_record({**options, "id": options["task_id"], "task": name}, "failed") | failure
        for name, options in list_calls(body)
        if options.get("task_id")
    ]


def list_calls(signature: Mapping[str, Any]) -> Iterator[tuple[object, Mapping[str, Any]]]:
    """Yields the name and the options of each task in a signature, and of those that are chained after it."""
    options, kind = signature.get("options") or {}, signature.get("subtask_type")
    if kind is None:
        yield signature.get("task"), options
    parts = (signature.get("kwargs") or {}) if kind else {}
    for part in (parts.get("tasks"), parts.get("header"), parts.get("body"), options.get("chain")):
        for each in [part] if isinstance(part, Mapping) else part or ():
            yield from list_calls(each)
