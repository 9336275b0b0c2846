"""Starts a coroutine before Celery's tracer, if nothing can tell the difference.

Without hooks before the task's function, the tracer only pushes the request. It can then run after the coroutine, and
take its outcome. No thread has to sleep for the call, and switching threads is half of what a short call costs.
"""

import contextlib
import time
from collections.abc import Callable
from contextvars import Context, copy_context
from types import FunctionType
from typing import Any

from celery import Task, _state, signals
from celery.app import trace
from celery.app.task import Context as TaskRequest
from celery.backends.base import DisabledBackend
from celery.loaders.base import BaseLoader
from celery.worker import state

from .awaited_call import AwaitedCall, current_call
from .coroutines import find_unwrapped_function, join_instead
from .requests import copy_payload


class HeadStarts:
    def __init__(self, worker: Any) -> None:
        app = worker.app
        self._hostname = worker.hostname
        self._functions: dict[str, Callable[..., Any]] = {}
        self._silent_tasks: set[str] = set()
        for name, task in app.tasks.items():
            if (function := find_unwrapped_function(task)) is None or _has_hooks_before(task):
                continue
            self._functions[name] = function
            task.__trace__ = trace.build_tracer(name, task, app.loader, worker.hostname, app=app, monotonic=_read_clock)
            if not _has_hooks_after(task):
                self._silent_tasks.add(name)

    def may_start(self, task_name: object) -> bool:
        has_receivers = signals.task_prerun.receivers or signals.task_received.receivers
        return isinstance(task_name, str) and task_name in self._functions and not has_receivers

    def start(self, request: Any, call: AwaitedCall, summon: Callable[[Context, bool], None]) -> bool:
        """Runs on the loop, and returns False if the tracer must come first after all.

        `summon` must have the tracer run in the context that it gets. With True, that may happen on the loop.
        """
        task, payload = request.task, request.message.payload
        if request.expires or request.id in state.revoked or state.revoked_stamps or isinstance(payload, dict):
            return False
        tracers_context, coroutine = copy_context(), None
        # The tracer reports arguments that do not fit.
        with contextlib.suppress(Exception):
            args, kwargs, embed = copy_payload(request.message)
            fields = request.request_dict
            fields.update(
                {"args": args, "kwargs": kwargs, "hostname": self._hostname, "is_eager": False}, **embed or {}
            )
            own = TaskRequest(fields, args=args, called_directly=False, kwargs=kwargs)
            # Celery would give this request to the task's first direct call of itself.
            own._protected = 1
            coroutine = self._functions[task.name](*args, **kwargs)
        if coroutine is None:
            return False

        def join() -> Any:
            task.request.__dict__ = own.__dict__
            return call.join()

        def on_needed(has_succeeded: bool) -> None:
            tracers_context.run(join_instead.set, join)
            summon(tracers_context, has_succeeded and self._settles_silently(task, own))

        context = copy_context()
        context.run(_push, task, own)
        call.label, call.started_at = f"{task.name}[{request.id}]", time.monotonic()
        call.start_early(coroutine, context, on_needed)
        return True

    def _settles_silently(self, task: Any, request: Any) -> bool:
        """Tells whether the tracer has nothing to store, send or call after a success, so that it cannot block."""
        if task.name not in self._silent_tasks or signals.task_postrun.receivers or signals.task_success.receivers:
            return False
        is_ignored = task.ignore_result and vars(request).get("ignore_result") is not False
        has_followers = request.chain or request.callbacks or request.chord
        return (is_ignored or isinstance(task.backend, DisabledBackend)) and not has_followers


def _push(task: Any, request: Any) -> None:
    _state.push_current_task(task)
    task.request_stack.push(request)


def _read_clock() -> float:
    """The tracer's first reading is the start of the call, from which it reports the runtime."""
    call = current_call.get()
    if call is None or call.started_at is None:
        return time.monotonic()
    started_at, call.started_at = call.started_at, None
    return started_at


def _has_hooks_before(task: Any) -> bool:
    app = task.app
    return bool(
        task.track_started
        or task.Request != Task.Request
        or trace.task_has_custom(task, "before_start")
        or type(app.loader).on_task_init is not BaseLoader.on_task_init
        or app.conf.worker_deduplicate_successful_tasks
        or not all(map(_is_celerys_own, (task.__trace__, trace.build_tracer, trace.fast_trace_task)))
    )


def _has_hooks_after(task: Any) -> bool:
    has_cleanup = type(task.app.loader).on_process_cleanup is not BaseLoader.on_process_cleanup
    return has_cleanup or any(trace.task_has_custom(task, name) for name in ("on_success", "after_return"))


def _is_celerys_own(function: object) -> bool:
    """Sentry and other agents wrap these functions."""
    return type(function) is FunctionType and function.__globals__ is vars(trace)
