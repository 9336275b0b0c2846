"""Celery's main process without its consumer. It forks the children or runs the calls, and speaks for lost calls."""

import contextlib
import json
import logging
import os
import signal
import sys
import threading
from collections.abc import Callable
from itertools import count
from types import SimpleNamespace
from typing import Any

from billiard import get_context
from billiard.common import human_status
from celery import signals
from celery.apps.worker import install_cry_handler
from celery.utils.collections import AttributeDict
from celery.worker import state
from celery.worker.control import Panel

from ..runtime.frames import MAX_RESULT_BYTES, Connection
from . import Frame, Problems, Refusal, connect
from .application import load_worker
from .async_child import serve_coroutines
from .beat import Beat
from .bootsteps import Bootsteps
from .call_output import CallOutput
from .child import serve_calls
from .coroutines import await_coroutines
from .delivery import has_ended, import_modules
from .keyed_calls import watch_keyed_calls
from .manifest import describe_worker
from .pools import name_pool
from .requests import Requests, _current, forget_revocations
from .shared_outcomes import find_replacement_end
from .unforked import UnforkedCalls

logger = logging.getLogger("celery.worker")


class Parent:
    def __init__(self, link: Connection, setup: Frame) -> None:
        self._worker, beat, manifest = _load(setup)
        link.send("answer", limit=MAX_RESULT_BYTES, value=manifest)
        self._link = link
        self._setup = setup
        self._children: dict[str, Any] = {}
        self._wakeup = os.pipe()
        self._steps = Bootsteps(self._worker)
        self._output = CallOutput(setup, _current)
        self._is_open = True
        self._is_ready = False
        self._is_stopping = False
        self._is_cold = False
        requests = Requests(self._worker)
        forks = name_pool(self._worker.pool_cls) == "prefork"
        self._calls = None if forks else UnforkedCalls(self._worker, requests, self._stop_worker)
        self._handlers: dict[str, Callable[[Frame], object]] = {
            "start": self._start,
            "fork": self._fork,
            "ready": self._announce_ready,
            "report": requests.report,
            "signal": self._send_signal,
            "control": self._control,
            "import": lambda frame: import_modules(self._worker.app, frame),
            "has_ended": lambda frame: has_ended(self._worker.app, frame),
            "replacement_end": lambda frame: find_replacement_end(self._worker.app, frame),
            **({"fire": beat.fire} if beat else {}),
        }

    def serve(self) -> None:
        """Answers one request at a time and fires the timers, until Node.js closes the connection."""
        install_cry_handler()
        self._worker.hub.add_reader(self._link.fileno(), self._answer_all)
        if self._calls is None:
            self._watch_children()
            try:
                self._run_hub(lambda: False)
            finally:
                # billiard would wait for them at the exit.
                for child in self._children.values():
                    os.kill(child.pid, signal.SIGKILL)
        else:
            # The main thread goes over to the calls, but only when receivers of `worker_ready` have prepared them.
            self._run_hub(lambda: self._is_ready)
            if self._is_open:
                self._serve_unforked(self._calls)
        self._shut_down()

    def _run_hub(self, is_done: Callable[[], bool]) -> None:
        while self._is_open and not is_done():
            try:
                self._worker.hub.run_once()
            except SystemExit:
                # A timer has raised Celery's `WorkerShutdown`.
                self._stop_worker()

    def _serve_unforked(self, calls: UnforkedCalls) -> None:
        def answer_requests() -> None:
            try:
                self._run_hub(lambda: False)
                if not calls.is_busy:
                    return
                self._shut_down()
            except BaseException:
                logger.exception("The worker's loop has failed")
            # Nothing else ends a call in a thread.
            with contextlib.suppress(Exception):
                sys.stdout.flush()
            os._exit(1)

        thread = threading.Thread(target=answer_requests, name="WorkerLoop", daemon=True)
        thread.start()
        calls.serve(connect(self._setup, role="control", child_id="unforked"))
        thread.join()

    def _shut_down(self) -> None:
        self._worker.on_close()
        self._steps.stop(is_cold=self._is_cold)
        # The worker was never started, so this only sends `worker_shutdown`.
        self._worker.stop()

    def _stop_worker(self) -> None:
        if not self._is_stopping:
            self._is_stopping = True
            os.kill(self._setup["worker_pid"], signal.SIGTERM)

    def _answer_all(self) -> None:
        try:
            while self._link.has_more():
                if (frame := self._link.receive()) is None:
                    raise ConnectionResetError
                self._answer(frame)
        except ConnectionError:
            self._is_open = False

    def _answer(self, frame: Frame) -> None:
        try:
            self._link.send("answer", limit=MAX_RESULT_BYTES, value=self._handlers[frame["type"]](frame))
        except Refusal as refusal:
            self._link.send("refused", problems=refusal.args)
        except (Exception, SystemExit) as error:
            if isinstance(error, SystemExit):
                self._stop_worker()
            logger.exception("The worker's request %r failed", frame["type"])
            self._link.send("answer", error=repr(error))

    def _start(self, _frame: Frame) -> None:
        """A dry run never gets here."""
        if self._setup["options"].get("purge"):
            self._worker.purge_messages()
        _confirm_publishing(self._worker.app)
        await_coroutines(self._worker.app, name_pool(self._worker.pool_cls))
        watch_keyed_calls(self._worker.app, _current)
        self._output.watch_progress(self._worker.app)
        self._steps.start(self._worker)

    def _announce_ready(self, _frame: Frame) -> list[str]:
        """Gives the ids that the application has revoked by itself."""
        consumer = self._worker.consumer
        # Receivers often ask which queues the worker consumes.
        consumer.task_consumer = SimpleNamespace(queues=list(self._worker.app.amqp.queues.consume_from.values()))
        self._steps.start(consumer)
        self._steps.start_heart()
        self._worker.on_consumer_ready(consumer)
        self._output.watch_logs()
        self._is_ready = True
        return [str(each) for each in state.revoked]

    def _watch_children(self) -> None:
        os.set_blocking(self._wakeup[1], False)
        signal.set_wakeup_fd(self._wakeup[1], warn_on_full_buffer=False)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        self._worker.hub.add_reader(self._wakeup[0], self._report_exits)

    def _fork(self, frame: Frame) -> int:
        def run() -> None:
            signal.set_wakeup_fd(-1)
            signal.signal(signal.SIGCHLD, signal.SIG_DFL)
            # This comes after the application's receivers, which may set up logging.
            signals.worker_process_init.connect(lambda **_: self._output.watch_logs(), weak=False)
            self._link.close()
            for descriptor in self._wakeup:
                os.close(descriptor)
            serve = serve_coroutines if frame.get("isAsync") else serve_calls
            serve(self._worker, self._setup, frame["child_id"])

        # billiard runs the hooks by which kombu and Celery drop inherited connections.
        # It is no daemon, so that a task can start a process pool.
        child = get_context("fork").Process(target=run, daemon=False)
        # multiprocessing cannot pass billiard's own type of key to a process that it spawns.
        child._config["authkey"] = bytes(child.authkey)
        child.name = child.name.replace("Process", "PoolWorker")
        taken = {each.index for each in self._children.values()}
        child.index = next(index for index in count() if index not in taken)
        signals.worker_before_create_process.send(sender=self._worker.pool)
        child.start()
        self._children[frame["child_id"]] = child
        return int(child.pid)

    def _report_exits(self) -> None:
        os.read(self._wakeup[0], 4_096)
        for child_id, child in list(self._children.items()):
            if child.exitcode is not None:
                del self._children[child_id]
                with contextlib.suppress(ConnectionError):
                    self._link.send("exited", child_id=child_id, detail=human_status(child.exitcode))

    def _send_signal(self, frame: Frame) -> None:
        self._is_stopping, self._is_cold = True, frame["how"] == "Cold"
        signals.worker_shutting_down.send(sender=self._worker.hostname, sig="SIGTERM", how=frame["how"], exitcode=0)

    def _control(self, frame: Frame) -> object:
        """Runs a control command of Celery or of the application. The consumer that it gets does not run."""
        panel = AttributeDict(app=self._worker.app, hostname=self._worker.hostname, consumer=self._worker.consumer)
        with forget_revocations(frame["arguments"]["task_id"] if frame["method"] == "revoke" else ()):
            answer = Panel.data[frame["method"]](panel, **frame["arguments"])
        return json.loads(json.dumps(answer, default=str, skipkeys=True), parse_constant=str)


def _load(setup: Frame) -> tuple[Any, Beat | None, Frame]:
    """Node.js adds its own problems to those in the manifest."""
    problems, beat = Problems(), None
    try:
        with problems.collect():
            worker = load_worker(setup, problems)
            with problems.collect():
                if setup["options"].get("beat"):
                    beat = Beat(worker.app, setup["options"].get("scheduler"))
            return worker, beat, describe_worker(worker, beat, problems)
    except Exception:
        # After a problem, this error is probably only its consequence.
        if not problems:
            raise
    raise Refusal(*problems)


def _confirm_publishing(app: Any) -> None:
    """RabbitMQ must have a retry or the next call of a chain before the call that sent it is acknowledged."""
    if app.connection_for_write().transport.driver_type == "amqp":
        # Django's prefixed setting would hide an assignment.
        app.conf.broker_transport_options.setdefault("confirm_publish", True)
        # Connections from the import do not confirm.
        app._pool = app.amqp._producer_pool = None
