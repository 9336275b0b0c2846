"""Celery keeps the current task and request per thread, but all coroutines of a process share one thread."""

from contextvars import ContextVar
from typing import Any

from celery import _state
from celery.app import base, task, trace


class ContextStack:
    """Stands for Celery's `LocalStack`. An asyncio task starts with a copy of its creator's stack."""

    def __init__(self) -> None:
        self._items: ContextVar[tuple[Any, ...]] = ContextVar("stack", default=())

    def push(self, item: Any) -> None:
        self._items.set((*self._items.get(), item))

    def pop(self) -> Any:
        items = self._items.get()
        self._items.set(items[:-1])
        return items[-1] if items else None

    @property
    def top(self) -> Any:
        items = self._items.get()
        return items[-1] if items else None

    @property
    def stack(self) -> list[Any]:
        return list(self._items.get())

    def __len__(self) -> int:
        return len(self._items.get())


def keep_requests_in_contexts(app: Any) -> None:
    """It must precede the building of the tracers, which hold on to the stacks."""
    tasks = ContextStack()
    for module in (_state, base, task, trace):
        module._task_stack = tasks
    _state.push_current_task, _state.pop_current_task = tasks.push, tasks.pop
    for each in app.tasks.values():
        type(each).request_stack = ContextStack()
