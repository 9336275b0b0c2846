"""A stock Celery worker as a Celeriac worker: `celery -A celeriac.celery_app worker -Q celeriac.local`.

The broker comes from CELERIAC_AMQP_URL. The task acknowledges late and survives a lost worker, as our own worker does.
Celery is imported here only: the rest of the package does not need it.
"""

from __future__ import annotations

import contextlib
import os
import traceback
from collections.abc import Collection
from typing import Any

from celery import Celery
from celery.exceptions import Ignore
from kombu import Exchange, Queue

from .connections.known_secrets import create_process_masker
from .connections.named_connections import list_connection_names
from .context import Reporter
from .errors import InvalidParams, NotYet, describe
from .logs.capture import capture_output
from .masking.attempts import mask_failure, mask_result
from .runner.operator_task import execute
from .runner.own_process import run_in_own_process
from .runtime import user_code

TASK_NAME = "celeriac.run_operator"

# The schedulers declare the executor queues, with arguments of their own (quorum, dead-letter exchange, a delivery
# limit). A worker that declared them with Celery's defaults would be refused (406), so it takes them as they are.
OWN_EXECUTORS = [name.strip() for name in os.environ.get("CELERIAC_EXECUTORS", "").split(",")]
EXECUTORS = ("local", "dc", *filter(None, OWN_EXECUTORS))
PREFIX = os.environ.get("CELERIAC_QUEUE_PREFIX", "")
QUEUES = [
    Queue(
        f"{PREFIX}celeriac.{executor}",
        Exchange("", no_declare=True),
        f"{PREFIX}celeriac.{executor}",
        # By this Celery knows that the queue takes no global prefetch count; it is not declared.
        queue_arguments={"x-queue-type": "quorum"},
        no_declare=True,
    )
    for executor in EXECUTORS
]

app = Celery("celeriac", broker=os.environ.get("CELERIAC_AMQP_URL", "amqp://"), backend="rpc://")
app.conf.update(
    task_queues=QUEUES,
    task_default_queue=QUEUES[0].name,
    # Schedulers send revocations and questions, and listen to heartbeats, under the prefix too.
    control_exchange=f"{PREFIX}celery",
    event_exchange=f"{PREFIX}celeryev",
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    task_track_started=True,
    worker_prefetch_multiplier=1,
    broker_connection_retry_on_startup=True,
    # Executor queues are quorum queues, which know no global prefetch count.
    worker_detect_quorum_queues=True,
)


@app.task(bind=True, name=TASK_NAME, typing=False)
def run_operator(self: Any, **task: Any) -> dict[str, Any]:
    """Runs one operator task; progress becomes the state PROGRESS."""

    if "lock" in task:
        raise InvalidParams("a stock Celery worker cannot hold a lock; run this operator on `celeriac worker`")
    masker = create_process_masker(_list_connections(task)).including(task.get("sensitive_inputs") or ())

    def report(current: float, total: float, message: str) -> None:
        meta = {"current": current, "total": total, "message": message and masker.mask_text(message)}
        self.update_state(state="PROGRESS", meta=meta)

    task = {"attempt_id": self.request.id, **task}
    try:
        with capture_output(task, masker):
            return mask_result(_execute_isolated(task, report if self.request.id else None), masker)
    except NotYet as waiting:
        # For a raised error, Celery would log a traceback, send task-failed and drop the details.
        self.update_state(state="FAILURE", meta=mask_failure(describe(waiting), masker))
        raise Ignore from None
    except Exception as error:
        described = describe(error)
        # Celery logs and stores the whole traceback, with its causes and notes.
        described["traceback"] = "".join(traceback.format_exception(error))
        masked = mask_failure(described, masker)
        if masked == described:
            raise
        raise _rebuild_error(masked) from None


def _list_connections(task: dict[str, Any]) -> Collection[str]:
    try:
        return list_connection_names(task["params"])
    except (KeyError, AttributeError, TypeError):  # Running the operator reports malformed parameters.
        return ()


def _execute_isolated(task: dict[str, Any], report: Reporter | None) -> dict[str, Any]:
    """A task cannot retire Celery's process, so one that reaches a user's code starts over in another."""
    with contextlib.suppress(user_code.NeedsOwnProcess), user_code.refuse():
        return execute(task, report)
    answer = run_in_own_process(task, report)
    if answer["status"] == "SUCCESS":
        return answer["result"]
    described = answer["error"]
    if described["code"] == NotYet.code:
        raise NotYet(described["exc_message"][0], described.get("details"))
    raise _rebuild_error(described)


def _rebuild_error(described: dict[str, Any]) -> BaseException:
    error: BaseException = app.backend.exception_to_python(described)
    error.add_note(described["traceback"])
    return error
