"""Celery's main process without its consumer: it forks the children, and speaks for calls that have none."""

import contextlib
import json
import logging
import os
import select
import signal
from collections.abc import Callable
from itertools import count
from typing import Any

from billiard import get_context
from billiard.common import human_status
from celery import signals
from celery.utils.collections import AttributeDict
from celery.worker import state
from celery.worker.control import Panel

from ..runtime.frames import MAX_RESULT_BYTES, Connection
from . import Frame, connect
from .application import load_worker
from .beat import Beat
from .child import serve_calls
from .delivery import has_ended
from .manifest import describe_worker
from .requests import Requests

logger = logging.getLogger("celery.worker")


class Parent:
    def __init__(self, link: Connection, setup: Frame) -> None:
        # With these options, Celery's worker would build its own beat.
        fires, scheduler, _ = (setup["options"].pop(name, None) for name in ("beat", "scheduler", "schedule"))
        self._worker = load_worker(setup)
        beat = Beat(self._worker.app, scheduler) if fires else None
        link.send("answer", limit=MAX_RESULT_BYTES, value=describe_worker(self._worker, beat))
        self._link = link
        self._setup = setup
        self._children: dict[str, Any] = {}
        self._wakeup = os.pipe()
        self._handlers: dict[str, Callable[[Frame], object]] = {
            "fork": self._fork,
            "report": Requests(self._worker).report,
            "signal": self._send_signal,
            "control": self._control,
            "has_ended": lambda frame: has_ended(self._worker.app, frame),
            **({"fire": beat.fire} if beat else {}),
        }

    def serve(self) -> None:
        """Answers one request at a time, until Node.js closes the connection."""
        os.set_blocking(self._wakeup[1], False)
        signal.set_wakeup_fd(self._wakeup[1], warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        poll = select.poll()
        poll.register(self._link, select.POLLIN)
        poll.register(self._wakeup[0], select.POLLIN)
        with contextlib.suppress(ConnectionError):
            while True:
                self._report_exits()
                if not self._link.has_more():
                    if any(source == self._wakeup[0] for source, _ in poll.poll()):
                        os.read(self._wakeup[0], 4_096)
                elif (frame := self._link.receive()) is not None:
                    self._answer(frame)
                else:
                    break
        for child in self._children.values():
            os.kill(child.pid, signal.SIGKILL)
        self._worker.on_close()
        # The worker was never started, so this only sends `worker_shutdown`.
        self._worker.stop()

    def _answer(self, frame: Frame) -> None:
        try:
            self._link.send("answer", limit=MAX_RESULT_BYTES, value=self._handlers[frame["type"]](frame))
        except Exception as error:
            logger.exception("The worker's request %r failed", frame["type"])
            self._link.send("answer", error=repr(error))

    def _fork(self, frame: Frame) -> int:
        def run() -> None:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            self._link.close()
            for descriptor in self._wakeup:
                os.close(descriptor)
            serve_calls(self._worker, lambda: connect(self._setup, role="control", child_id=frame["child_id"]))

        # billiard runs the hooks by which kombu and Celery drop inherited connections.
        child = get_context("fork").Process(target=run, daemon=True)
        child.name = child.name.replace("Process", "PoolWorker")
        taken = {each.index for each in self._children.values()}
        child.index = next(index for index in count() if index not in taken)
        signals.worker_before_create_process.send(sender=self._worker.pool)
        child.start()
        self._children[frame["child_id"]] = child
        return int(child.pid)

    def _report_exits(self) -> None:
        for child_id, child in list(self._children.items()):
            if child.exitcode is not None:
                del self._children[child_id]
                self._link.send("exited", child_id=child_id, detail=human_status(child.exitcode))

    def _send_signal(self, frame: Frame) -> None:
        if frame["name"] == "worker_ready":
            self._worker.on_consumer_ready(self._worker.consumer)
        else:
            signals.worker_shutting_down.send(sender=self._worker.hostname, sig="SIGTERM", how=frame["how"], exitcode=0)

    def _control(self, frame: Frame) -> object:
        """Runs a control command of Celery or of the application. The consumer that it gets does not run."""
        panel = AttributeDict(app=self._worker.app, hostname=self._worker.hostname, consumer=self._worker.consumer)
        try:
            answer = Panel.data[frame["method"]](panel, **frame["arguments"])
        finally:
            # Node.js remembers revocations. An id that stayed here would turn an expiry into a revocation.
            state.revoked.clear()
        return json.loads(json.dumps(answer, default=str, skipkeys=True), parse_constant=str)
