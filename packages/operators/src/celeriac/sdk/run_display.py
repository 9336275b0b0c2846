"""Describes a run and its operators to a person."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime

from .display import MAX_ROWS, Card
from .errors import Json

FINAL_STATES = ("succeeded", "failed", "cancelled")

# Takes an operator's id and a text from the worker, and names the user's own files and cells in it.
Relocate = Callable[[str, str], str]


def summarize_run(view: Json) -> tuple[str, str]:
    """One line for the state of the run, and one for the operators that are under way."""
    operators = view["operators"]
    done = sum(each["state"] in (*FINAL_STATES, "skipped", "upstream_failed") for each in operators)
    busy = [f"{each['id']} {_describe_activity(each)}" for each in operators if each["state"] in ("running", "waiting")]
    return f"{view['dag_name']} {view['state']}: {done}/{len(operators)} operators", "; ".join(busy)


def draw_run(view: Json, url: str, relocate: Relocate) -> Card:
    operators = view["operators"]
    if len(operators) > MAX_ROWS:
        operators = sorted(operators, key=lambda each: each["state"] not in ("failed", "running", "waiting"))
    kind = "dry run" if view.get("is_dry_run") else "run"
    card = Card(f"{kind} {view['id']} of {view['dag_name']} v{view['dag_version']}: {view['state']}", url)
    rows = [
        [each["id"], each["state"], _describe_duration(each), _describe_detail(each, relocate)] for each in operators
    ]
    return card.add_table(["operator", "state", "time", "detail"], rows)


def list_warnings(view: Json, relocate: Relocate = lambda _, text: text) -> list[str]:
    warnings = [(each["id"], w["message"]) for each in view["operators"] for w in each.get("warnings", [])]
    warnings += [
        (each["id"], f"failed, which the DAG allows: {each['error']['message']}")
        for each in view["operators"]
        if each["state"] == "failed" and each["error"] and each.get("allow_failure")
    ]
    warnings += [
        (held["operator_id"], f"{held['model']} version {held['version']} got no alias ({held['reason']})")
        for held in view.get("held_versions", [])
        if not held.get("needs_consent")  # Its operator has the warning that says why.
    ]
    return [f"{name}: {relocate(name, message)}" for name, message in warnings]


def _describe_detail(operator: Json, relocate: Relocate) -> str:
    if operator["error"]:
        return relocate(operator["id"], operator["error"]["message"])
    if operator["state"] in ("running", "waiting"):
        return _describe_activity(operator)
    leading = ("auc", "accuracy", "rmse", "r2", "rows")
    metrics = sorted(operator["metrics"].items(), key=lambda metric: metric[0] not in leading)
    return operator["skipped"] or ", ".join(f"{name} {round(value, 4)}" for name, value in metrics[:4])


def _describe_activity(operator: Json) -> str:
    if operator["state"] == "waiting":
        return _describe_wait(operator)
    progress = operator["progress"] or {"total": 0, "message": ""}
    share = f"{progress['current'] / progress['total']:.0%} " if progress["total"] else ""
    return f"{share}{progress['message']}"


def _describe_wait(operator: Json) -> str:
    wait = operator["wait"]
    match wait["kind"]:
        case "items":
            counts = ", ".join(f"{count} {state}" for state, count in operator["items"]["counts"].items() if count)
            return f"has {operator['items']['total']} items: {counts}"
        case "time":
            return f"waits until {wait['until']}"
        case "run":
            return f"waits for run {operator.get('child_run_id')}"
    title = "waits for approval" if wait["kind"] == "approval" else "waits"
    return f"{title}: {wait['note']}" if wait["note"] else title


def _describe_duration(operator: Json) -> str:
    if not (operator["started_at"] and operator["finished_at"]):
        return ""
    duration = datetime.fromisoformat(operator["finished_at"]) - datetime.fromisoformat(operator["started_at"])
    return f"{duration.total_seconds():.1f} s"
