"""Runs calls in the process that imported the application, as Celery's pools threads, gevent and solo do."""

import contextlib
import logging
import threading
from collections.abc import Callable
from typing import Any

from celery.app import trace
from celery.exceptions import WorkerShutdown, WorkerTerminate

from ..runtime.frames import Connection, encode
from . import Frame
from .backends import SharedBackends
from .endings import encode_end
from .pools import tune_collector
from .requests import Requests

logger = logging.getLogger("celery.worker")


class UnforkedCalls:
    def __init__(self, worker: Any, requests: Requests, stop_worker: Callable[[], None]) -> None:
        self._worker = worker
        self._requests = requests
        self._stop_worker = stop_worker
        self._sending = threading.Lock()
        # Only gevent has a new thread of execution for each call.
        self._backends = SharedBackends(worker.app) if worker.pool.is_green else None
        # With gevent, the greenlet of each call.
        self._running: dict[int, Any] = {}

    @property
    def is_busy(self) -> bool:
        return bool(self._running)

    def serve(self, link: Connection) -> None:
        """Gives each call to the pool, until Node.js closes the connection."""
        app, pool = self._worker.app, self._worker.pool
        for name, task in app.tasks.items():
            # Sentry and other agents replace this function when the application is imported.
            task.__trace__ = trace.build_tracer(name, task, app.loader, self._worker.hostname, app=app)
        if pool.is_green:
            tune_collector()
        pool.start()
        with contextlib.suppress(ConnectionError):
            while (frame := link.receive()) is not None:
                if frame["type"] == "run":
                    # The pool's own timeout would also cover the sending of the end.
                    pool.apply_async(self._run, (link, frame), callback=lambda _: None, timeout=0)
                elif frame["type"] == "grow":
                    pool.grow(frame["by"])
                else:
                    self._kill(frame["job"])

    def _run(self, link: Connection, frame: Frame) -> None:
        job = frame["job"]
        try:
            self._running[job] = _find_greenlet() if self._worker.pool.is_green else None
            try:
                end = self._requests.run(frame)
                answer = encode_end(end, job=job)
                # An interrupted call may have left its backend halfway through a command.
                if self._backends is not None and end["reason"] is None:
                    self._backends.release()
            finally:
                del self._running[job]
        except BaseException as error:
            # The task has called `sys.exit`, or its greenlet was killed. Other calls go on.
            answer = encode("lost", job=job, detail=type(error).__name__)
            if isinstance(error, (WorkerShutdown, WorkerTerminate)):
                self._stop_worker()
        with self._sending, contextlib.suppress(ConnectionError):
            link.stream.sendall(answer)

    def _kill(self, job: int) -> None:
        from gevent import get_hub

        def throw() -> None:
            # The call may have ended by now, and the sending of its end must not be interrupted.
            if job in self._running:
                self._running[job].throw()

        get_hub().loop.run_callback(throw)


def _find_greenlet() -> Any:
    from gevent import getcurrent

    return getcurrent()
