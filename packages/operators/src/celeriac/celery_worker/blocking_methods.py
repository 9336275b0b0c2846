"""Moves Celery's blocking methods from the event loop to the thread of the call that uses them.

They cannot be awaited, because the same code must run on Celery's worker. On the loop, they would hold up all other
calls, and Django would refuse their queries.
"""

import asyncio
import contextlib
import copy
import functools
import inspect
import logging
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from celery import canvas
from celery.exceptions import Reject

from .awaited_call import AwaitedCall, current_call

logger = logging.getLogger("celery.worker")

Method = Callable[..., Any]

_is_retrying: ContextVar[bool] = ContextVar("is_retrying", default=False)


def move_blocking_methods(app: Any) -> None:
    app.send_task = _move_sending(app.send_task)
    for kind in (canvas.group, canvas._chain, canvas._chord):
        kind.apply_async = _move_sending(kind.apply_async)
    for task in app.tasks.values():
        for name, move in (("add_to_chord", _move_sending), ("retry", _mark_retry), ("update_state", _move_update)):
            if not inspect.iscoroutinefunction(method := getattr(task, name)):
                setattr(task, name, move(method))


def _find_call_on_loop() -> AwaitedCall | None:
    """An asyncio task may outlive the call that has created it, and then has no thread."""
    call = current_call.get()
    return call if call is not None and call.is_awaiting and call.loop is asyncio._get_running_loop() else None


def _move_sending(send: Method) -> Method:
    """The caller needs the result or the error, so the loop waits. Nothing waits for the message of a retry."""

    @functools.wraps(send)
    def moved(*args: Any, **kwargs: Any) -> Any:
        if (call := _find_call_on_loop()) is None:
            return send(*args, **kwargs)
        if not _is_retrying.get():
            return call.run_errand(lambda: send(*args, **kwargs))

        def send_retry() -> None:
            try:
                send(*args, **kwargs)
            except Exception as error:
                # Celery's `retry` raises the same.
                call.override_outcome(Reject(error, requeue=False))

        return call.defer(send_retry)

    return moved


def _mark_retry(retry: Method) -> Method:
    @functools.wraps(retry)
    def marked(*args: Any, **kwargs: Any) -> Any:
        token = _is_retrying.set(True)
        try:
            return retry(*args, **kwargs)
        finally:
            _is_retrying.reset(token)

    return marked


def _move_update(update_state: Method) -> Method:
    @functools.wraps(update_state)
    def moved(*args: Any, **kwargs: Any) -> Any:
        if (call := _find_call_on_loop()) is None:
            return update_state(*args, **kwargs)
        # The coroutine may change its `meta` before that is stored.
        with contextlib.suppress(Exception):
            args, kwargs = copy.deepcopy((args, kwargs))

        def store() -> None:
            try:
                update_state(*args, **kwargs)
            except Exception:
                logger.exception("A state of task %s was not stored", call.label)

        return call.defer(store)

    return moved
