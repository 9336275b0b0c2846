"""Hands the outcome of a unique or debounced call to the calls that were merged with it, through the limit store."""

import base64
import contextlib
import sys
import time
import zlib
from datetime import UTC, datetime
from typing import Any

from billiard.einfo import ExceptionInfo
from celery import _state, signature, states
from celery.backends.base import DisabledBackend
from celery.backends.rpc import RPCBackend
from celery.utils.saferepr import saferepr
from kombu.exceptions import EncodeError
from kombu.serialization import dumps, loads, prepare_accept_content
from kombu.utils.encoding import safe_str

from ..history.records import cut_middle
from ..history.sensitive_calls import HIDDEN_ARGUMENTS, chord_marker
from . import Frame

# A frame holds 1 MiB. A larger value is read from the result backend instead.
_MOST_SEALED_BYTES = 500_000


class ResultNotKept(Exception):
    pass


def seal_value(task: Any, task_id: str, value: object) -> Frame:
    return {"id": task_id, "sealed": _seal(task, value)}


def seal_failure(task: Any, error: BaseException, traceback: str | None) -> Frame:
    """`exception` stands in for an error that cannot be serialized."""
    kind = type(error)
    return {
        "exception": {
            "exc_type": kind.__qualname__,
            "exc_module": kind.__module__,
            "exc_message": [cut_middle(safe_str(error))],  # type: ignore[no-untyped-call]
        },
        "traceback": traceback and cut_middle(traceback),
        "sealed": _seal(task, task.backend.prepare_exception(error)),
    }


def _list_serializers(task: Any) -> tuple[str, str]:
    """A value that is not stored may only fit the messages of its chain."""
    return task.backend.serializer, task.serializer


def _seal(task: Any, value: object) -> list[str] | None:
    for serializer in _list_serializers(task):
        with contextlib.suppress(Exception):
            content_type, encoding, data = dumps(value, serializer)  # type: ignore[no-untyped-call]
            packed = zlib.compress(data.encode() if isinstance(data, str) else data, 1)
            if len(packed) <= _MOST_SEALED_BYTES:
                return [content_type, encoding, base64.b64encode(packed).decode()]
    return None


def _unseal(task: Any, sealed: list[str]) -> Any:
    content_type, encoding, text = sealed
    accept = prepare_accept_content(_list_serializers(task))  # type: ignore[no-untyped-call]
    return loads(zlib.decompress(base64.b64decode(text)), content_type, encoding, accept=accept)  # type: ignore[no-untyped-call]


def read_ready_meta(task: Any, task_id: str) -> Frame | None:
    meta = task.backend.get_task_meta(task_id, cache=False) if has_readable_results(task) else None
    return meta if meta is not None and meta["status"] in states.READY_STATES else None


def has_readable_results(task: Any) -> bool:
    return not isinstance(task.backend, (DisabledBackend, RPCBackend))


def find_replacement_end(app: Any, frame: Frame) -> Frame | None:
    """A replacement stores its end under the id of the call that it replaces."""
    task = app.tasks[frame["task"]]
    close_databases()
    if (meta := read_ready_meta(task, frame["id"])) is None:
        return None
    outcome = None
    if meta["status"] == states.SUCCESS:
        outcome = {"kind": "returned", "value": seal_value(task, frame["id"], meta["result"])}
    elif meta["status"] == states.FAILURE:
        outcome = {"kind": "failed", "value": seal_failure(task, meta["result"], meta.get("traceback"))}
    return {"endedAt": to_milliseconds(meta.get("date_done")), "outcome": outcome}


def to_milliseconds(moment: datetime | str | None) -> float:
    """Celery means UTC by a time without a zone. Without a time, this gives the present."""
    if moment is None:
        return time.time() * 1_000
    parsed = datetime.fromisoformat(moment) if isinstance(moment, str) else moment
    return (parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)).timestamp() * 1_000


def close_databases() -> None:
    """Celery does this around each task. Django's connections would otherwise go stale, or leak with their thread."""
    if "django.db" in sys.modules and sys.modules["django.conf"].settings.configured:
        with contextlib.suppress(Exception):
            sys.modules["django.db"].connections.close_all()


def answer_call(ending: Any, frame: Frame) -> None:
    """Ends a call that has not run. A merged call sends no signal and runs no hook, because those belong to the run."""
    request, given = ending.request, frame["answer"]
    task, context = request.task, request._context
    context.called_directly = False
    if frame["isSensitive"]:
        ending.is_sensitive = True
        context.update(HIDDEN_ARGUMENTS)
    close_databases()
    # Receivers of `before_task_publish` ask which call sends the rest of the canvas.
    _state._task_stack.push(task)
    task.request_stack.push(context)
    try:
        if frame["isSensitive"] and context.chord and context.group:
            task.backend.store_result(chord_marker(context.group), None, states.SUCCESS)
        if given["kind"] == "failed":
            _fail(ending, _restore_error(task, given["value"]), given["value"]["traceback"], frame["isMerged"])
        else:
            _succeed(ending, given["value"])
    finally:
        task.request_stack.pop()
        _state._task_stack.pop()
        close_databases()


def _restore_error(task: Any, failure: Frame) -> Any:
    with contextlib.suppress(Exception):
        return task.backend.exception_to_python(_unseal(task, failure["sealed"]))
    return task.backend.exception_to_python(failure["exception"])


def _fail(ending: Any, error: Exception, traceback: str | None, is_merged: bool) -> None:
    request = ending.request
    try:
        raise error
    except Exception:
        ending.error = ExceptionInfo()
    ending.error.exception, ending.error.traceback = error, traceback or ending.error.traceback
    if not is_merged:
        return request.on_failure(ending.error)  # type: ignore[no-any-return]
    request.task.backend.mark_as_failure(
        request.id, error, ending.error.traceback, request=request._context, store_result=request.store_errors
    )
    return ending.send("task-failed", exception=repr(error), traceback=ending.error.traceback)  # type: ignore[no-any-return]


def _succeed(ending: Any, shared: Frame) -> None:
    """Follows the end of Celery's tracer."""
    request = ending.request
    task, context = request.task, request._context
    is_stored = not (task.ignore_result or context.ignore_result)
    try:
        is_needed = is_stored or context.callbacks or context.chain or context.chord
        value = _restore_value(task, shared) if is_needed else None
    except ResultNotKept as error:
        return _fail(ending, error, None, is_merged=True)
    priority = context.delivery_info.get("priority") if task.app.conf.task_inherit_parent_priority else None
    options = {"parent_id": request.id, "root_id": context.root_id or request.id, "priority": priority}
    try:
        for callback in context.callbacks or ():
            signature(callback, app=task.app).apply_async((value,), **options)
        if context.chain:
            signature(context.chain[-1], app=task.app).apply_async((value,), chain=context.chain[:-1], **options)
        task.backend.mark_as_done(request.id, value, context, is_stored)
    except EncodeError as error:
        return _fail(ending, error, None, is_merged=True)
    ending.result = saferepr(value, task.resultrepr_maxsize)
    return ending.send("task-succeeded", result=ending.result, runtime=0)  # type: ignore[no-any-return]


def _restore_value(task: Any, shared: Frame) -> object:
    # A deploy may have changed the serializer.
    with contextlib.suppress(Exception):
        return _unseal(task, shared["sealed"])
    meta = read_ready_meta(task, shared["id"])
    if meta is None or meta["status"] != states.SUCCESS:
        raise ResultNotKept(
            f"the call {shared['id']} has run, but its result is too large or not serializable; return a reference"
        )
    return meta["result"]
