"""The `ctx` of a user's function. It needs nothing of the attempt, so it also works in a step's own environment."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Mapping
from datetime import datetime
from pathlib import Path
from typing import Any, NoReturn, SupportsFloat, SupportsInt

from ..connections import PREFIX, Connection, Definition, define_connection, is_connection_name, read_from_environment
from ..errors import InvalidParams, Skipped, did_you_mean
from ..runtime.signatures import read_signature
from ..tracking.checkpoint import Checkpoint
from ..tracking.journal import Channel
from ..tracking.recorder import Recorder
from ..values import Values, describe_lost_digits
from .polling import Duration, create_not_yet

PARAMETER = "ctx"
SKIP_REASON_LIMIT = 1_000


class StepContext:
    """A function gets one by declaring a parameter named `ctx`.

    A dry run runs the function too. If `is_dry_run` is true, it should change nothing outside the run.
    A unit test can pass `connections`, as a worker's variables define them. None stands for the variable itself.
    Afterwards it can check `values`, `metrics`, `curves`, `files` and `links`. It can also pass `interval`
    and `attempt`. Only a worker passes `channel` and `item_lists`.
    """

    def __init__(
        self,
        *,
        is_dry_run: bool = False,
        connections: Mapping[str, Definition | None] | None = None,
        interval: tuple[datetime, datetime] | None = None,
        attempt: int = 1,
        channel: Channel | None = None,
        item_lists: Collection[str] = (),
    ) -> None:
        self.is_dry_run = is_dry_run
        self._connections = {name.lower(): each for name, each in (connections or {}).items()}
        self.attempt = attempt  # It counts from 1, through retries, polls and reruns.
        self._interval, self.has_read_times = interval, False
        self._values = Values(item_lists)
        self.recorder = Recorder(channel)
        self._checkpoint = Checkpoint(self.recorder)

    @property
    def interval(self) -> tuple[datetime, datetime]:
        """The time that the run stands for, in UTC: from the previous due time up to, but without, its own."""
        self.has_read_times = True
        if self._interval is not None:
            return self._interval
        if self.recorder.is_in_run:
            raise InvalidParams("this manual run has no interval; publish the DAG again, or give the run a due time")
        raise InvalidParams("a direct call has no interval; pass ctx=StepContext(interval=(start, end))")

    @property
    def due_at(self) -> datetime:
        """When the run was due, which is the end of its interval."""
        return self.interval[1]

    @property
    def values(self) -> dict[str, Any]:
        """The values so far, as plain JSON."""
        return self._values.by_name

    def value(self, name: str, value: object) -> None:
        """Passes a small JSON value to other operators, which read it as `${{ operators.ID.NAME }}`."""
        self._values.set(name, value)
        if loss := describe_lost_digits(value):
            self.recorder.warn("value_rounded", f'the value "{name}" {loss}')

    def metric(self, name: str, value: SupportsFloat, step: SupportsInt | None = None) -> None:
        """Records a number. The last one becomes a metric of the operator. With `step`, it is a point of a curve."""
        self.recorder.add_metric(name, value, step)

    def figure(self, name: str, figure: object) -> None:
        """Keeps a figure of matplotlib or plotly, or an image of PIL, as a file of the run."""
        self.recorder.add_figure(name, figure)

    def file(self, path: str | os.PathLike[str], name: str | None = None) -> None:
        """Keeps a file, or the files of a folder, as they are now. A later file of the same name replaces it."""
        self.recorder.add_files(path, name)

    def link(self, label: str, url: str) -> None:
        """Shows an http or https link with the operator, such as one to its run in another tool."""
        self.recorder.add_link(label, url)

    @property
    def checkpoint(self) -> Checkpoint:
        """Saves and restores the state from which the next attempt resumes."""
        return self._checkpoint

    @property
    def metrics(self) -> dict[str, float]:
        """The last value of each metric."""
        return self.recorder.read().metrics

    @property
    def curves(self) -> dict[str, dict[int, float]]:
        """The values of each metric by step."""
        return self.recorder.read().list_points()

    @property
    def files(self) -> dict[str, Path]:
        """The copy of each file and figure. In a run, it is deleted once it is in the artifact store."""
        return {name: self.recorder.folder / file["id"] for name, file in self.recorder.read().files.items()}

    @property
    def links(self) -> dict[str, str]:
        return self.recorder.read().links

    def connection(self, name: str) -> Connection:
        """One of the connections that the operator names. Raises InvalidParams for any other."""
        if not is_connection_name(name):
            # The value is not quoted, because it may be a URL with a password.
            raise InvalidParams("ctx.connection takes the name of a connection, such as shop")
        if (name := name.lower()) not in self._connections:
            advice = f'; add it to its connections, as in @operator(connections=["{name}"]) or connections: [{name}]'
            hint = did_you_mean(name, self._connections) or advice
            raise InvalidParams(f'this operator does not name the connection "{name}"{hint}')
        given = self._connections[name]
        connection = read_from_environment(name) if given is None else define_connection(name, given)
        if connection is None:
            raise InvalidParams(f'there is no connection "{name}"; set {PREFIX}{name.upper()}')
        return connection

    def skip(self, reason: str = "") -> NoReturn:
        """Ends the operator as `skipped`, without outputs or values."""
        raise Skipped(str(reason)[:SKIP_REASON_LIMIT])

    def not_yet(self, note: str = "", after: Duration | None = None) -> NoReturn:
        """Ends this attempt without a failure. The step runs again later, or `after` that long."""
        raise create_not_yet(note, after)


def takes_context(function: Callable[..., Any], skipped: int = 0) -> bool:
    """Whether `ctx` follows the first `skipped` parameters, which are filled by position whatever their names are."""
    return PARAMETER in list(read_signature(function).parameters)[skipped:]
