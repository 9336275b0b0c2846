"""Describes the end of a call to Node.js: its outcome, acknowledgement and events, and masked text for the history."""

from functools import cached_property
from typing import Any

from billiard.einfo import ExceptionInfo, ExceptionWithTraceback
from celery.exceptions import Ignore, Reject, Retry, TaskRevokedError
from celery.utils.serialization import get_pickled_exception

from ..history.display import CallDisplay
from ..history.find_secrets import Call
from ..history.policies import Policies
from ..history.records import cut_middle, logger
from ..runtime.frames import VERSION, encode
from . import Frame
from .call_output import CallLog
from .keyed_calls import KeyedCall

_NOTHING = {"result": "None"}
# The encoder of the standard library would cost a tenth of such a call.
_DONE = b'{"v":%d,"type":"done","runtime":%%.9f,"job":%%d,"rss":%%d}' % VERSION


def unwrap_error(info: Any) -> Any:
    """Celery's callbacks expect the error as it is after its trip from a prefork child."""
    if isinstance(info.exception, ExceptionWithTraceback):
        info.exception = info.exception.exc
    return info


def capture_error(error: Exception) -> Any:
    try:
        raise error
    except Exception:
        return unwrap_error(ExceptionInfo())


class Ending:
    """It is also the event dispatcher of its request. Node.js publishes the events, if they are turned on."""

    enabled = True
    acknowledgement: str | None = None
    request: Any = None
    is_running = True  # Otherwise the parent reports it.
    is_sensitive = False  # It has got the private outcome of another call.
    log: CallLog | None = None
    keyed: KeyedCall | None = None
    error: Any = None  # billiard's ExceptionInfo
    result: str | None = None  # Celery's repr of it
    time_limit: float | None = None  # Only with gevent; Node.js keeps the timers of prefork.

    def __init__(self, policies: Policies, *, is_unread: bool) -> None:
        """With `is_unread`, Node.js cannot read the body, and so cannot show the arguments."""
        self._policies = policies
        self._is_unread = is_unread
        self._reason: str | None = None
        self._events: list[tuple[str, Frame]] = []

    @property
    def is_recorded(self) -> bool:
        return self.request is not None and self._policies.find(self.request.type).is_recorded

    @cached_property
    def display(self) -> CallDisplay:
        request = self.request
        headers = {name: value for name, value in request.request_dict.items() if name not in ("args", "kwargs")}
        payload = request.message.payload
        call = Call(headers, request.args, request.kwargs, None if isinstance(payload, dict) else payload[2])
        return CallDisplay(call, self._policies.find(request.type), self._policies)

    def refuse(self, reason: str, error: Exception) -> Any:
        """Notes an error that the worker has made, and gives it in the form that a request takes."""
        self._reason = reason
        self.error = capture_error(error)
        return self.error

    def send(self, kind: str, /, **fields: Any) -> None:
        # Node.js has sent this one when the call began.
        if kind != "task-started":
            plain = {name: _to_json(value) for name, value in fields.items() if name != "uuid"}
            self._events.append((kind, plain))

    def describe(self) -> Frame:
        error = None if self.error is None else get_pickled_exception(self.error.exception)
        outcome = self._find_outcome(error)
        try:
            shown = self._show(None if outcome in ("succeeded", "ignored", "replaced") else error)
        except Exception:
            logger.exception("the end of a task cannot be shown in the history")
            shown = {}
        described: Frame = {
            "kind": "settled",
            "outcome": outcome,
            "acknowledgement": self.acknowledgement or "ack",
            "reason": self._reason,
            "events": self._events,
            "shown": shown,
        }
        if self.log is not None:
            described["log"] = self.log.describe()
        if self.keyed is not None and self.request is not None:
            described["keyed"] = self.keyed.describe(self, outcome, error)
        return described

    def _find_outcome(self, error: BaseException | None) -> str:
        if self.acknowledgement == "requeue":
            return "rejected" if isinstance(error, Reject) else "returned"
        if error is None:
            return "succeeded"
        if self._reason == "worker_lost":
            # Celery 5.7 can retry such a call, or find that it has stored its result.
            kinds = [kind.removeprefix("task-") for kind, _ in self._events]
            return next((kind for kind in kinds if kind in ("retried", "succeeded")), "failed")
        if isinstance(error, TaskRevokedError) and self._reason is not None:
            return "revoked"
        if isinstance(error, Ignore):
            return "replaced" if error.args == ("Replaced by new task",) else "ignored"
        if isinstance(error, Reject) or self._reason == "malformed":
            return "rejected"
        return "retried" if isinstance(error, Retry) else "failed"

    def _show(self, error: BaseException | None) -> Frame:
        request = self.request
        if request is None:
            # The error of a decoder may quote the body, and nothing can mask that.
            message = "the message cannot be read" if self._reason == "malformed" else str(error)
            return {"exception_type": type(error).__name__, "exception_message": message}
        if error is None and self.result == "None" and not self._is_unread:
            return {"result": "None"}
        display = self.display
        if self.is_sensitive:
            display.hide_output()
        shown = display.describe_arguments() if self._is_unread else {}
        if error is None:
            return shown if self.result is None else {**shown, **display.describe_result(self.result)}
        cause = (error.exc or error) if isinstance(error, Retry) else error
        is_own = self._reason is not None
        return {**shown, **display.describe_failure(cause, None if is_own else self.error.traceback, is_own=is_own)}


def encode_end(end: Frame, *, job: int = 0, rss: int = 0) -> bytes:
    """A call that has succeeded and returned nothing needs only its runtime."""
    is_plain = end["outcome"] == "succeeded" and end["acknowledgement"] == "ack" and end["shown"] == _NOTHING
    if is_plain and "log" not in end and "keyed" not in end and len(end["events"]) == 1:
        kind, fields = end["events"][0]
        if kind == "task-succeeded" and fields.keys() == {"result", "runtime"}:
            body = _DONE % (fields["runtime"], job, rss)
            return len(body).to_bytes(4) + body
    return encode("end", end=end, job=job, rss=rss)


def _to_json(value: object) -> object:
    """Texts are cut, because an error of any size must fit into a frame."""
    return value if value is None or isinstance(value, (bool, int, float)) else cut_middle(str(value))
