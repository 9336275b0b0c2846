"""A run of a DAG."""

from __future__ import annotations

import time
from collections.abc import Callable
from datetime import datetime
from typing import Self

from ..errors import did_you_mean
from .display import MAX_ROWS, Card, Displayed, Progress, notify
from .errors import ApiError, CeleriacError, Json, RunFailed, legible
from .models import Model
from .outputs import Output
from .transport import Transport, route

FINAL_STATES = ("succeeded", "failed", "cancelled")
MAX_OUTAGE_S = 600

# Takes an operator's id and a text from the worker, and names the user's own files and cells in it.
Relocate = Callable[[str, str], str]


class Run(Displayed):
    """Until the run has finished, `state`, `metrics` and the display ask the server each time."""

    def __init__(self, transport: Transport, run_id: str, relocate: Relocate = lambda _, text: text) -> None:
        self.id = run_id
        self.url = f"{transport.target.server}/{route('runs', run_id)}"
        self._transport = transport
        self._relocate = relocate
        self._view: Json = {}

    @property
    def state(self) -> str:
        return str(self._read()["state"])

    @property
    def operators(self) -> dict[str, Json]:
        """Each operator as the HTTP API describes it, by id."""
        return {operator["id"]: operator for operator in self._read()["operators"]}

    @property
    def metrics(self) -> dict[str, dict[str, float]]:
        """The metrics of each operator, as in `run.metrics["evaluate"]["auc"]`."""
        return {name: operator["metrics"] for name, operator in self.operators.items()}

    @property
    def model(self) -> Model:
        """The model version that the run registered, or the last one of several."""
        model = (self._transport.get(route("tasks", self.id))["result"] or {}).get("model")
        if model is None:
            raise CeleriacError(f"run {self.id} has registered no model; its state is {self.state}")
        return Model(self._transport, model["name"], version=model["version"])

    def refresh(self) -> Self:
        self._view = self._transport.get(route("runs", self.id))
        return self

    def wait(self, timeout: float | None = None, *, progress: bool = True, check: bool = True) -> Self:
        """Waits until the run has finished. Raises RunFailed unless it succeeded or `check` is false.

        Neither Ctrl-C nor the TimeoutError after `timeout` seconds stops the run.
        """
        display = Progress() if progress else None
        resume = f"run {self.id} continues; get it with client.get_run({self.id!r})"
        try:
            has_finished = self._follow(display, float("inf") if timeout is None else time.monotonic() + timeout)
        except (KeyboardInterrupt, ApiError) as interruption:
            interruption.add_note(resume)
            raise
        finally:
            if display is not None:
                display.close()
        if not has_finished:
            raise TimeoutError(f"after {timeout} s, {resume}")
        if progress:
            for warning in self._list_warnings():
                notify(warning)
        if check and self.state != "succeeded":
            raise self._describe_failure()
        return self

    def _follow(self, display: Progress | None, deadline: float) -> bool:
        delay_s, reached_at = 0.05, time.monotonic()
        while True:
            asked_at = time.monotonic()
            try:
                self._view = self._transport.send("GET", route("runs", self.id), patience_s=0)
                reached_at = time.monotonic()
            except ApiError as error:
                if not error.is_transient or time.monotonic() - reached_at > MAX_OUTAGE_S:
                    raise
                if display is not None:
                    state = f"run {self.id}: the server is unreachable; still waiting"
                    display.show(Card(state), state, "")
            else:
                if display is not None:
                    display.show(self._draw(), *self._summarize())
                if self._view["state"] in FINAL_STATES:
                    return True
            now = time.monotonic()
            if now >= deadline:
                return False
            # Large runs have large answers, so spend at most a fifth of the time on asking.
            time.sleep(min(max(delay_s, 4 * (now - asked_at)), 5, deadline - now))
            delay_s = min(delay_s * 1.3, 1)

    def output(self, operator: str, port: int = 0) -> Output:
        """An output of an operator. Ports are numbered from 0, so the test rows of `split` are port 1."""
        found = self._find(operator)
        if str(port) not in found["outputs"]:
            ports = ", ".join(f"{index} ({output['type']})" for index, output in found["outputs"].items())
            reason = f"it has {ports}" if ports else f"its state is {found['state']}"
            advice = "" if self._view["state"] in FINAL_STATES else "; call wait() first"
            raise CeleriacError(f"{operator} has no output {port}: {reason}{advice}")
        return Output(self._transport, route("runs", self.id, "operators", operator, "outputs", port))

    def report(self, operator: str = "evaluate") -> Output:
        """The report of an operator, whichever port it is on."""
        outputs = self._find(operator)["outputs"]
        ports = [int(index) for index, output in outputs.items() if output["type"] == "Report"]
        if outputs and not ports:
            raise CeleriacError(f"{operator} has no report; use output({operator!r})")
        return self.output(operator, *ports[:1])

    def logs(self, operator: str, attempt: int | None = None) -> str:
        """Everything that an operator has printed so far."""
        path, offset = route("runs", self.id, "operators", self._find(operator)["id"], "logs"), 0
        lines: list[str] = []
        while True:
            page = self._transport.get(path, offset=offset, limit=10_000, attempt=attempt)
            lines += [line["text"] for line in page["lines"]]
            if page["complete"] or page["next_offset"] == offset:
                return legible(self._relocate(operator, "\n".join(lines)))
            offset, attempt = page["next_offset"], page["attempt"]

    def cancel(self) -> Self:
        self._view = self._transport.send("POST", route("runs", self.id, "cancel"))
        return self

    def rerun(self, start: str = "failed", *, only: bool = False) -> Self:
        """Runs again what did not succeed, or the operator `start` and, unless `only` is set, all that follows it."""
        self._view = self._transport.send("POST", route("runs", self.id, "rerun"), {"from": start, "only": only})
        return self

    def _read(self) -> Json:
        return self._view if self._view.get("state") in FINAL_STATES else self.refresh()._view

    def _find(self, name: str) -> Json:
        operators = self.operators
        if name not in operators:
            advice = did_you_mean(name, operators) or f"; it has {', '.join(list(operators)[:30])}"
            raise CeleriacError(f'run {self.id} has no operator "{name}"{advice}')
        return operators[name]

    def _describe_failure(self) -> RunFailed:
        title = f"run {self.id} of {self._view['dag_name']}"
        failed = [each for each in self._view["operators"] if each["state"] == "failed" and each["error"]]
        if self._view["state"] == "cancelled" or not failed:
            return RunFailed(f"{title} ended as {self._view['state']}", self, None, None, None)
        first, *others = sorted(failed, key=lambda each: each["finished_at"] or "")
        name, error = first["id"], first["error"]
        message = f"{name} failed in {title}: {self._relocate(name, error['message'])}"
        if others:
            message += f"\nAlso failed: {', '.join(each['id'] for each in others[:20])}"
        traceback = error["traceback"] and self._relocate(name, error["traceback"])
        return RunFailed(message, self, name, error["code"], traceback)

    def _list_warnings(self) -> list[str]:
        warnings = [(each["id"], w["message"]) for each in self._view["operators"] for w in each.get("warnings", [])]
        warnings += [
            (held["operator_id"], f"{held['model']} version {held['version']} got no alias ({held['reason']})")
            for held in self._view.get("held_versions", [])
        ]
        return [f"warning: {name}: {message}" for name, message in warnings]

    def _summarize(self) -> tuple[str, str]:
        view, operators = self._view, self._view["operators"]
        done = sum(each["state"] in (*FINAL_STATES, "skipped", "upstream_failed") for each in operators)
        running = [f"{each['id']} {_describe_progress(each)}" for each in operators if each["state"] == "running"]
        return f"{view['dag_name']} {view['state']}: {done}/{len(operators)} operators", "; ".join(running)

    def _describe(self) -> Card:
        self._read()
        return self._draw()

    def _draw(self) -> Card:
        view, operators = self._view, self._view["operators"]
        if len(operators) > MAX_ROWS:
            operators = sorted(operators, key=lambda each: each["state"] not in ("failed", "running"))
        card = Card(f"run {self.id} of {view['dag_name']} v{view['dag_version']}: {view['state']}", self.url)
        rows = [
            [each["id"], each["state"], _describe_duration(each), self._describe_detail(each)] for each in operators
        ]
        return card.add_table(["operator", "state", "time", "detail"], rows)

    def _describe_detail(self, operator: Json) -> str:
        if operator["error"]:
            return self._relocate(operator["id"], operator["error"]["message"])
        if operator["state"] == "running":
            return _describe_progress(operator)
        leading = ("auc", "accuracy", "rmse", "r2", "rows")
        metrics = sorted(operator["metrics"].items(), key=lambda metric: metric[0] not in leading)
        return operator["skipped"] or ", ".join(f"{name} {round(value, 4)}" for name, value in metrics[:4])


def _describe_progress(operator: Json) -> str:
    progress = operator["progress"] or {"total": 0, "message": ""}
    share = f"{progress['current'] / progress['total']:.0%} " if progress["total"] else ""
    return f"{share}{progress['message']}"


def _describe_duration(operator: Json) -> str:
    if not (operator["started_at"] and operator["finished_at"]):
        return ""
    duration = datetime.fromisoformat(operator["finished_at"]) - datetime.fromisoformat(operator["started_at"])
    return f"{duration.total_seconds():.1f} s"
