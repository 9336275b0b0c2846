"""Makes the records of a worker. All of this runs in its main process, which alone has the messages."""

from __future__ import annotations

import uuid
import warnings
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from .display import CallDisplay
from .find_secrets import Call
from .policies import Policies, Sampler
from .records import Record, describe_message, is_first_try, never_raises, now_ms, start_record, to_name
from .sender import Sender

# A task that runs for this long is recorded as running.
LONG_RUN_MS = 1_000
KEEPS_MESSAGE = ("failed", "revoked", "rejected")


@dataclass(eq=False)
class Attempt:
    message: Any
    call: Call | None  # None if the body cannot be read
    headers: Mapping[str, Any]
    started_at: int | None = None
    is_shown_running: bool = False
    has_ended: bool = False


@dataclass(frozen=True)
class Outcome:
    state: str
    reason: str | None = None
    error: BaseException | None = None
    traceback: str | None = None
    result: str | None = None
    runtime_ms: float | None = None


class AttemptRecorder:
    def __init__(self, consumer: Any, policies: Policies, sender: Sender) -> None:
        self._consumer = consumer
        self._policies = policies
        self._sender = sender
        self._sampler = Sampler()
        self._running: set[Attempt] = set()
        self._last_end: tuple[object, int] = (None, 0)
        sender.serve_worker(consumer.hostname, self._record_long_runs)

    @never_raises
    def start(self, attempt: Attempt) -> None:
        attempt.started_at = now_ms()
        if not attempt.has_ended:
            self._running.add(attempt)

    @never_raises
    def end(self, attempt: Attempt, outcome: Outcome, *, precedes_ack: bool) -> None:
        """Celery reports some ends twice, such as a time limit and then the lost process. The first one is kept."""
        if attempt.has_ended:
            return
        attempt.has_ended = True
        self._running.discard(attempt)
        name = to_name(attempt.headers.get("task")) or ""
        policy = self._policies.find(name)
        # A schedule waits for this end, so it is reported even where nothing else is.
        is_awaited = bool(attempt.headers.get("celeriac_awaited"))
        if is_awaited and not policy.is_recorded and outcome.state != "waiting":
            self._sender.add(start_record(attempt.headers, outcome.state))
        if not policy.is_recorded or self._sender.is_paused:
            return
        runtime_ms = outcome.runtime_ms
        if runtime_ms is None and attempt.started_at is not None:
            runtime_ms = max(0, now_ms() - attempt.started_at)
        is_sampled = (
            outcome.state == "succeeded"
            and is_first_try(attempt.headers)
            and not is_awaited
            and not attempt.is_shown_running
            and not attempt.message.delivery_info.get("redelivered")
        )
        is_recorded = (not is_sampled or self._sampler.admit(name, policy.per_second)) and self._sender.add(
            {**self._describe(attempt, outcome), "runtime_ms": runtime_ms, "at": self._time_end(attempt)},
            may_drop=is_sampled,
        )
        if outcome.state != "waiting":
            queue = self._find_queue(attempt.message) or ""
            self._sender.count((name, queue, outcome.state), runtime_ms or 0, is_recorded=is_recorded)
        if precedes_ack and outcome.state in KEEPS_MESSAGE:
            self._sender.flush()

    @never_raises
    def refuse(self, message: Any, outcome: Outcome) -> None:
        """Records a message that never became a request."""
        headers = dict(message.headers or {})
        try:
            args, kwargs, embed = message.decode()
            call = Call(headers, args, kwargs, embed) if isinstance(kwargs, dict) and isinstance(args, list) else None
        except Exception:
            call = None
        headers["id"] = to_name(headers.get("id")) or message.properties.get("correlation_id") or str(uuid.uuid4())
        self.end(Attempt(message, call, headers), outcome, precedes_ack=True)

    @never_raises
    def _record_long_runs(self) -> None:
        started_before = now_ms() - LONG_RUN_MS
        for attempt in self._running.copy():
            if self._sender.is_paused or (attempt.started_at or 0) > started_before:
                continue
            self._running.discard(attempt)
            # Set first and checked second, the reverse of `end`: a running record then always gets its outcome.
            attempt.is_shown_running = True
            if not attempt.has_ended and self._policies.find(attempt.headers["task"]).is_recorded:
                self._sender.add({**self._describe(attempt, Outcome("running")), "at": attempt.started_at})

    def _time_end(self, attempt: Attempt) -> int:
        """Two executions of a call that end in one millisecond would look like one record that was sent twice."""
        (last_id, last_at), call_id = self._last_end, attempt.headers.get("id")
        self._last_end = (call_id, max(now_ms(), last_at + 1 if call_id == last_id else 0))
        return self._last_end[1]

    def _describe(self, attempt: Attempt, outcome: Outcome) -> Record:
        record = start_record(attempt.headers, outcome.state)
        record |= {
            "queue": self._find_queue(attempt.message),
            "worker": self._consumer.hostname,
            "started_at": attempt.started_at,
            "reason": outcome.reason,
        }
        # If the worker dies, the record of the start is the last one, and a retry needs its message.
        keeps_message = outcome.state in (*KEEPS_MESSAGE, "running")
        if attempt.call is None:
            # A body that cannot be read cannot be searched for secrets, and a decoder's error may quote it.
            return record | {"exception_type": type(outcome.error).__name__, "message_omitted": "malformed"}
        policy = self._policies.find(record["name"])
        display = CallDisplay(attempt.call, policy, self._policies, keeps_message=keeps_message)
        record |= display.describe_arguments()
        if outcome.result is not None:
            record |= display.describe_result(outcome.result)
        if outcome.error is not None:
            record |= display.describe_failure(outcome.error, outcome.traceback, is_own=outcome.reason is not None)
        if keeps_message:
            withheld = display.secrets.withheld
            record |= describe_message(attempt.message) if withheld is None else {"message_omitted": withheld}
        return record

    def _find_queue(self, message: Any) -> str | None:
        """A delivery does not name its queue. RabbitMQ gives the consumer's tag, and Redis only the route."""
        info = message.delivery_info
        exchange, key = info.get("exchange"), info.get("routing_key")
        consumer = self._consumer.task_consumer
        if consumer is not None and not hasattr(consumer, "_active_tags"):
            warnings.warn("the history infers queues from routes: this kombu has no _active_tags", stacklevel=1)
        for queue, tag in list(getattr(consumer, "_active_tags", {}).items()):
            if tag == info.get("consumer_tag"):
                return to_name(queue)
        if not exchange:
            return to_name(key)
        bound = [
            queue for queue in getattr(consumer, "queues", ()) if getattr(queue.exchange, "name", None) == exchange
        ]
        matching = [queue for queue in bound if queue.routing_key == key] or bound
        return to_name(matching[0].name) if len(matching) == 1 else None
