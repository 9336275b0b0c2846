"""Runs `async def` tasks. Celery's tracer would take the coroutine for the result, and report a success."""

import asyncio
import functools
import inspect
import traceback
from collections.abc import Callable
from types import CoroutineType
from typing import Any

from celery import Task

# A call of a task as a function passes through these modules.
_GO_BETWEENS = (
    __name__,
    "celery.app.autoretry",
    "celery.app.task",
    "celery.app.trace",
    "celery.canvas",
    "celery.local",
)


def await_coroutines(app: Any, *, is_green: bool) -> None:
    """Wraps every task, because a decorator can hide that its function is a coroutine function."""
    for task in app.tasks.values():
        if type(task).__call__ is not Task.__call__:
            # Its body would run outside whatever `__call__` sets up, such as Flask's context.
            type(task).__call__ = _wrap(task, type(task).__call__, "run it in the __call__ of its class")
        else:
            # `autoretry_for` keeps the function here, and must see its errors.
            name = "_orig_run" if hasattr(task, "_orig_run") else "run"
            setattr(task, name, _wrap(task, getattr(task, name), "use another pool than gevent" if is_green else None))


def _wrap(task: Any, function: Callable[..., Any], advice: str | None) -> Callable[..., Any]:
    """With advice, the coroutine cannot run, and the call fails."""

    @functools.wraps(function)
    def run(*args: Any, **kwargs: Any) -> Any:
        result = function(*args, **kwargs)
        if not isinstance(result, CoroutineType) or (task.request.called_directly and _has_awaiting_caller()):
            return result
        if advice is None:
            return asyncio.run(result)
        result.close()
        raise TypeError(f"the task {task.name} has returned a coroutine, which nothing has awaited; {advice}")

    return run


def _has_awaiting_caller() -> bool:
    """The application awaits what it calls. Celery does not, when it calls an errback or the items of `map`."""
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(inspect.currentframe()))
    return not next((name for name in modules if name not in _GO_BETWEENS), "").startswith("celery.")
