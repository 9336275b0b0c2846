"""Connects a worker to the history through Celery's request class and its consumer.

Celery's task signals would not do. Most fire in the pool's children, which have no message, and none fires for a body
that cannot be decoded. Each hook runs before Celery's own handler, and so before the message is acknowledged.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from celery import bootsteps
from celery.exceptions import Ignore, NotRegistered, Reject, Retry, Terminated, TimeLimitExceeded, WorkerLostError
from celery.utils.imports import symbol_by_name
from celery.utils.serialization import get_pickled_exception

from .attempts import Attempt, AttemptRecorder, Outcome
from .chord_rules import hook_chord_rules
from .chords import hook_failed_chords
from .find_secrets import Call
from .policies import Policies
from .records import logger, never_raises
from .reused_ids import hook_reused_ids
from .sender import Sender


def create_worker_step(policies: Policies, sender: Sender) -> type:
    class HistoryStep(bootsteps.Step):  # type: ignore[misc]
        def __init__(self, consumer: Any, **options: Any) -> None:
            super().__init__(consumer, **options)
            _warn_of_missing_hooks()
            recorder = AttemptRecorder(consumer, policies, sender)
            _hook_refusals(consumer, recorder)
            hook_failed_chords(consumer.app, policies, sender)
            hook_chord_rules(consumer.app)
            hook_reused_ids(consumer.app)
            for task in consumer.app.tasks.values():
                task.Request = _extend_request(symbol_by_name(task.Request), recorder)

    return HistoryStep


def _warn_of_missing_hooks() -> None:
    """An override of a private method that Celery has dropped would never be called."""
    from celery.worker.request import Request  # A process that only sends tasks never needs this module.

    for event in ("revoked", "cancelled"):
        if not hasattr(Request, f"_announce_{event}"):
            logger.warning("the history will miss %s tasks: this Celery has no Request._announce_%s", event, event)


def _hook_refusals(consumer: Any, recorder: AttemptRecorder) -> None:
    def hook(method: str, describe: Callable[..., tuple[Any, Outcome]]) -> None:
        original = getattr(consumer, method)

        def hooked(*args: Any) -> Any:
            recorder.refuse(*describe(*args))
            if consumer.event_dispatcher is not None:
                # If no request has marked the events yet, an unknown task would be counted twice.
                consumer.event_dispatcher.headers["celeriac_history"] = True
            return original(*args)

        setattr(consumer, method, hooked)

    def malformed(error: BaseException) -> Outcome:
        return Outcome("rejected", "malformed", error)

    hook(
        "on_unknown_task",
        lambda _, message, error: (message, Outcome("failed", "unknown_task", NotRegistered(*error.args))),
    )
    hook("on_unknown_message", lambda _, message: (message, malformed(ValueError("the message is not a task"))))
    hook("on_invalid_task", lambda _, message, error: (message, malformed(error)))
    hook("on_decode_error", lambda message, error: (message, malformed(error)))


def _extend_request(base: Any, recorder: AttemptRecorder) -> type:
    class RecordedRequest(base):  # type: ignore[misc]
        _attempt: Attempt | None = None

        def __init__(self, *args: Any, **kwargs: Any) -> None:
            super().__init__(*args, **kwargs)
            self._open_attempt()

        @never_raises
        def _open_attempt(self) -> None:
            headers = {name: value for name, value in self.request_dict.items() if name not in ("args", "kwargs")}
            call = Call(headers, self.args, self.kwargs, self._payload[2])
            self._attempt = Attempt(self.message, call, headers)
            # Celery derives a further class that replaces on_success without calling ours.
            self.on_success = self._record_success
            if self.eventer is not None:
                # The recorder skips events with this header. They would bypass sampling and redaction.
                self.eventer.headers["celeriac_history"] = True

        @never_raises
        def _end_attempt(self, describe: Callable[[], Outcome]) -> None:
            # The bound method is a reference cycle, which would keep the message until the next collection.
            self.__dict__.pop("on_success", None)
            if self._attempt is not None:
                recorder.end(self._attempt, describe(), precedes_ack=not self.acknowledged)

        def _record_success(self, report: tuple[Any, Any, Any], **kwargs: Any) -> Any:
            failed, result, seconds = report
            if not failed:
                self._end_attempt(lambda: Outcome("succeeded", result=result, runtime_ms=seconds and seconds * 1_000))
            derived: Any = type(self)
            return derived.on_success(self, report, **kwargs)

        def on_accepted(self, *args: Any, **kwargs: Any) -> Any:
            if self._attempt is not None:
                recorder.start(self._attempt)
            return super().on_accepted(*args, **kwargs)

        def on_timeout(self, soft: bool, timeout: float) -> Any:
            if not soft:
                self._end_attempt(lambda: _describe_error(self, TimeLimitExceeded(timeout), None))
            return super().on_timeout(soft, timeout)

        def on_failure(self, exc_info: Any, *args: Any, **kwargs: Any) -> Any:
            self._end_attempt(lambda: _describe_error(self, exc_info.exception, exc_info.traceback))
            return super().on_failure(exc_info, *args, **kwargs)

        def _announce_revoked(self, reason: str, *args: Any, **kwargs: Any) -> Any:
            self._end_attempt(lambda: Outcome("revoked", None if reason == "revoked" else reason))
            return super()._announce_revoked(reason, *args, **kwargs)

        def _announce_cancelled(self, *args: Any, **kwargs: Any) -> Any:
            self._end_attempt(lambda: Outcome("waiting"))
            return super()._announce_cancelled(*args, **kwargs)

    return RecordedRequest


def _describe_error(request: Any, error: BaseException, traceback: str | None) -> Outcome:
    """`waiting` means that Celery returns the message to its queue."""
    if type(error).__name__ == "ExceptionWithTraceback":  # billiard 4 wraps errors from the pool
        error = getattr(error, "exc", error)
    error, task = get_pickled_exception(error), request.task
    if isinstance(error, Retry):
        return Outcome("retried", None, error.exc or error, traceback)
    if isinstance(error, Ignore):
        return Outcome("replaced" if error.args == ("Replaced by new task",) else "ignored")
    if isinstance(error, Reject):
        return Outcome("waiting") if error.requeue and task.acks_late else Outcome("rejected", None, error, traceback)
    if isinstance(error, Terminated):
        return Outcome("revoked", "terminated")
    if isinstance(error, WorkerLostError):
        # Celery 5.7 can retry such a task by itself.
        retries = request.request_dict.get("retries") or 0
        may_retry = getattr(task, "retry_on_worker_lost", False)
        if may_retry and (task.max_retries is None or retries < task.max_retries):
            return Outcome("retried", "worker_lost", error)
        is_returned = task.acks_late and task.reject_on_worker_lost and not may_retry
        return Outcome("waiting") if is_returned else Outcome("failed", "worker_lost", error)
    if isinstance(error, TimeLimitExceeded):
        is_returned = task.acks_late and not getattr(task, "acks_on_timeout", True)
        return Outcome("waiting") if is_returned else Outcome("failed", "time_limit", error)
    return Outcome("failed", None, error, traceback)
