"""Traces of operators. Nothing of OpenTelemetry is imported unless the worker exports traces."""

from __future__ import annotations

import contextlib
import importlib.util
import os
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .span_recorder import SpanRecorder

_recorder: SpanRecorder | None = None


def prepare() -> None:
    """Loads the SDK in the warm parent, so that no child pays for it. Without the extra, spans end at the worker."""
    global _recorder
    if os.environ.pop("CELERIAC_RELAY_SPANS", None) and _has_sdk():
        from .span_recorder import SpanRecorder

        _recorder = SpanRecorder()


def operator_span(task: dict[str, Any]) -> contextlib.AbstractContextManager[None]:
    if _recorder is None or "trace_context" not in task:
        return contextlib.nullcontext()
    return _recorder.record(task["algo_name"], task["trace_context"])


def take_spans() -> dict[str, Any]:
    """The field of the result frame that holds the spans of the task, if there are any."""
    spans = _recorder.take() if _recorder else None
    return {"spans": spans} if spans else {}


def _has_sdk() -> bool:
    try:
        return importlib.util.find_spec("opentelemetry.sdk.trace") is not None
    except ModuleNotFoundError:
        return False
