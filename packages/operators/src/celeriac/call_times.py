"""Writes the time of each call into its message, for Celeriac's workers. It imports no library but Celery.

The time orders `unique` and `debounce` calls, and tells apart two calls with the same id and arguments.
The header's form is that of ``packages/celery/src/call/call-identity.ts``.
"""

from __future__ import annotations

import threading
import time
from typing import Any

from celery import current_task, signals

__all__ = ["install"]

HEADER = "celeriac_call"
TICK_MS = 0.001

_latest = threading.local()


def install() -> None:
    """Adds the time to every call that this process sends. `history.install` and `sign_tasks` do this too."""
    signals.before_task_publish.connect(_add_time)


def _add_time(*, headers: dict[str, Any], **_: Any) -> None:
    # Celery's protocol 1 has no headers. A retry keeps the header of its call, or goes on without one.
    if "task" not in headers or headers.get("retries"):
        return
    given = headers.get(HEADER)
    given_time, _space, rest = str(given or "-").partition(" ")
    if _is_passed_on(given, headers.get("id")):
        headers[HEADER] = _take_time()
    elif given_time == "-":
        # The steps of a canvas from Celeriac come with their instance, which must stay.
        headers[HEADER] = f"{_take_time()} {rest}".rstrip()


def _is_passed_on(given: object, task_id: object) -> bool:
    """A handler may give its own headers to another call."""
    request = current_task.request if current_task else None
    return request is not None and request.id != task_id and (request.headers or {}).get(HEADER) == given


def _take_time() -> str:
    """The times of a thread always increase, even if the clock is coarse or is set back."""
    _latest.ms = max(time.time() * 1_000, getattr(_latest, "ms", 0) + TICK_MS)
    return f"{_latest.ms:.4f}"
