"""Refuses unknown keywords, and names the counterparts of Airflow's."""

from __future__ import annotations

from collections.abc import Iterable

from ..errors import DagError

_COUNTERPARTS = {
    "dag_id": "name",
    "task_id": "id= in the call of the operator",
    "default_args": 'operator_defaults={"retries": 2}',
    "schedule_interval": "schedule",
    "catchup": 'schedule={"cron": …, "catch_up": "all"}',
    "start_date": "nothing, and backfill earlier dates",
    "depends_on_past": '@dag(after="previous")',
    "dagrun_timeout": "timeout",
    "execution_timeout": "timeout",
    "doc_md": "a docstring",
    "params": "arguments of the @dag function",
    "is_paused_upon_creation": "start_paused",
    "on_failure_callback": "@dag(notify=…)",
    "priority_weight": "priority",
    "poke_interval": "every",
    "soft_fail": 'on_timeout="skip"',
}


def refuse_unknown(given: Iterable[str], known: type, message: str) -> None:
    """Names all unknown keywords at once. `message` has a place for them, and one for the keys of `known`."""
    if unknown := [name for name in given if name not in known.__annotations__]:
        advice = [f"for {name}, write {_COUNTERPARTS[name]}" for name in unknown if name in _COUNTERPARTS]
        raise DagError("; ".join([message.format(" or ".join(unknown), ", ".join(known.__annotations__)), *advice]))
