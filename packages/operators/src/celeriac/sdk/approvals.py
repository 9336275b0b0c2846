"""Operators that wait for a person's decision."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime

from .errors import ApiError, Json, legible
from .transport import Transport, route


@dataclass(frozen=True)
class Approval:
    """One pending question. `role` is the lowest role that may decide it."""

    run_id: str
    dag: str
    operator: str
    attempt: int
    message: str | None
    role: str
    since: datetime
    deadline: datetime | None
    _transport: Transport = field(repr=False, compare=False)

    def approve(self, comment: str | None = None) -> Json:
        """Returns the decision as the HTTP API describes it. Raises ApiError if a rerun has asked again since."""
        return send_decision(self._transport, self.run_id, self.operator, "approve", comment, self.attempt)

    def reject(self, comment: str | None = None) -> Json:
        """Like `approve`, but fails the operator."""
        return send_decision(self._transport, self.run_id, self.operator, "reject", comment, self.attempt)

    def __str__(self) -> str:
        question = f": {self.message}" if self.message else ""
        return legible(f"{self.operator} in run {self.run_id} waits for approval by the role {self.role}{question}")


def send_decision(
    transport: Transport, run_id: str, operator: str, verb: str, comment: str | None, attempt: int | None = None
) -> Json:
    body = {name: value for name, value in {"comment": comment, "attempt": attempt}.items() if value is not None}
    return transport.send("POST", route("runs", run_id, "operators", operator, verb), body)


def list_approvals(transport: Transport, run_id: str | None = None) -> list[Approval]:
    return [
        Approval(
            each["run_id"],
            each["dag_name"],
            each["operator_id"],
            each["attempt"],
            each["message"],
            each["role"],
            datetime.fromisoformat(each["since"]),
            each["deadline_at"] and datetime.fromisoformat(each["deadline_at"]),
            transport,
        )
        for each in transport.paginate("approvals", run_id=run_id)
    ]


class ApprovalFinder:
    """Finds the approvals that hold up one run: its own, and those of its child runs at any depth."""

    def __init__(self, transport: Transport, run_id: str) -> None:
        self._transport = transport
        self._run_id = run_id
        self._is_below = {run_id: True}

    def find(self, view: Json) -> list[Approval]:
        kinds = {each.get("kind") for each in view["operators"] if each["state"] == "waiting"}
        if "run" not in kinds:
            return list_approvals(self._transport, self._run_id) if "approval" in kinds else []
        # A run can have thousands of children, so start from the approvals and look upwards.
        created_at = datetime.fromisoformat(view["created_at"])
        recent = (each for each in list_approvals(self._transport) if each.since >= created_at)
        return [each for each in recent if self._descends(each.run_id)]

    def _descends(self, run_id: str) -> bool:
        if run_id not in self._is_below:
            try:
                parent = self._transport.get(route("runs", run_id)).get("parent")
            except ApiError as error:
                # The run may have been deleted since its approval was listed.
                if error.status != 404:
                    raise
                parent = None
            self._is_below[run_id] = parent is not None and self._descends(parent["run_id"])
        return self._is_below[run_id]
