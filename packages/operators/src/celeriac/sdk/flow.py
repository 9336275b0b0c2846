"""Steps that are no algorithm: waits, runs of other DAGs and Celery tasks."""

from __future__ import annotations

import datetime
import os
from collections.abc import Mapping, Sequence
from typing import Any, Literal, Unpack

from .dags import Dag
from .errors import DagError, Json
from .expressions import Expression, omit_none, to_json
from .graph import Condition, Duration, Node, Port, Settings, Step, building, check_settings


class StepOptions(Settings, total=False):
    id: str
    when: Condition


class Waits:
    """Each method adds a step that waits without holding a worker. Order it with `after`, or read its values.

    All take `id`, `when` and the settings of `Step.options`, such as `timeout="6h"` and `on_timeout="skip"`.
    """

    def duration(self, duration: Duration, /, **options: Unpack[StepOptions]) -> Step:
        """Waits for a time such as "10m", counted from when the steps before it have finished."""
        return _add_wait("wait", {"for": duration}, options)

    def until(
        self,
        time: str | datetime.date | Expression,
        /,
        *,
        plus: Duration | None = None,
        timezone: str | None = None,
        **options: Unpack[StepOptions],
    ) -> Step:
        """Waits until `plus` after a time. `timezone` applies to a time without an offset."""
        return _add_wait("wait_until", {"until": time, "for": plus, "timezone": timezone}, options)

    def file(
        self,
        path: str | os.PathLike[str] | Expression,
        /,
        *,
        every: Duration | None = None,
        connection: str | Expression | None = None,
        min_bytes: int | Expression | None = None,
        stable_for: Duration | None = None,
        **options: Unpack[StepOptions],
    ) -> Step:
        """Waits until a file exists on the workers. The step has the values `path`, `paths` and `count`."""
        checks = {"connection": connection, "min_bytes": min_bytes, "stable_for": stable_for}
        return _add_wait("wait_file", {"file": path, "every": every, **checks}, options)

    def sql(
        self,
        query: str,
        /,
        *,
        connection: str | Expression,
        every: Duration | None = None,
        parameters: Mapping[str, Any] | None = None,
        **options: Unpack[StepOptions],
    ) -> Step:
        """Waits until the first cell of a query is true. The columns of the first row are the step's values."""
        spec = {"sql": query, "connection": connection, "every": every, "parameters": parameters}
        return _add_wait("wait_sql", spec, options)

    def http(
        self,
        path: str | Expression = "",
        /,
        *,
        connection: str | Expression,
        expect: Mapping[str, Any] | None = None,
        fail_on: Mapping[str, Any] | None = None,
        every: Duration | None = None,
        query: Mapping[str, Any] | None = None,
        headers: Mapping[str, Any] | None = None,
        **options: Unpack[StepOptions],
    ) -> Step:
        """Waits until a GET succeeds and its JSON has the values of `expect`. Its keys are the step's values."""
        spec = {"http": path, "connection": connection, "expect": expect, "fail_on": fail_on, "every": every}
        return _add_wait("wait_http", {**spec, "query": query, "headers": headers}, options)

    def approval(
        self,
        message: str | Expression | None = None,
        *,
        role: Literal["editor", "admin"] | None = None,
        notify: str | Sequence[str] | None = None,
        **options: Unpack[StepOptions],
    ) -> Step:
        """Waits until somebody with at least `role` decides. The step has the values `by` and `comment`."""
        spec = omit_none({"message": message, "role": role, "notify": notify})
        return _add_wait("approval", {"approval": spec}, options)


wait = Waits()


def run_dag(
    name: str | Dag,
    parameters: Mapping[str, Any] | None = None,
    *,
    output: str | None = None,
    **options: Unpack[StepOptions],
) -> Step:
    """Adds a step that runs a registered DAG. It has the values and the first table of that DAG's operator `output`."""
    name = name.name if isinstance(name, Dag) else name
    if not isinstance(name, str):
        raise DagError("run_dag takes a @dag function, without calling it, or the name of a published DAG")
    spec = omit_none({"dag": name, "parameters": parameters, "output": output})
    return _add_step(_derive_id(name), {"run": spec}, options, [Port("table", ("Table",))])


def send_task(
    name: str,
    args: Sequence[object] | None = None,
    kwargs: Mapping[str, Any] | None = None,
    *,
    queue: str | None = None,
    broker: Literal["tasks"] | None = None,
    **options: Unpack[StepOptions],
) -> Step:
    """Adds a step that calls a Celery task. Its values are `result` and, if that is a dict, each of its keys."""
    details = omit_none({"task": name, "args": args, "kwargs": kwargs, "queue": queue, "broker": broker})
    return _add_step(_derive_id(str(name)), details, options)


def _add_wait(name: str, spec: Json, options: StepOptions) -> Step:
    return _add_step(name, {"wait": omit_none(spec)}, options)


def _add_step(name: str, details: Json, options: StepOptions, outputs: Sequence[Port] = ()) -> Step:
    if (graph := building.get()) is None:
        raise DagError("wait, run_dag and send_task add a step to a DAG; call them inside a @dag function")
    settings = check_settings({key: value for key, value in options.items() if key not in ("id", "when")})
    node = Node(to_json(details, f"an argument of {name}") | settings, [], outputs)
    return graph.add(name, node, {}, options.get("id"), options.get("when"))


def _derive_id(name: str) -> str:
    return "".join(each if each.isascii() and each.isalnum() else "_" for each in name)
