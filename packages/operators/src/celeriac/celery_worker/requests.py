"""Gives a message to the task's own `Request`, and notes what that tells the broker and the monitors."""

import contextlib
import json
import logging
import os
import signal
import time
from collections.abc import Callable, Iterable, Iterator
from contextvars import ContextVar
from typing import Any

from billiard.einfo import ExceptionInfo
from celery import signals
from celery.app import trace
from celery.exceptions import InvalidTaskError, TaskRevokedError, Terminated, TimeLimitExceeded, WorkerLostError
from celery.utils.imports import symbol_by_name
from celery.worker import state
from celery.worker.request import create_request_cls
from celery.worker.strategy import hybrid_to_proto2, proto1_to_proto2
from kombu import serialization
from kombu.exceptions import ContentDisallowed, DecodeError
from kombu.message import Message
from kombu.serialization import prepare_accept_content
from kombu.utils.json import loads

from . import Frame
from .endings import Ending, capture_error, unwrap_error
from .keyed_calls import NOTE_HEADER, KeyedCall
from .pools import name_pool
from .shared_outcomes import answer_call
from .unsent_retries import keep_unsent_retry

logger = logging.getLogger("celery.worker.strategy")

_IMMUTABLE = frozenset((str, int, float, bool, type(None)))
# Each thread and greenlet has its own value, so calls that run side by side never share an ending.
_current: ContextVar[Ending | None] = ContextVar("ending", default=None)


class Delivered(Message):
    """Node.js holds the delivery, and settles it when it has the end of the call."""

    ending: Ending

    def ack(self, multiple: bool = False) -> None:
        self.ending.acknowledgement = "ack"

    def reject(self, requeue: bool = False) -> None:
        self.ending.acknowledgement = "requeue" if requeue else "reject"


class ConsumerEvents:
    """Stands for the consumer's event dispatcher. Events outside of a call, such as heartbeats, come from Node.js."""

    enabled = True

    def __init__(self, hostname: str) -> None:
        self.hostname = hostname
        self.on_enabled: set[object] = set()
        self.on_disabled: set[object] = set()

    def send(self, type: str, **fields: Any) -> None:
        if (ending := _current.get()) is not None:
            ending.send(type, **fields)


class InPlacePool:
    """Stands for Celery's pool, and runs the tracer in the current thread or greenlet."""

    is_tracing = False

    def apply_async(self, target: Callable[..., Any], args: tuple[Any, ...], **options: Any) -> None:
        ending = _current.get()
        assert ending is not None
        options["accept_callback"](os.getpid(), time.monotonic())
        if target is trace.fast_trace_task or target is trace.trace_task_ret:
            args = _reuse_payload(args, ending.request.message)
        try:
            self.is_tracing = True
            try:
                failed, value, seconds = _limit_time(ending.time_limit, target, args)
            finally:
                self.is_tracing = False
        except _TimedOut:
            ending.refuse("time_limit", TimeLimitExceeded(ending.time_limit))
            options["timeout_callback"](False, ending.time_limit)
            # Before 5.7, Celery may leave the message for the end of its connection to return.
            ending.acknowledgement = ending.acknowledgement or "requeue"
            return
        except Exception:
            ending.error = unwrap_error(ExceptionInfo())
            options["error_callback"](ending.error)
            return
        if failed:
            ending.error = unwrap_error(value)
            keep_unsent_retry(ending)
        else:
            ending.result = value
        options["callback"]((failed, value, seconds))

    def terminate_job(self, *_: object) -> None:
        """Node.js interrupts the call."""


def copy_payload(message: Message) -> Any:
    """A task gets its own arguments, because it could change values that the history must mask."""
    args, kwargs, embed = message.payload
    if _IMMUTABLE.issuperset(map(type, (*args, *kwargs.values(), *(embed or {}).values()))):
        return args[:], kwargs.copy(), embed
    load: Any = serialization.loads
    return load(message.body, message.content_type, message.content_encoding, accept=message.accept)


def _reuse_payload(traced: tuple[Any, ...], message: Message) -> tuple[Any, ...]:
    """Spares the tracer a second decoding where it can."""
    name, task_id, request, body, *_ = traced
    return (name, task_id, request, copy_payload(message), None, None) if body is message.body else traced


class _TimedOut(Exception):
    pass


def _limit_time(seconds: float | None, target: Callable[..., Any], args: tuple[Any, ...]) -> Any:
    """Only a greenlet gets a limit. The task sees gevent's `Timeout`, as in Celery's pool."""
    if seconds is None:
        return target(*args)
    from gevent import Timeout

    try:
        with Timeout(seconds) as limit:
            return target(*args)
    except Timeout as error:
        if error is limit:
            raise _TimedOut from None
        raise


@contextlib.contextmanager
def forget_revocations(ids: Iterable[str]) -> Iterator[None]:
    """Node.js remembers revocations, and knows when they end. Only those that the application has added stay here."""
    new = [each for each in ids if each not in state.revoked]
    try:
        yield
    finally:
        for each in new:
            state.revoked.discard(each)


def _restore_types(fields: Frame) -> Frame:
    """On Redis, kombu writes a UUID, date or decimal in a header or property as a tagged object."""
    try:
        return loads(json.dumps(fields))  # type: ignore[no-untyped-call, no-any-return]
    except Exception:
        logger.exception("A header has a tagged value that cannot be read, so all are left as they came")
        return fields


