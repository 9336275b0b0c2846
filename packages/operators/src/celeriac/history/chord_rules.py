"""Ends a chord as Celeriac's TypeScript workers do, if it is `settled` or its body was revoked."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextvars import ContextVar
from typing import Any

from celery import Celery, states
from celery.app.task import Context
from celery.result import ResultSet

from .chords import list_calls

# The name is that of ``packages/celery/src/plan/chord-options.ts``.
SETTLED_OPTION = "celeriac_settled"

_is_settling: ContextVar[bool] = ContextVar("is_settling", default=False)


def hook_chord_rules(app: Celery) -> None:
    """Wraps the backend's class, because each thread has its own instance. Call it after `hook_failed_chords`."""
    backend_class = type(app.backend)
    return_part, fail_chord = backend_class.on_chord_part_return, backend_class.chord_error_from_stack

    def on_chord_part_return(self: Any, request: Any, *args: Any, **kwargs: Any) -> Any:
        is_settled = _is_settled(request.chord)
        if is_settled:
            _hook_joins(backend_class)
        token = _is_settling.set(is_settled)
        try:
            return return_part(self, request, *args, **kwargs)
        finally:
            _is_settling.reset(token)

    def chord_error_from_stack(self: Any, callback: Any, exc: BaseException | None = None) -> Any:
        calls = [options for _, options in list_calls(callback) if options.get("task_id")]
        if not calls or self.get_state(calls[0]["task_id"]) != states.REVOKED:
            return fail_chord(self, callback, exc)
        # The chord has not failed, so no errback is called. An outer chord must still hear of its end.
        for each in calls:
            member = {"chord": each.get("chord"), "group": each.get("group_id"), "group_index": each.get("group_index")}
            self.mark_as_revoked(each["task_id"], "revoked", request=Context(id=each["task_id"], **member))
        return None

    backend_class.on_chord_part_return = on_chord_part_return
    backend_class.chord_error_from_stack = chord_error_from_stack


def _is_settled(body: Mapping[str, Any] | None) -> bool:
    """A body that is no single task is a chain, whose first task has the option."""
    if not isinstance(body, Mapping):
        return False
    if body.get("subtask_type") == "chain":
        return _is_settled(next(iter(body["kwargs"]["tasks"]), None))
    return (body.get("options") or {}).get(SETTLED_OPTION) is True


def _describe_outcome(state: str, value: Any) -> dict[str, object]:
    if state == states.SUCCESS:
        return {"status": "fulfilled", "value": value}
    message = ", ".join(map(str, getattr(value, "args", (value,))))
    return {"status": "rejected", "reason": {"type": type(value).__name__, "message": message}}


def _collect_outcomes(members: Any, **_: object) -> list[object]:
    return [
        _collect_outcomes(each) if isinstance(each, ResultSet) else _describe_outcome(each.state, each.result)
        for each in members.results
    ]


def _unpack_outcome(backend: Any, part: bytes, decode: Callable[[bytes], Any]) -> object:
    _, _, state, value = decode(part)
    return _describe_outcome(state, value if state == states.SUCCESS else backend.exception_to_python(value))


def _hook_joins(backend_class: type) -> None:
    """Redis reads the parts that it has collected. Other backends, and nested headers, join the members' results."""
    _replace_while_settling(backend_class, "_unpack_chord_result", _unpack_outcome)
    _replace_while_settling(ResultSet, "join", _collect_outcomes)
    _replace_while_settling(ResultSet, "join_native", _collect_outcomes)


def _replace_while_settling(owner: type, name: str, replacement: Callable[..., object]) -> None:
    original = getattr(owner, name, None)
    if original is None or hasattr(original, "settles"):
        return

    def choose(*args: Any, **kwargs: Any) -> object:
        return (replacement if _is_settling.get() else original)(*args, **kwargs)

    choose.settles = True  # type: ignore[attr-defined]
    setattr(owner, name, choose)
