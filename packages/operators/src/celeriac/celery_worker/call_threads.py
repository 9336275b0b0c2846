"""Gives each call of an async child a thread for Celery's tracer, and lets only a few of them work at a time.

Hundreds of working threads would fight for the interpreter, and each would open its own connections.
"""

import logging
import sys
import threading
from collections import deque
from collections.abc import Callable
from queue import SimpleQueue
from typing import Any

from .awaited_call import Turns
from .backends import SharedBackends
from .coroutines import CONCURRENCY_SETTING

logger = logging.getLogger("celery.worker")

Work = Callable[[], None]

# With one more for an urgent errand, they stay within Celery's default `broker_pool_limit`.
_TURNS = 8


class CallThreads(Turns):
    def __init__(self, app: Any) -> None:
        self._lock = threading.Lock()
        self._new: deque[Work] = deque()
        self._resuming: deque[Work] = deque()
        self._idle: list[SimpleQueue[Work]] = []
        self._working = 0
        self._has_moved = True
        self._has_warned = False
        self._backends = SharedBackends(app)

    def start(self, work: Work, *, is_urgent: bool = False) -> None:
        with self._lock:
            (self._new.appendleft if is_urgent else self._new.append)(work)
            self._give_turns(_TURNS)

    def request(self, wake: Work) -> None:
        with self._lock:
            self._resuming.append(wake)
            self._give_turns(_TURNS)

    def on_sleep(self, *, has_turn: bool) -> None:
        self._release_connections()
        if has_turn:
            with self._lock:
                self._working -= 1
                self._give_turns(_TURNS)

    def relieve(self) -> None:
        """Gives further turns if none has begun since the last time. A hook may be waiting for another call's."""
        with self._lock:
            if not self._has_moved:
                self._give_turns(self._working + _TURNS)
            self._has_moved = not (self._new or self._resuming)

    def _give_turns(self, limit: int) -> None:
        while self._working < limit:
            if self._resuming:
                self._resuming.popleft()()
            elif not self._new or not self._start_next():
                return
            self._working += 1
            self._has_moved = True

    def _start_next(self) -> bool:
        if not self._idle:
            inbox: SimpleQueue[Work] = SimpleQueue()
            try:
                threading.Thread(target=self._serve, args=(inbox,), name="Call", daemon=True).start()
            except RuntimeError:
                if not self._has_warned:
                    self._has_warned = True
                    logger.warning(
                        "Calls wait for a thread; raise the limit on processes, or lower %s", CONCURRENCY_SETTING
                    )
                return False
            self._idle.append(inbox)
        self._idle.pop().put(self._new.popleft())
        return True

    def _serve(self, inbox: SimpleQueue[Work]) -> None:
        while True:
            work: Work | None = inbox.get()
            while work is not None:
                work()
                self._release_connections()
                work = self._keep_turn_or_rest(inbox)

    def _keep_turn_or_rest(self, inbox: SimpleQueue[Work]) -> Work | None:
        """Going on with a new call saves a switch of threads."""
        with self._lock:
            if self._new and self._working <= _TURNS:
                self._has_moved = True
                return self._new.popleft()
            self._working -= 1
            self._idle.append(inbox)
            self._give_turns(_TURNS)
            return None

    def _release_connections(self) -> None:
        self._backends.release()
        if "django.db" in sys.modules:
            _close_django_connections()


def _close_django_connections() -> None:
    """Django has a connection for each thread, so waiting calls could use up those of the database."""
    try:
        for connection in sys.modules["django.db"].connections.all(initialized_only=True):
            if connection.connection is not None and not connection.in_atomic_block:
                connection.close()
    except Exception:
        logger.debug("A connection of Django was not closed", exc_info=True)