class Requests:
    def __init__(self, worker: Any) -> None:
        self._pool = InPlacePool()
        self._worker = worker
        self._accept = prepare_accept_content(worker.app.conf.accept_content)  # type: ignore[no-untyped-call]
        self._is_on_redis = worker.app.connection_for_read().transport.driver_type == "redis"
        self._uses_utc = worker.app.uses_utc_timezone()
        self._classes: dict[str, Any] = {}
        self._events = worker.consumer.event_dispatcher = ConsumerEvents(worker.hostname)

    @property
    def is_tracing(self) -> bool:
        """Holds only for a process that runs one call at a time."""
        return self._pool.is_tracing

    def receive(self, frame: Frame) -> Delivered:
        """Does the part of `run` that precedes the tracer. The current context belongs to the call from then on."""
        message = self._open(frame)
        _current.set(ending := message.ending)
        ending.request = self._read(message, ending)
        if ending.request is not None:
            self._announce(ending.request)
        return message

    def run(self, frame: Frame, received: Delivered | None = None) -> Frame:
        if received is not None:
            return self._handle(received, frame, self._trace, "ack")
        return self._handle(self._open(frame), frame, self._execute, "ack")

    def report(self, frame: Frame) -> Frame:
        """Tells the backend, the errbacks and the chord of a call that cannot. If that fails, another worker tries."""
        return self._handle(self._open(frame), frame, self._tell, "requeue")

    def _open(self, frame: Frame) -> Delivered:
        ending = Ending(self._worker.celeriac_policies, is_unread=frame.get("isUnread", False))
        ending.time_limit = frame.get("timeLimit")
        fields = _restore_types(frame["message"]) if self._is_on_redis and frame.get("hasTypes") else frame["message"]
        message = Delivered(frame["raw"], **fields, accept=self._accept)  # type: ignore[no-untyped-call]
        message.ending = ending
        if NOTE_HEADER in message.headers:
            ending.keyed = KeyedCall(message.headers.pop(NOTE_HEADER))
        return message

    def _handle(
        self, message: Delivered, frame: Frame, act: Callable[[Ending, Frame], None], after_fault: str
    ) -> Frame:
        token = _current.set(ending := message.ending)
        try:
            if ending.request is None and ending.error is None:
                ending.request = self._read(message, ending)
            if ending.request is not None:
                act(ending, frame)
        except Exception:
            logger.exception("The end of task %s was not handled", message.headers.get("id"))
            ending.acknowledgement = ending.acknowledgement or after_fault
            if ending.error is None and ending.result is None:
                ending.error = unwrap_error(ExceptionInfo())
        finally:
            _current.reset(token)
            # Celery would list a call that was interrupted as active for ever.
            if ending.request in state.active_requests:
                state.task_ready(ending.request)
        end = ending.describe()
        # The request refers to its ending, and the garbage collector would have to free that cycle.
        ending.request = None
        return end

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
                body, headers, decoded, utc = message.body, message.headers, False, self._uses_utc
            return self._find_class(name, app.tasks[name])(
                message,
                on_ack=message.ack_log_error,
                on_reject=message.reject_log_error,
                app=app,
                hostname=self._worker.hostname,
                eventer=ending,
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
                ending.send("task-rejected", requeue=False)
                return consumer.on_decode_error(message, error)
            return consumer.on_invalid_task(message.body, message, error)

    def _find_class(self, name: str, task: Any) -> Any:
        if name not in self._classes:
            base, worker = symbol_by_name(task.Request), self._worker
            self._classes[name] = create_request_cls(
                base, task, self._pool, worker.hostname, self._events, app=worker.app
            )
        return self._classes[name]

    def _execute(self, ending: Ending, frame: Frame) -> None:
        self._announce(ending.request)
        self._trace(ending, frame)

    def _announce(self, request: Any) -> None:
        if logger.isEnabledFor(logging.INFO):
            shown = {"args": request.argsrepr, "kwargs": request.kwargsrepr}
            context = {"id": request.id, "name": request.name, "eta": request.eta, **shown}
            logger.info(trace.LOG_RECEIVED, context, extra={"data": context})
        signals.task_received.send(sender=self._worker.consumer, request=request)

    def _trace(self, ending: Ending, _frame: Frame) -> None:
        request = ending.request
        with forget_revocations([request.id]):
            reason = "revoked" if request.id in state.revoked else "expired"
            try:
                request.execute_using_pool(self._pool)
            except TaskRevokedError:
                ending.refuse(reason, TaskRevokedError(reason))

    def _tell(self, ending: Ending, frame: Frame) -> None:
        request, reason, detail = ending.request, frame["reason"], frame.get("detail")
        ending.is_running = False
        request.acknowledged = frame.get("isAcknowledged", False)
        if frame.get("startedAt"):
            request.time_start, request.worker_pid = frame["startedAt"] / 1_000, frame["pid"]
        if reason == "answered":
            answer_call(ending, frame)
        elif reason == "soft_time_limit":
            request.on_timeout(True, detail)
        elif reason == "terminated":
            ending.refuse(reason, TaskRevokedError(reason))
            request.terminate(self._pool, frame["signal"])
            # Celery adds this when the signal has ended a child. SIGUSR1 only raises an error in the task.
            if name_pool(self._worker.pool_cls) == "prefork" and frame["signal"] != signal.SIGUSR1:
                request.on_failure(capture_error(Terminated(frame["signal"])))
        elif reason in ("revoked", "expired"):
            ending.refuse(reason, TaskRevokedError(reason))
            with forget_revocations([request.id]):
                state.revoked.add(request.id)
                request.revoked()
        else:
            # A WorkerLostError could ask for the message again, even if it is being parked.
            lost = WorkerLostError(f"Worker exited prematurely: {detail}.")
            errors = {"time_limit": TimeLimitExceeded(detail), "worker_lost": lost}
            request.on_failure(ending.refuse(reason, errors.get(reason, InvalidTaskError(detail))))
            if reason == "time_limit":
                request.on_timeout(False, detail)
