"""A stock Celery worker as a Celeriac worker: `celery -A celeriac.celery_app worker -Q celeriac.local`.

The broker comes from CELERIAC_AMQP_URL. The task acknowledges late and survives a lost worker, as our own worker does.
Celery is imported here only: the rest of the package does not need it.
"""

from __future__ import annotations

import contextlib
import os
from typing import Any

from celery import Celery
from celery.exceptions import Ignore
from kombu import Exchange, Queue

from .context import Reporter
from .errors import NotYet, describe
from .logs.capture import capture_output
from .operator_task import execute
from .runner import user_code
from .runner.own_process import run_in_own_process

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

    def report(current: float, total: float, message: str) -> None:
        self.update_state(state="PROGRESS", meta={"current": current, "total": total, "message": message})

    task = {"attempt_id": self.request.id, **task}
    try:
        with capture_output(task):
            return _execute_isolated(task, report if self.request.id else None)
    except NotYet as waiting:
        # For a raised error, Celery would log a traceback, send task-failed and drop the details.
        self.update_state(state="FAILURE", meta=describe(waiting))
        raise Ignore from None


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
    error = app.backend.exception_to_python(described)
    error.add_note(described["traceback"])
    raise error
