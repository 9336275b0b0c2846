"""Lets a call store its states under an id with which an earlier call has succeeded."""

from __future__ import annotations

from contextvars import ContextVar
from typing import Any

from celery import Celery, signals, states
from celery.backends.base import BaseKeyValueStoreBackend

from .records import never_raises

_displaced_id: ContextVar[str | None] = ContextVar("displaced_id", default=None)


def hook_reused_ids(app: Celery) -> None:
    """A key-value backend reads the state before each write, and keeps a success. That suits only a repeat."""
    backend_class = type(app.backend)
    if not issubclass(backend_class, BaseKeyValueStoreBackend):
        return
    store, read = backend_class.store_result, backend_class._get_task_meta_for

    def store_result(self: Any, task_id: str, result: object, state: str, *args: Any, **kwargs: Any) -> Any:
        request = getattr(app.current_worker_task, "request", None)
        if request is None or request.id != task_id or not _is_new_call(request):
            return store(self, task_id, result, state, *args, **kwargs)
        token = _displaced_id.set(task_id)
        try:
            stored = store(self, task_id, result, state, *args, **kwargs)
        finally:
            _displaced_id.reset(token)
        request.celeriac_keeps_success = state == states.SUCCESS
        return stored

    def get_task_meta_for(self: Any, task_id: str) -> Any:
        if _displaced_id.get() == task_id:
            return {"status": states.PENDING, "result": None}
        return read(self, task_id)

    @never_raises
    def prepare_retry(*, headers: dict[str, Any], **_: Any) -> None:
        """A retry can succeed before this attempt stores RETRY, so an earlier success must be gone by now."""
        task = app.current_worker_task
        if not headers.get("retries") or task is None or task.app is not app:
            return
        request = task.request
        if headers.get("id") == request.id and _is_new_call(request):
            if not task.ignore_result and read(task.backend, request.id)["status"] == states.SUCCESS:
                task.backend.store_result(request.id, None, states.PENDING)
            request.celeriac_keeps_success = True

    signals.before_task_publish.connect(prepare_retry, weak=False)
    backend_class.store_result = store_result
    backend_class._get_task_meta_for = get_task_meta_for


def _is_new_call(request: Any) -> bool:
    """A redelivered call, its retry and a call that has already succeeded must not overwrite their own success."""
    is_repeat = request.retries or (request.delivery_info or {}).get("redelivered")
    return not (is_repeat or request.get("celeriac_returns") or request.get("celeriac_keeps_success"))
