"""Collects the spans of an operator, which travel to the worker with its result.

The worker exports them. An exporter here would need a thread, which a fork loses, and a flush before every result,
which would make the work wait for the collector.
"""

from __future__ import annotations

import contextlib
import json
import math
import secrets
from collections.abc import Iterator, Mapping
from typing import Any

from opentelemetry import context, trace
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import ReadableSpan, SpanProcessor, TracerProvider
from opentelemetry.sdk.trace.id_generator import IdGenerator
from opentelemetry.sdk.trace.sampling import ALWAYS_OFF, ParentBased
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from ..errors import NotYet

# Half of a frame. The rest is room for the result.
MAX_BYTES = 512 * 1024
# The operator's own span ends last, and must fit too.
RESERVED_BYTES = 16 * 1024


class SpanRecorder(SpanProcessor):
    """Registers itself with the global provider, so that it also gets the spans of users' code."""

    def __init__(self) -> None:
        self._spans: list[dict[str, Any]] = []
        self._bytes = self._dropped = 0
        provider = TracerProvider(
            sampler=ParentBased(ALWAYS_OFF),
            resource=Resource.get_empty(),
            id_generator=_SystemRandomIds(),
            shutdown_on_exit=False,
        )
        provider.add_span_processor(self)
        trace.set_tracer_provider(provider)
        self._tracer = provider.get_tracer("celeriac")

    @contextlib.contextmanager
    def record(self, name: str, headers: dict[str, str]) -> Iterator[None]:
        self.take()
        parent = TraceContextTextMapPropagator().extract(headers, context.Context())
        span = self._tracer.start_span(name, parent)
        token = context.attach(trace.set_span_in_context(span, parent))
        try:
            yield
        except NotYet:
            raise
        except BaseException as error:
            # Only the class is recorded, because a message may quote parameters or rows.
            span.set_attribute("error.type", type(error).__name__)
            span.set_status(trace.StatusCode.ERROR)
            raise
        finally:
            context.detach(token)
            if self._dropped:
                span.set_attribute("celeriac.dropped_spans", self._dropped)
            self._bytes -= RESERVED_BYTES
            span.end()

    def on_end(self, span: ReadableSpan) -> None:
        relayed = _to_relayed(span)
        size = len(json.dumps(relayed))
        if self._bytes + size > MAX_BYTES:
            self._dropped += 1
        else:
            self._bytes += size
            self._spans.append(relayed)

    def take(self) -> list[dict[str, Any]]:
        spans, self._spans, self._bytes, self._dropped = self._spans, [], 0, 0
        return spans


class _SystemRandomIds(IdGenerator):
    """The default draws from `random`: a step that seeds it would repeat ids, and get other numbers when traced."""

    def generate_span_id(self) -> int:
        return secrets.randbits(64) or 1

    def generate_trace_id(self) -> int:
        return secrets.randbits(128) or 1


def _to_relayed(span: ReadableSpan) -> dict[str, Any]:
    """The form of `relayedSpanSchema` in packages/runtime."""
    assert span.context is not None
    return {
        "name": _plain(str(span.name)),
        "scope": span.instrumentation_scope.name if span.instrumentation_scope else "",
        **_ids(span.context),
        "parent_id": trace.format_span_id(span.parent.span_id) if span.parent else None,
        "kind": span.kind.value,
        "status": {"code": span.status.status_code.value, "message": _plain(span.status.description or "")},
        "start": _time(span.start_time),
        "end": _time(span.end_time),
        "attributes": _plain(span.attributes or {}),
        "events": [
            {"name": _plain(event.name), "time": _time(event.timestamp), "attributes": _plain(event.attributes or {})}
            for event in span.events
        ],
        "links": [_ids(link.context) for link in span.links],
    }


def _ids(of: trace.SpanContext) -> dict[str, str]:
    return {"trace_id": trace.format_trace_id(of.trace_id), "span_id": trace.format_span_id(of.span_id)}


def _time(nanoseconds: int | None) -> tuple[int, int]:
    return divmod(int(nanoseconds or 0), 1_000_000_000)


def _plain(value: object) -> Any:
    """Turns what JSON cannot hold into text. A loss of NaN in an attribute must not fail the operator's result."""
    if isinstance(value, Mapping):
        return {_plain(str(name)): _plain(each) for name, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(each) for each in value]
    if isinstance(value, int) or (isinstance(value, float) and math.isfinite(value)):
        return value
    return str(value).encode(errors="replace").decode()
