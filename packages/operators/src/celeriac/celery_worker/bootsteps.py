"""Starts and stops the application's bootsteps. Celery's own steps stay unstarted, because Node.js does their work."""

import logging
from collections.abc import Iterator
from typing import Any

from celery import bootsteps
from celery.utils.imports import qualname, symbol_by_name
from celery.worker.heartbeat import Heart

from . import Refusal

logger = logging.getLogger("celery.worker")


def list_refused_steps(app: Any) -> Iterator[str]:
    """A step may require any of Celery's, which only says when it starts. It must not be one of them, or consume."""
    steps = [symbol_by_name(each) for each in app.steps["worker"] | app.steps["consumer"]]
    for step in steps:
        required = map(symbol_by_name, step.requires)
        steps.extend(each for each in required if each not in steps and not _is_part_of_celery(each))
    for step in sorted(steps, key=qualname):
        if issubclass(step, bootsteps.ConsumerStep):
            yield f"the bootstep {qualname(step)} has consumers of its own; run them in another process"
        elif base := next(filter(_is_part_of_celery, step.__mro__), None):
            yield f"the bootstep {qualname(step)} replaces Celery's {base.__name__}, which this worker does not run"


def _is_part_of_celery(step: type) -> bool:
    return step.__module__.startswith("celery.worker.")


class Bootsteps:
    def __init__(self, worker: Any) -> None:
        self._worker = worker
        self._started: list[tuple[Any, Any]] = []
        self._heart: Any = None

    def start(self, owner: Any) -> None:
        """Starts the steps of the worker, or those of its consumer."""
        for step in (each for each in owner.steps if not _is_part_of_celery(type(each))):
            try:
                step.start(owner)
                self._started.append((step, owner))
                if hasattr(step, "register_with_event_loop"):
                    step.register_with_event_loop(owner, self._worker.hub)
            except Exception as error:
                logger.exception("The bootstep %s has failed", step.alias)
                raise Refusal(
                    f"the bootstep {qualname(step)} cannot start; see the {type(error).__name__} above"
                    " (a step has no connection or task consumer in this worker, and must open its own)"
                ) from error

    def start_heart(self) -> None:
        """Node.js sends the events, so Celery's heart only sends the signal `heartbeat_sent`."""
        consumer, options = self._worker.consumer, self._worker.options
        if not options.get("without_heartbeat"):
            self._heart = Heart(consumer.timer, consumer.event_dispatcher, options.get("heartbeat_interval"))
            consumer.heart = self._heart
            self._heart.start()

    def stop(self, *, is_cold: bool) -> None:
        """Calls the methods in the order of Celery's blueprints."""
        worker = self._worker
        method = "terminate" if is_cold else "stop"
        self._send("close", self._started)
        if self._heart is not None:
            self._heart.stop()
        self._send(method, self._started[::-1])
        self._send("shutdown", [(step, owner) for step, owner in self._started[::-1] if owner is not worker])

    def _send(self, method: str, steps: list[tuple[Any, Any]]) -> None:
        for step, owner in steps:
            try:
                if hasattr(step, method):
                    getattr(step, method)(owner)
            except Exception:
                logger.exception("The method %s of the bootstep %s has failed", method, step.alias)
