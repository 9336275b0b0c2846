"""The one event loop of a process, and the way in which other threads give it work."""

import asyncio
import logging
import threading
from collections import deque
from collections.abc import Callable
from contextvars import Context

logger = logging.getLogger("celery.worker")


class EventLoop:
    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        self._posted: deque[Callable[[], object]] = deque()
        self._is_woken = False
        self._is_stopped = False
        self._context = Context()

    def post(self, callback: Callable[[], object]) -> None:
        """Any thread may call it. One wake-up serves many callbacks, because each costs a switch of threads."""
        self._posted.append(callback)
        if not self._is_woken:
            self._is_woken = True
            self.loop.call_soon_threadsafe(self._run_posted, context=self._context)

    def _run_posted(self) -> None:
        self._is_woken = False
        for _ in range(len(self._posted)):
            try:
                self._posted.popleft()()
            except Exception:
                logger.exception("A callback of the event loop has failed")

    def run(self) -> None:
        """Returns after `stop`. A call cannot end the loop, which the other calls need."""
        asyncio.set_event_loop(self.loop)
        while not self._is_stopped:
            try:
                self.loop.run_forever()
            except (SystemExit, KeyboardInterrupt):
                logger.warning("An asyncio task has tried to exit the process", exc_info=True)

    def run_in_thread(self) -> None:
        threading.Thread(target=self.run, name="EventLoop", daemon=True).start()

    def stop(self) -> None:
        self._is_stopped = True
        self.post(self.loop.stop)
