"""The exceptions of the SDK, and the wording of the server's problems."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

Json = dict[str, Any]

# The wheel for Celery has the SDK without these.
_FULL_WHEEL_MODULES = (
    "cloudpickle",
    "duckdb",
    "joblib",
    "numpy",
    "packaging",
    "pandas",
    "pyarrow",
    "sklearn",
    "skops",
    "yaml",
)


class CeleriacError(Exception):
    """The base of all errors of the SDK."""


class DagError(CeleriacError):
    """A `@dag` or `@operator` cannot be compiled. `place` is the file and line that the message is about."""

    def __init__(self, message: str, place: str | None = None) -> None:
        super().__init__(legible(message if place is None else f"{place}: {message}"))
        self.reason = message
        self.place = place


class ApiError(CeleriacError):
    """A request failed. `status` is 0 if no answer arrived. `code` is one of the server's error codes, or `NETWORK`."""

    def __init__(self, status: int, body: Mapping[str, Any]) -> None:
        super().__init__(status, body)
        self.status = status
        self.code: str = body.get("code", "UNEXPECTED_RESPONSE")
        self.detail: str = body.get("detail", f"the server answered {status} without an error message")
        self.problems: list[Json] = body.get("problems", [])
        self.details: Json = body.get("details", {})
        self.request_id: str | None = str(body.get("instance", "")).rpartition(":")[2] or None

    @property
    def is_transient(self) -> bool:
        """Whether the same request may succeed shortly, as after a restart of the scheduler."""
        return self.status in (0, 429, 502, 503, 504) and self.code != "TLS"

    def locate(self, find_place: Callable[[Json], str | None]) -> None:
        """Gives each problem the `place` in the user's own file."""
        self.problems = [{**problem, "place": find_place(problem)} for problem in self.problems]

    def __str__(self) -> str:
        fields = self.details.get("fields", [])
        lines = [*map(describe_problem, self.problems), *map(_describe_field, fields)]
        if not lines and isinstance(reason := self.details.get("reason"), str) and reason not in self.detail:
            lines.append(reason)
        if self.status == 401:
            lines.append(
                "log in with `celeriac login` or set CELERIAC_API_TOKEN; for a standalone, start Python in its folder "
                "or set CELERIAC_DATA_DIR"
            )
        return legible("\n  ".join([f"{self.detail} ({self.code})", *lines]))


def describe_problem(problem: Mapping[str, Any]) -> str:
    message, suggestion = problem["message"], problem.get("suggestion")
    place = problem.get("place") or (f"line {problem['line']}" if problem.get("line") else problem.get("path"))
    advice = f" (suggestion: {suggestion})" if suggestion and suggestion not in message else ""
    return f"{place}: {message}{advice}" if place else f"{message}{advice}"


def _describe_field(field: Mapping[str, Any]) -> str:
    advice = f"; {field['suggestion']}" if field.get("suggestion") else ""
    return f"{field.get('path')}: expected {field.get('expected')}, got {field.get('got')}{advice}"


def legible(text: str) -> str:
    """Escapes control characters, so that names and messages from other users cannot drive a terminal."""
    return re.sub(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", lambda found: f"\\x{ord(found[0]):02x}", text)


@contextmanager
def needs_full_wheel(subject: str, alternative: str = "") -> Iterator[None]:
    """Decorates a function that imports libraries which the wheel for Celery does not install."""
    try:
        yield
    except ModuleNotFoundError as error:
        if error.name not in _FULL_WHEEL_MODULES:
            raise
        advice = "install the full wheel, celeriac" + (alternative and f", or use {alternative}")
        message = f"{subject} needs {error.name}, which the wheel celeriac-celery does not install; {advice}"
        raise ModuleNotFoundError(message, name=error.name) from None


def require_pickle_consent(subject: str, allow_pickle: bool) -> None:
    if not allow_pickle:
        raise CeleriacError(
            f"{subject} is a pickle, which can run any code; if you trust its author, call load(allow_pickle=True)"
        )
