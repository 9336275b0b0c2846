"""Records calls when they are sent, so that waiting tasks are visible."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .policies import Policies, Sampler
from .records import is_first_try, never_raises, start_record, to_name
from .sender import Sender


@never_raises
def add_nesting_header(*, headers: dict[str, Any], properties: Mapping[str, Any], **_: Any) -> None:
    """Older versions of Celery drop this header, so a replacement would look like the attempt that it replaces."""
    if "task" in headers and properties.get("replaced_task_nesting"):
        headers.setdefault("replaced_task_nesting", properties["replaced_task_nesting"])


class CallRecorder:
    def __init__(self, policies: Policies, sender: Sender) -> None:
        self._policies = policies
        self._sender = sender
        self._sampler = Sampler()

    @never_raises
    def record(self, *, headers: Mapping[str, Any], exchange: object, routing_key: object, **_: Any) -> None:
        """Leaves out the arguments: the task may be sensitive in a worker whose declaration is not known here."""
        name = headers.get("task")  # Celery's protocol 1 has no headers.
        if name is None or self._sender.is_paused:
            return
        policy = self._policies.find(name)
        if not policy.is_recorded or (is_first_try(headers) and not self._sampler.admit(name, policy.per_second)):
            return
        record = start_record(headers, "waiting")
        self._sender.add({**record, "sent_at": record["at"], "queue": None if exchange else to_name(routing_key)})
