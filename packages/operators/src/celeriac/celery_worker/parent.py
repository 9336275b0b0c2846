"""Celery's main process without its consumer: it imports the application, forks the children, and speaks for lost calls."""

from __future__ import annotations

import contextlib
import json
import logging
import os
import select
import signal
import sys
import traceback
from collections.abc import Callable
from itertools import count
from typing import Any

from ..runtime.frames import Connection
from ..runtime.system import die_with_parent
from .link import Frame, connect, receive

SUPPORTED_VERSIONS = ("5.6", "5.7")
_MANIFEST_BYTES = 16 << 20

logger = logging.getLogger("celery.worker")


def main() -> None:
    setup = json.loads(os.environ.pop("CELERIAC_CELERY_SETUP"))
    die_with_parent(setup["worker_pid"])
    # A service manager signals every process. Node.js decides when this one ends. A handler, unlike SIG_IGN, is not inherited by programs.
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    link = connect(setup, role="parent")
    # Applications read this to learn that they run in a worker.
    sys.argv[:] = ["celery", "-A", setup["app"], "worker"]
    problems = _check_celery()
    if not problems:
        from .application import Refusal, load_worker
        from .manifest import describe_worker

        try:
            worker = load_worker(setup)
            manifest = describe_worker(worker)
        except Refusal as refusal:
            problems = list(refusal.args)
        except Exception as error:
            traceback.print_exc()
            problems = [
                f"it cannot be loaded by {sys.executable}; the traceback of its {type(error).__name__} is above"
            ]
    if problems:
        link.send("refused", problems=problems)
        return
    link.send("manifest", limit=_MANIFEST_BYTES, manifest=manifest)
    Parent(worker, link, setup).serve()


def _check_celery() -> list[str]:
    try:
        import celery
    except ImportError:
        return [
            f"{sys.executable} has no Celery; activate the application's environment, or name its Python with --python"
        ]
    if ".".join(celery.__version__.split(".")[:2]) in SUPPORTED_VERSIONS:
        return []
    return [f"Celery {celery.__version__} is not tested with this worker; install {' or '.join(SUPPORTED_VERSIONS)}"]


class Parent:
    def __init__(self, worker: Any, link: Connection, setup: Frame) -> None:
        from .requests import Requests

        self._worker = worker
        self._link = link
        self._setup = setup
        self._requests = Requests(worker)
        self._children: dict[str, Any] = {}
        self._wakeup = os.pipe()
        self._handlers: dict[str, Callable[[Frame], object]] = {
            "fork": self._fork,
            "report": self._requests.report,
            "signal": self._send_signal,
            "control": self._control,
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
                elif (frame := receive(self._link)) is not None:
                    self._answer(frame)
                else:
                    break
        for child in self._children.values():
            with contextlib.suppress(OSError):
                os.kill(child.pid, signal.SIGKILL)
        self._worker.on_close()
        # The worker was never started, so this only sends `worker_shutdown`.
        self._worker.stop()

    def _answer(self, frame: Frame) -> None:
        try:
            self._link.send("answer", limit=_MANIFEST_BYTES, value=self._handlers[frame["type"]](frame))
        except Exception as error:
            logger.exception("The worker's request %r failed", frame["type"])
            self._link.send("answer", error=type(error).__name__)

    def _fork(self, frame: Frame) -> int:
        from billiard import get_context
        from celery import signals

        from .child import serve_calls

        def run() -> None:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            self._link.close()
            for descriptor in self._wakeup:
                os.close(descriptor)
            serve_calls(self._worker, lambda: connect(self._setup, role="control", child_id=frame["child_id"]))

        # billiard runs the hooks by which kombu and Celery drop inherited connections. Logs and applications read name and index.
        child = get_context("fork").Process(target=run, daemon=True)
        child.name = child.name.replace("Process", "PoolWorker")
        taken = {each.index for each in self._children.values()}
        child.index = next(index for index in count() if index not in taken)
        signals.worker_before_create_process.send(sender=self._worker.pool)
        child.start()
        self._children[frame["child_id"]] = child
        return int(child.pid)

    def _report_exits(self) -> None:
        from billiard.common import human_status

        for child_id, child in list(self._children.items()):
            if child.exitcode is not None:
                del self._children[child_id]
                self._link.send("exited", child_id=child_id, detail=human_status(child.exitcode))

    def _send_signal(self, frame: Frame) -> None:
        from celery import signals

        if frame["name"] == "worker_ready":
            self._worker.on_consumer_ready(self._worker.consumer)
        else:
            signals.worker_shutting_down.send(sender=self._worker.hostname, sig="SIGTERM", how=frame["how"], exitcode=0)

    def _control(self, frame: Frame) -> object:
        """Runs one of Celery's own control commands that needs only the application."""
        from celery.utils.collections import AttributeDict
        from celery.worker import state
        from celery.worker.control import Panel

        panel = AttributeDict(app=self._worker.app, hostname=self._worker.hostname, consumer=self._worker.consumer)
        try:
            answer = Panel.data[frame["method"]](panel, **frame["arguments"])
        finally:
            # Node.js remembers revocations. An id that stayed here would turn an expiry into a revocation.
            state.revoked.clear()
        return json.loads(json.dumps(answer, default=str, skipkeys=True), parse_constant=str)
