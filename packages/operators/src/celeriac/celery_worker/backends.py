"""Passes result backends from call to call.

Celery makes a backend, with its connections, for each thread or greenlet. That costs more than a short call does.
"""

from typing import Any

# Each may hold a connection.
_MOST_IDLE = 32


class SharedBackends:
    def __init__(self, app: Any) -> None:
        self._local = app._local
        self._create = app._get_backend
        self._idle: list[Any] = []
        app._get_backend = self._take

    def release(self) -> None:
        """The current thread or greenlet gets a backend again when it next asks for one."""
        backend = getattr(self._local, "backend", None)
        self._local.backend = None
        if backend is not None and len(self._idle) < _MOST_IDLE:
            self._idle.append(backend)

    def _take(self) -> Any:
        try:
            return self._idle.pop()
        except IndexError:
            return self._create()
