"""Gives a message to the task's own `Request`, and notes what that tells the broker and the monitors."""

import logging
import os
import time
from collections.abc import Callable
from typing import Any

from billiard.einfo import ExceptionInfo
from celery import signals
from celery.app import trace
from celery.exceptions import InvalidTaskError, TaskRevokedError, Terminated, TimeLimitExceeded, WorkerLostError
from celery.utils.imports import symbol_by_name
from celery.worker import state
from celery.worker.request import create_request_cls
from celery.worker.strategy import hybrid_to_proto2, proto1_to_proto2
from kombu.exceptions import ContentDisallowed, DecodeError
from kombu.message import Message
from kombu.serialization import prepare_accept_content

from . import Frame
from .endings import Ending, capture_error, unwrap_error

logger = logging.getLogger("celery.worker.strategy")


class Delivered(Message):
    """Node.js holds the delivery, and settles it when it has the end of the call."""

    ending: Ending

    def ack(self, multiple: bool = False) -> None:
        self.ending.acknowledgement = "ack"

    def reject(self, requeue: bool = False) -> None:
        self.ending.acknowledgement = "requeue" if requeue else "reject"


class InPlacePool:
    """Stands for Celery's pool, and runs the tracer in this process."""

    is_running = False
    ending: Ending

    def apply_async(self, target: Callable[..., Any], args: tuple[Any, ...], **options: Any) -> None:
        options["accept_callback"](os.getpid(), time.monotonic())
        try:
            self.is_running = True
            try:
                failed, value, seconds = target(*args)
            finally:
                self.is_running = False
        except Exception:
            self.ending.error = unwrap_error(ExceptionInfo())
            options["error_callback"](self.ending.error)
            return
        if failed:
            self.ending.error = unwrap_error(value)
        else:
            self.ending.result = value
        options["callback"]((failed, value, seconds))

    def terminate_job(self, *_: object) -> None:
        """Node.js has ended the child already."""


class Requests:
    """It is also the event dispatcher of its requests. Node.js publishes the events, if they are turned on."""

    enabled = True

    def __init__(self, worker: Any) -> None:
        self.pool = InPlacePool()
        self._worker = worker
        self._accept = prepare_accept_content(worker.app.conf.accept_content)  # type: ignore[no-untyped-call]
        self._classes: dict[str, Any] = {}
        worker.consumer.event_dispatcher = self

    def send(self, type: str, **fields: Any) -> None:
        self.pool.ending.add_event(type, fields)

    def run(self, frame: Frame) -> Frame:
        return self._handle(frame, self._execute, "ack")

    def report(self, frame: Frame) -> Frame:
        """Tells the backend, the errbacks and the chord of a call that cannot. If that fails, another worker tries."""
        return self._handle(frame, self._tell, "requeue")

    def _handle(self, frame: Frame, act: Callable[[Any, Frame], None], after_fault: str) -> Frame:
        ending = self.pool.ending = Ending(self._worker.celeriac_policies, is_unread=frame.get("isUnread", False))
        message = Delivered(frame["raw"], **frame["message"], accept=self._accept)  # type: ignore[no-untyped-call]
        message.ending = ending
        try:
            ending.request = self._read(message, ending)
            if ending.request is not None:
                act(ending.request, frame)
        except Exception:
            logger.exception("The end of task %s was not handled", message.headers.get("id"))
            ending.acknowledgement = ending.acknowledgement or after_fault
            if ending.error is None and ending.result is None:
                ending.error = unwrap_error(ExceptionInfo())
        return ending.describe()

    def _read(self, message: Delivered, ending: Ending) -> Any:
        """Follows Celery's consumer and its default strategy. Gives None for a message that they refuse."""
        app, consumer = self._worker.app, self._worker.consumer
        try:
            name = message.headers.get("task") or message.payload["task"]
            if name not in app.tasks:
                ending.refuse("unknown_task", app.tasks.NotRegistered(name))
                return consumer.on_unknown_task(None, message, KeyError(name))
            if message.errors:
                raise DecodeError(message.errors[0][1])
            if isinstance(message.payload, dict):
                convert = hybrid_to_proto2 if "args" in message.payload else proto1_to_proto2
                body, headers, decoded, utc = convert(message, message.payload)
            else:
                body, headers, decoded, utc = message.body, message.headers, False, app.uses_utc_timezone()
            return self._find_class(name, app.tasks[name])(
                message,
                on_ack=message.ack_log_error,
                on_reject=message.reject_log_error,
                app=app,
                hostname=self._worker.hostname,
                eventer=self,
                task=app.tasks[name],
                body=body,
                headers=headers,
                decoded=decoded,
                utc=utc,
            )
        except (InvalidTaskError, ContentDisallowed, DecodeError, TypeError, ValueError) as error:
            ending.refuse("malformed", error)
            if isinstance(error, DecodeError):
                # Monitors have heard of its start.
                ending.add_event("task-rejected", {"requeue": False})
                return consumer.on_decode_error(message, error)
            return consumer.on_invalid_task(message.body, message, error)

    def _find_class(self, name: str, task: Any) -> Any:
        if name not in self._classes:
            base, worker = symbol_by_name(task.Request), self._worker
            self._classes[name] = create_request_cls(base, task, self.pool, worker.hostname, self, app=worker.app)
        return self._classes[name]

    def _execute(self, request: Any, _frame: Frame) -> None:
        if logger.isEnabledFor(logging.INFO):
            shown = {"args": request.argsrepr, "kwargs": request.kwargsrepr}
            context = {"id": request.id, "name": request.name, "eta": request.eta, **shown}
            logger.info(trace.LOG_RECEIVED, context, extra={"data": context})
        signals.task_received.send(sender=self._worker.consumer, request=request)
        try:
            request.execute_using_pool(self.pool)
        except TaskRevokedError:
            self.pool.ending.refuse("expired", TaskRevokedError("expired"))
            state.revoked.discard(request.id)

    def _tell(self, request: Any, frame: Frame) -> None:
        ending, reason, detail = self.pool.ending, frame["reason"], frame.get("detail")
        request.acknowledged = frame.get("isAcknowledged", False)
        if frame.get("startedAt"):
            request.time_start, request.worker_pid = frame["startedAt"] / 1_000, frame["pid"]
        if reason == "soft_time_limit":
            request.on_timeout(True, detail)
        elif reason == "terminated":
            ending.refuse(reason, TaskRevokedError(reason))
            request.terminate(self.pool, frame["signal"])
            request.on_failure(capture_error(Terminated(frame["signal"])))
        elif reason in ("revoked", "expired"):
            ending.refuse(reason, TaskRevokedError(reason))
            state.revoked.add(request.id)
            try:
                request.revoked()
            finally:
                state.revoked.discard(request.id)
        else:
            # A WorkerLostError could ask for the message again, even if it is being parked.
            lost = WorkerLostError(f"Worker exited prematurely: {detail}.")
            errors = {"time_limit": TimeLimitExceeded(detail), "worker_lost": lost}
            request.on_failure(ending.refuse(reason, errors.get(reason, InvalidTaskError(detail))))
            if reason == "time_limit":
                request.on_timeout(False, detail)
