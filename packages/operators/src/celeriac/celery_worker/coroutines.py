"""Runs `async def` tasks. Celery's tracer would take the coroutine for the result, and report a success."""

import asyncio
import functools
import importlib
import inspect
import os
import sys
import threading
import traceback
from collections.abc import Callable
from contextvars import ContextVar
from types import CoroutineType, FunctionType
from typing import Any

from celery import Task

from . import Problems
from .awaited_call import AnyCoroutine, AwaitedCall, Turns, current_call
from .blocking_methods import move_blocking_methods
from .event_loop import EventLoop
from .request_stacks import keep_requests_in_contexts

CONCURRENCY_SETTING = "celeriac_async_concurrency"
_DEFAULT_CONCURRENCY = 1_000

# A call of a task as a function passes through these modules.
_GO_BETWEENS = (
    __name__,
    f"{__package__}.keyed_calls",
    "celery.app.autoretry",
    "celery.app.task",
    "celery.app.trace",
    "celery.canvas",
    "celery.local",
)

# The call's coroutine has had a head start, so the tracer calls this instead of the task's function.
join_instead: ContextVar[Callable[[], Any] | None] = ContextVar("join_instead", default=None)

_loops: dict[int, EventLoop] = {}  # By process id, because a fork does not inherit a loop's thread.
_starting = threading.Lock()
_forking_pid: int | None = None


def is_async(task: Any) -> bool:
    """A decorator of the application may run the coroutine itself, as `async_to_sync` does, so only Celery's count."""
    function = task.run
    while hasattr(function, "__wrapped__") and getattr(function, "__globals__", {}).get("__package__") == "celery.app":
        function = function.__wrapped__
    return inspect.iscoroutinefunction(function) and type(task).__call__ is Task.__call__


def find_unwrapped_function(task: Any) -> Callable[..., Any] | None:
    """Gives the function of an async task, unless the tracer would run more than `autoretry_for` around it."""
    outer, inner = task.run, getattr(task, "_orig_run", task.run)
    if type(outer) is not FunctionType or type(inner) is not FunctionType or inner.__globals__ is not globals():
        return None
    if outer is not inner and outer.__globals__["__name__"] != "celery.app.autoretry":
        return None
    function = vars(inner)["__wrapped__"]
    return function if inspect.iscoroutinefunction(function) and type(task).__call__ is Task.__call__ else None


def read_concurrency(app: Any, problems: Problems) -> int:
    given = app.conf.get(CONCURRENCY_SETTING)
    if type(given) is int and given > 0:
        return given
    if given is not None:
        problems.append(f"the setting {CONCURRENCY_SETTING} must be a whole number above zero")
    return _DEFAULT_CONCURRENCY


def await_coroutines(app: Any, pool: str | None) -> None:
    """Wraps every task, because a decorator can hide that its function is a coroutine function."""
    global _forking_pid
    _forking_pid = os.getpid() if pool == "prefork" else None
    if pool != "gevent":
        keep_requests_in_contexts(app)
    for task in app.tasks.values():
        if type(task).__call__ is not Task.__call__:
            # Its body would run outside whatever `__call__` sets up, such as Flask's context.
            type(task).__call__ = _wrap(task, type(task).__call__, "run it in the __call__ of its class")
        else:
            # `autoretry_for` keeps the function here, and must see its errors.
            name = "_orig_run" if hasattr(task, "_orig_run") else "run"
            advice = "use another pool than gevent" if pool == "gevent" else None
            setattr(task, name, _wrap(task, getattr(task, name), advice))


def use_event_loop(app: Any, events: EventLoop) -> None:
    """Runs all coroutines of this process on that loop."""
    if not _loops:
        move_blocking_methods(app)
    _loops[os.getpid()] = events


def _wrap(task: Any, function: Callable[..., Any], advice: str | None) -> Callable[..., Any]:
    """With advice, the coroutine cannot run, and the call fails."""

    @functools.wraps(function)
    def run(*args: Any, **kwargs: Any) -> Any:
        if (join := join_instead.get()) is not None:
            join_instead.set(None)
            return join()
        result = function(*args, **kwargs)
        if not isinstance(result, CoroutineType):
            return result
        request, is_on_loop = task.request, asyncio._get_running_loop() is not None
        if (request.called_directly or is_on_loop) and _has_awaiting_caller():
            return result
        if advice is None and not is_on_loop:
            return _run_to_end(task, request, result)
        result.close()
        what_to_do = advice or "await the task itself instead of applying it"
        raise TypeError(f"the task {task.name} has returned a coroutine, which nothing has awaited; {what_to_do}")

    return run


def _has_awaiting_caller() -> bool:
    """The application awaits what it calls. Celery does not, when it calls an errback or the items of `map`."""
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(inspect.currentframe()))
    return not next((name for name in modules if name not in _GO_BETWEENS), "").startswith("celery.")


def _run_to_end(task: Any, request: Any, coroutine: AnyCoroutine) -> Any:
    call = current_call.get()
    if call is not None and call.thread_id != threading.get_ident():
        call = None
    # Children must not inherit a loop, and a loop that waits for this thread cannot run the coroutine.
    if os.getpid() == _forking_pid or (call is not None and call.is_holding_loop):
        return asyncio.run(coroutine)
    if call is None or call.is_awaiting:
        call = AwaitedCall(_find_event_loop(task.app), Turns())
    call.label = f"{task.name}[{request.id}]"
    try:
        return call.wait_for(coroutine)
    except Exception:
        _drop_broken_django_connections()
        raise


def _find_event_loop(app: Any) -> EventLoop:
    """A process whose main thread runs ordinary calls starts its loop with its first coroutine."""
    with _starting:
        if os.getpid() not in _loops:
            use_event_loop(app, events := EventLoop())
            events.run_in_thread()
        return _loops[os.getpid()]


def _drop_broken_django_connections() -> None:
    """Django's async queries share one thread, whose connection Celery's clean-up after a call does not reach."""

    def drop() -> None:
        for connection in sys.modules["django.db"].connections.all(initialized_only=True):
            if connection.errors_occurred and connection.connection is not None and not connection.is_usable():
                connection.close()

    if "django.db" in sys.modules:
        importlib.import_module("asgiref.sync").SyncToAsync.single_thread_executor.submit(drop)
