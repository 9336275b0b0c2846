"""The `ctx` of a user's function. It needs nothing of the attempt, so it also works in a step's own environment."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, NoReturn

from ..polling import Duration, create_not_yet
from ..signatures import read_signature
from ..values import Values

PARAMETER = "ctx"


class StepContext:
    """A function gets one by declaring a parameter named `ctx`.

    A dry run runs the function too. If `is_dry_run` is true, it should change nothing outside the run.
    """

    def __init__(self, *, is_dry_run: bool = False) -> None:
        self.is_dry_run = is_dry_run
        self._values = Values()

    @property
    def values(self) -> dict[str, Any]:
        """The values so far, as plain JSON."""
        return self._values.by_name

    def value(self, name: str, value: object) -> None:
        """Passes a small JSON value to other operators, which read it as `${{ operators.ID.NAME }}`."""
        self._values.set(name, value)

    def not_yet(self, note: str = "", after: Duration | None = None) -> NoReturn:
        """Ends this attempt without a failure. The step runs again later, or `after` that long."""
        raise create_not_yet(note, after)


def takes_context(function: Callable[..., Any], skipped: int = 0) -> bool:
    """Whether `ctx` follows the first `skipped` parameters, which are filled by position whatever their names are."""
    return PARAMETER in list(read_signature(function).parameters)[skipped:]
