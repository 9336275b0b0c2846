"""Records a Celery application's calls in Celeriac's task history. It imports no library but Celery."""

from __future__ import annotations

from collections.abc import Collection
from typing import Literal

from celery import Celery, signals

from ..call_times import install as send_call_times
from .calls import CallRecorder, add_nesting_header
from .policies import Policies
from .sender import Sender
from .sensitive_calls import SensitiveCalls
from .worker_hooks import create_worker_step

__all__ = ["install"]


def install(
    app: Celery,
    *,
    prefix: str = "",
    sample: int | Literal["all"] = 100,
    redact: Collection[str] = (),
    record_calls: bool = True,
) -> None:
    """Sends exact records of the application's tasks to its broker. Call it before the worker starts.

    A task can set `sensitive=True`, `history=False` or `history={"sample": …, "redact": […]}` in its decorator.

    Args:
        prefix: The scheduler's `CELERIAC_QUEUE_PREFIX`.
        sample: First-try successes that are recorded per second, worker and task name. Other outcomes always are.
        redact: Names of parameters and keys, at any depth and in any case, whose values are never recorded.
        record_calls: Also records calls when they are sent. Celery does not say which application sent a call, so turn
            this off if the process has another application on another broker.
    """
    if hasattr(app, "celeriac_history"):
        raise RuntimeError("celeriac.history.install was already called for this application")
    policies = app.celeriac_policies = Policies(app, sample, redact)
    sender = app.celeriac_history = Sender(app, f"{prefix}celeriac.history")
    app.steps["consumer"].add(create_worker_step(policies, sender))
    signals.before_task_publish.connect(add_nesting_header)
    send_call_times()
    SensitiveCalls(app, policies).connect()
    if record_calls:
        signals.after_task_publish.connect(CallRecorder(policies, sender).record, weak=False)
    # Prefork children end with os._exit, which skips the sender's atexit handler.
    for signal in (signals.worker_shutdown, signals.worker_process_shutdown):
        signal.connect(sender.flush_at_exit, weak=False)
