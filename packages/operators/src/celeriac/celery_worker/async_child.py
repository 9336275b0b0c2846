"""A child that runs many calls of `async def` tasks at once. `async-child.ts` has the protocol."""

import asyncio
import contextlib
import logging
import os
import signal
import threading
import time
from collections import deque
from collections.abc import Callable
from contextvars import Context, copy_context
from functools import partial
from typing import Any

from billiard.compat import mem_rss
from celery.concurrency.prefork import process_initializer

from ..runtime.frames import Connection, encode
from . import Frame, connect
from .awaited_call import CLEANUP_S, AwaitedCall, current_call
from .call_threads import CallThreads
from .child import exit_afterwards
from .coroutines import use_event_loop
from .endings import encode_end
from .event_loop import EventLoop
from .head_start import HeadStarts
from .loop_watch import LoopWatch
from .pools import tune_collector
from .requests import Delivered, Requests

logger = logging.getLogger("celery.worker")

_TICK_S = 0.25
# By then, a killed call is held up by a hook in its thread, or by another call that blocks the loop.
_STUCK_S = CLEANUP_S + 3


def serve_coroutines(worker: Any, setup: Frame, child_id: str) -> None:
    os.setpgid(0, 0)
    tune_collector()
    events = EventLoop()
    # Receivers of `worker_process_init` and `worker_process_shutdown` can open and close their pools on this loop.
    asyncio.set_event_loop(events.loop)
    process_initializer(worker.app, worker.hostname)
    use_event_loop(worker.app, events)
    # A service manager signals every process, but Node.js decides when this one ends.
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    with exit_afterwards():
        AsyncChild(worker, events, connect(setup, role="control", child_id=child_id)).serve()


class AsyncChild:
    """The main thread runs the loop. Other threads read and watch, so that a blocked loop can still be interrupted."""

    def __init__(self, worker: Any, events: EventLoop, link: Connection) -> None:
        self._events = events
        self._link = link
        self._measures_memory = bool(worker.max_memory_per_child)
        self._requests = Requests(worker)
        self._threads = CallThreads(worker.app)
        self._head_starts = HeadStarts(worker)
        self._watch = LoopWatch(events)
        self._context = copy_context()
        self._calls: dict[int, AwaitedCall] = {}
        self._killed_at: dict[int, float] = {}
        self._outbox: deque[bytes] = deque()
        self._sending = threading.Lock()

    def serve(self) -> None:
        """Returns when Node.js has closed the connection."""
        for job in (self._read, self._keep_watch):
            threading.Thread(target=self._run_or_stop, args=(job,), name="AsyncChild", daemon=True).start()
        self._events.run()

    def _run_or_stop(self, job: Callable[[], None]) -> None:
        try:
            with contextlib.suppress(ConnectionError):
                job()
        except BaseException:
            logger.exception("A child of the pool failed")
        self._events.stop()

    def _read(self) -> None:
        while (frame := self._link.receive()) is not None:
            job = frame["job"]
            if frame["type"] == "run":
                self._take(frame)
            elif (running := self._calls.get(job)) is not None:
                running.interrupt(frame["how"])
                if running.is_killed:
                    self._killed_at.setdefault(job, time.monotonic())

    def _take(self, frame: Frame) -> None:
        call = self._calls[frame["job"]] = AwaitedCall(self._events, self._threads)
        context = self._context.copy()
        context.run(current_call.set, call)
        if self._head_starts.may_start(frame["message"]["headers"].get("task")):
            self._events.post(partial(context.run, self._start_early, call, frame))
        else:
            self._threads.start(partial(context.run, self._run_in_thread, call, frame, None))

    def _start_early(self, call: AwaitedCall, frame: Frame) -> None:
        message = None

        def summon(context: Context, may_stay_on_loop: bool) -> None:
            if may_stay_on_loop:
                context.run(self._run, call, frame, message)
            else:
                work = partial(context.run, self._run_in_thread, call, frame, message)
                self._threads.start(work, is_urgent=call.is_awaiting)

        # The tracer meets the same error, and settles the call.
        with contextlib.suppress(Exception):
            message = self._requests.receive(frame)
            request = message.ending.request
            if request is not None and not call.is_killed and self._head_starts.start(request, call, summon):
                return
        summon(copy_context(), False)

    def _run_in_thread(self, call: AwaitedCall, frame: Frame, message: Delivered | None) -> None:
        call.thread_id = threading.get_ident()
        self._run(call, frame, message)

    def _run(self, call: AwaitedCall, frame: Frame, message: Delivered | None) -> None:
        job = frame["job"]
        try:
            end = self._requests.run(frame, message)
            answer = encode_end(end, job=job, rss=mem_rss() * 1_024 if self._measures_memory else 0)
        except BaseException as error:
            answer = encode("lost", job=job, detail=type(error).__name__, isStuck=call.was_abandoned)
        self._answer(job, answer)

    def _answer(self, job: int, answer: bytes) -> None:
        if self._calls.pop(job, None) is not None:
            self._outbox.append(answer)
            self._events.post(self._flush)

    def _flush(self) -> None:
        if self._outbox:
            with self._sending, contextlib.suppress(ConnectionError):
                self._link.stream.sendall(b"".join(self._outbox.popleft() for _ in range(len(self._outbox))))

    def _keep_watch(self) -> None:
        while True:
            time.sleep(_TICK_S)
            blocker = self._watch.check()
            self._threads.relieve()
            for job, killed_at in self._killed_at.copy().items():
                if job not in self._calls:
                    del self._killed_at[job]
                # If the call itself blocks the loop beyond repair, Node.js gets no answer and kills this process.
                elif time.monotonic() - killed_at > _STUCK_S and self._calls.get(job) is not blocker:
                    self._answer(job, encode("lost", job=job, detail="it is stuck", isStuck=True))
            # The loop may be blocked.
            self._flush()
