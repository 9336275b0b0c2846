"""A step's code with MLflow set up around it, from its import to its result."""

from __future__ import annotations

import contextlib
import os
from dataclasses import replace
from typing import Any, NamedTuple

from ...connections import Connection
from ...errors import OperatorError
from ...runtime.compat import zip
from ..models import DescribedModel
from ..program import Program
from ..returned import split_returned
from ..source import Source
from ..step_context import StepContext
from .logged_models import choose_logged, download_model
from .session import Session
from .uris import is_model_uri


class Tracking(NamedTuple):
    connection: Connection
    tags: dict[str, str]


class MlflowProgram(Program):
    """Without `tracking`, it is an ordinary Program. Credentials stay out of `source`, because models store that."""

    def __init__(self, source: Source, outputs: list[dict[str, Any]], tracking: Tracking | None) -> None:
        self._outputs = outputs
        self._session = Session(*tracking) if tracking else None
        with contextlib.ExitStack() as stack:
            if self._session:
                stack.enter_context(self._session.connect())
            super().__init__(source)
            self._connected = stack.pop_all()

    def close(self) -> None:
        self._connected.close()
        super().close()

    def _call(self, values: dict[str, Any], ctx: StepContext | None = None) -> Any:
        assert ctx is not None
        results = self._track(values, ctx)
        return results[0] if [port["type"] for port in self._outputs] == ["Object"] else results

    def _track(self, values: dict[str, Any], ctx: StepContext) -> tuple[Any, ...]:
        if (session := self._session) is None:
            return tuple(self._produce(values, ctx))
        with self._connected:
            try:
                results = self._produce(values, ctx)
            except BaseException:
                # The server may be the cause, and MLflow would retry for minutes.
                os.environ.update(MLFLOW_HTTP_REQUEST_MAX_RETRIES="0", MLFLOW_HTTP_REQUEST_TIMEOUT="5")
                with contextlib.suppress(Exception):
                    session.end_runs(ctx, "FAILED")
                raise
            try:
                session.end_runs(ctx, "FINISHED")
                is_readable = True
            except OperatorError as error:  # Links and metrics are not worth training again.
                ctx.recorder.warn("mlflow_unreadable", f"links and metrics are missing, because {error.message}")
                is_readable = False
            fetched = tuple(
                self._fetch_model(session, port, value) if port["type"] == "Model" else value
                for port, value in zip(self._outputs, results, strict=True)
            )
            if is_readable:
                session.copy_metrics(ctx)
        return fetched

    def _produce(self, values: dict[str, Any], ctx: StepContext) -> list[Any]:
        """The code's value for each output."""
        return split_returned(super()._call(values, ctx), [(port["name"], port["type"]) for port in self._outputs])

    def _suggest_choice(self, port: dict[str, Any]) -> str:
        return "return the model or its URI"

    def _fetch_model(self, session: Session, port: dict[str, Any], value: Any) -> Any:
        """None stands for the model that the code has logged."""
        if isinstance(value, DescribedModel):
            return replace(value, model=self._fetch_model(session, port, value.model))
        if value is None:
            is_only = sum(each["type"] == "Model" for each in self._outputs) == 1
            value = choose_logged(session, port["name"], self._suggest_choice(port), is_only_output=is_only)
        elif type(value).__module__.startswith("mlflow."):  # What log_model returns.
            value = getattr(value, "model_uri", value)
        return download_model(session, value, self._scope.create_path()) if is_model_uri(value) else value
