"""Tells Node.js what the end of a unique, debounced or ordered call means for its key."""

import functools
import json
import time
from collections.abc import Callable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from celery import Task, signals

from . import Frame
from .shared_outcomes import has_readable_results, read_ready_meta, seal_failure, seal_value, to_milliseconds

# `call-note.ts` and `replacement-hold.ts` read these.
NOTE_HEADER = "celeriac_limits"
HELD_KEYS_HEADER = "celeriac_held_keys"


class KeyedCall:
    """A call that has waited in the limit store. Its note lets a retry take its place there."""

    value: object = None
    retry_at: float | None = None
    holds_key = False

    def __init__(self, note: str) -> None:
        self.note = note
        self.ended_at = time.time()

    def describe(self, ending: Any, outcome: str, error: BaseException | None) -> Frame:
        task, shared = ending.request.task, None
        if _is_merged(task) and self.retry_at is None and ending.acknowledgement != "requeue":
            if outcome == "succeeded":
                shared = {"kind": "returned", "value": seal_value(task, ending.request.id, self.value)}
            elif outcome in ("failed", "rejected") and error is not None:
                shared = {"kind": "failed", "value": seal_failure(task, error, ending.error.traceback)}
        return {
            "endedAt": self.ended_at * 1_000,
            "retryAt": self.retry_at,
            "holdsKey": self.holds_key,
            "outcome": shared,
        }


def _read_option(task: Any) -> Mapping[str, Any]:
    return getattr(task, "celeriac", None) or {}


def _is_merged(task: Any) -> bool:
    return bool(_read_option(task).get("unique") or _read_option(task).get("debounce"))


def _is_ordered(task: Any) -> bool:
    limits = _read_option(task).get("concurrency") or []
    return any(each.get("ordered") for each in ([limits] if isinstance(limits, Mapping) else limits))


def watch_keyed_calls(app: Any, current: ContextVar[Any]) -> None:
    """Hooks only the tasks that have such keys, so that other calls cost no more. `current` holds a call's `Ending`."""
    keyed = {name for name, task in app.tasks.items() if _is_merged(task) or _is_ordered(task)}
    for task in filter(_is_merged, app.tasks.values()):
        # The tracer calls one of these two.
        if type(task).__call__ is Task.__call__:
            task.run = _note_value(task, task.run, current)
        else:
            type(task).__call__ = _note_value(task, type(task).__call__, current)
        if _read_option(task).get("unique"):
            task.on_replace = _hold_key(task, task.on_replace, current)

    def add_headers(*, headers: Frame, body: Any, **_: object) -> None:
        ending = current.get()
        if ending is None or (request := ending.request) is None:
            return
        call, sent = ending.keyed, headers if "task" in headers else body  # Celery's protocol 1 has no headers.
        held = request.request_dict.get(HELD_KEYS_HEADER)
        if call is not None and call.holds_key:
            held = f"{held or ''} {json.loads(call.note)['key']}".strip()
        if held:
            headers[HELD_KEYS_HEADER] = held
        is_retry = sent["id"] == request.id and (sent.get("retries") or 0) > (request.request_dict.get("retries") or 0)
        if call is not None and is_retry and sent["task"] == request.type and request.type in keyed:
            headers[NOTE_HEADER], call.retry_at = call.note, to_milliseconds(sent.get("eta"))

    if keyed:
        signals.before_task_publish.connect(add_headers, weak=False)


def _find_call(task: Task, current: ContextVar[Any]) -> KeyedCall | None:
    """Gives None if another task has called this one as a function, or eagerly."""
    ending = current.get()
    is_own = ending is not None and ending.request is not None and task.request.id == ending.request.id
    return ending.keyed if is_own else None


def _note_value(task: Task, function: Callable[..., Any], current: ContextVar[Any]) -> Callable[..., Any]:
    @functools.wraps(function)
    def run(*args: Any, **kwargs: Any) -> Any:
        if (call := _find_call(task, current)) is None:
            return function(*args, **kwargs)
        try:
            call.value = function(*args, **kwargs)
            return call.value
        finally:
            # The result is stored after this, so a caller who has seen it never gets it for a new call.
            call.ended_at = time.time()

    return run


def _hold_key(task: Task, on_replace: Callable[[Any], Any], current: ContextVar[Any]) -> Callable[[Any], Any]:
    """The key is held only if the result backend will show the end of the replacement."""

    def replace(replacement: Any) -> Any:
        if (call := _find_call(task, current)) is not None and has_readable_results(task):
            is_stored = not any(_list_ignored_results(task.app, replacement))
            call.holds_key = is_stored and read_ready_meta(task, task.request.id) is None
        return on_replace(replacement)

    return replace


def _list_ignored_results(app: Any, node: Any) -> Iterator[bool]:
    parts = [*getattr(node, "tasks", ()), *filter(None, [getattr(node, "body", None)])]
    for part in parts:
        yield from _list_ignored_results(app, part)
    if not parts:
        yield node["options"].get("ignore_result", app.tasks.get(node["task"], Task).ignore_result)
