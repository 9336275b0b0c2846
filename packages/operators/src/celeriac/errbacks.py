"""Error callbacks that get `(request, exc, traceback)`, whichever language the failed task was written in.

Celery passes these only to a callback that it can call in the process where the task failed. Others get just the id.
A marked callback is instead sent with all three as JSON; `packages/celery/src/plan/errbacks.ts` has the other half.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from celery import Celery, Task
from celery.app.task import Context

__all__ = ["ErrorCallback", "RemoteErrorCallback"]

_HEADER = "celeriac_takes_failure"
_LONGEST_TEXT = 16_384


class ErrorCallback(Task):  # type: ignore[misc]
    """The base of a Python callback that also gets the failures of TypeScript tasks."""

    @classmethod
    def on_bound(cls, app: Celery) -> None:
        if isinstance(getattr(cls, "__header__", None), partial):
            raise TypeError(f"remove bind=True from {cls.name}: Celery passes a bound error callback only a task id")

    def signature(self, *args: Any, **kwargs: Any) -> Any:
        signature = super().signature(*args, **kwargs)
        return signature.set(headers={**(signature.options.get("headers") or {}), _HEADER: True})

    subtask = signature

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        if len(args) >= 3 and isinstance(args[0], dict) and isinstance(args[1], dict) and "exc_type" in args[1]:
            args = (Context(args[0]), self.backend.exception_to_python(args[1]), *args[2:])
        return super().__call__(*args, **kwargs)


class RemoteErrorCallback(ErrorCallback):
    """The base of a stub for a TypeScript callback with `takesFailure`. It sends Python's failures there."""

    def __call__(self, *args: Any, **kwargs: Any) -> Any:
        if not self.request.called_directly:
            raise NotImplementedError(f"{self.name} runs in TypeScript; route it to the queue of a Celeriac worker")
        if len(args) < 3 or not hasattr(args[0], "errbacks"):
            return self.apply_async(args, kwargs)  # An immutable signature gets no failure.
        request, error, traceback, *own = args
        failed = {"id": request.id, "task": request.task, "root_id": request.root_id, "parent_id": request.parent_id}
        text = traceback[-_LONGEST_TEXT:] if isinstance(traceback, str) else None
        options = {"parent_id": request.id, "root_id": request.root_id or request.id}
        if self._is_sensitive(request):
            options.update(argsrepr="(...)", kwargsrepr="{...}")
        return self._find_signature(request, own, kwargs).apply_async((failed, _encode_error(error), text), **options)

    def _find_signature(self, request: Any, args: list[Any], kwargs: dict[str, Any]) -> Any:
        """Celery drops the signature's options, such as its queue, when it calls a callback directly."""
        for errback in map(self.app.signature, request.errbacks or ()):
            if (errback.task, list(errback.args), errback.kwargs) == (self.name, args, kwargs):
                return errback
        return self.signature(args, kwargs)

    def _is_sensitive(self, request: Any) -> bool:
        """An error may repeat the values that the failed call hides."""
        task = self.app.tasks.get(request.task)
        history = getattr(task, "history", None)
        redacts = isinstance(history, dict) and history.get("redact")
        return bool(redacts or getattr(task, "sensitive", False) or getattr(request, "argsrepr", None) == "(...)")


def _encode_error(error: BaseException) -> dict[str, Any]:
    """Writes the error as a JSON result has it, whatever the application's serializer."""
    return {
        "exc_type": type(error).__qualname__,
        "exc_module": type(error).__module__,
        "exc_message": [
            each if each is None or isinstance(each, int) else str(each)[:_LONGEST_TEXT] for each in error.args
        ],
    }
