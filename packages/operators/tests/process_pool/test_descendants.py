"""Nothing that an operator started outlives its attempt, however the attempt ends."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from celeriac.manifests import registry
from runner_client import WAIT_S, RunnerClient
from workspace import Workspace

pytestmark = pytest.mark.skipif(not sys.platform.startswith("linux"), reason="needs Linux")

# One in a session of its own, and one whose parent has ended, as daemons do it.
ALGORITHM = """
import os, subprocess, time

def run(ctx):
    apart = subprocess.Popen(["sleep", "999"], start_new_session=True).pid
    daemon = subprocess.run(["setsid", "sh", "-c", "sleep 999 >/dev/null 2>&1 & echo $!"], capture_output=True).stdout
    print("started", apart, int(daemon), flush=True)
    if ctx.params["then"] == "wait":
        time.sleep(60)
    if ctx.params["then"] == "crash":
        os.abort()
    if ctx.params["then"] == "fail":
        raise ValueError("no")
    ctx.pass_on(0, None)
"""


@pytest.fixture(scope="module")
def own_algorithms(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("algorithms")
    manifest = json.loads((registry.BUILTIN_DIR / "algo_local_pass_through.json").read_text())
    then = {"type": "string", "title": "Then", "x-cn-title": "然后", "description": "What comes next."}
    manifest.update(algo_name="algo_local_starter", params={**manifest["params"], "properties": {"then": then}})
    (folder / "algo_local_starter.json").write_text(json.dumps(manifest))
    (folder / "algo_local_starter.py").write_text(ALGORITHM)
    return folder


@pytest.fixture(scope="module")
def runner(own_algorithms: Path) -> Iterator[RunnerClient]:
    with RunnerClient(env={"CELERIAC_ALGORITHMS_DIR": str(own_algorithms)}) as client:
        yield client


def started(read_output: object) -> list[int]:
    """The processes that the operator has started, once it says so."""
    deadline = time.monotonic() + WAIT_S
    while "\n" not in (text := read_output()):
        assert time.monotonic() < deadline, "the operator did not begin"
        time.sleep(0.005)
    return [int(pid) for pid in text.splitlines()[0].split()[1:]]


def wait_until_asleep(pid: int) -> None:
    """If a signal arrives just before a sleep, Python handles it only afterwards. A worker then kills the child."""
    deadline = time.monotonic() + WAIT_S
    while ") S " not in Path(f"/proc/{pid}/stat").read_text():
        assert time.monotonic() < deadline, "the operator did not go to sleep"
        time.sleep(0.005)


def running(pids: list[int]) -> list[int]:
    return [pid for pid in pids if Path(f"/proc/{pid}").exists()]


@pytest.mark.parametrize(("then", "status"), [("end", "SUCCESS"), ("fail", "FAILURE")])
def test_they_are_gone_when_the_result_comes(
    runner: RunnerClient, workspace: Workspace, then: str, status: str
) -> None:
    child = runner.fork(f"result-{then}")
    frame = child.run(workspace.task("algo_local_starter", {"then": then}))
    pids = started(child.text)
    assert (frame["status"], frame["is_last"], running(pids)) == (status, True, [])
    assert child.end() == (0, None)


def test_they_are_gone_when_a_cancelled_operator_tells_its_end(runner: RunnerClient, workspace: Workspace) -> None:
    child = runner.fork("cancelled")
    child.start(workspace.task("algo_local_starter", {"then": "wait"}))
    pids = started(child.text)
    wait_until_asleep(child.pid)
    os.kill(child.pid, signal.SIGTERM)
    assert child.until("result")["error"]["code"] == "TASK_CANCELLED"
    assert running(pids) == []


@pytest.mark.parametrize("then", ["wait", "crash"])
def test_they_are_gone_when_the_end_of_a_killed_or_crashed_child_is_reported(
    runner: RunnerClient, workspace: Workspace, then: str
) -> None:
    other = runner.fork(f"other-{then}")
    other.start(workspace.task("algo_local_starter", {"then": "wait"}))
    others = started(other.text)
    child = runner.fork(f"ended-{then}")
    child.start(workspace.task("algo_local_starter", {"then": then}))
    pids = started(child.text)
    if then == "wait":
        child.kill()
    assert child.end() == (None, "SIGKILL" if then == "wait" else "SIGABRT")
    assert running(pids) == []
    assert running(others) == others
    other.kill()
    other.end()


def test_they_are_gone_when_the_parent_has_ended(own_algorithms: Path, workspace: Workspace) -> None:
    with RunnerClient(env={"CELERIAC_ALGORITHMS_DIR": str(own_algorithms)}) as runner:
        child = runner.fork("orphaned")
        child.start(workspace.task("algo_local_starter", {"then": "wait"}))
        pids = started(child.text)
        runner.process.terminate()
        assert runner.process.wait(WAIT_S) == 0
        assert running(pids) == []


def test_a_child_whose_operator_left_nothing_goes_on(runner: RunnerClient, workspace: Workspace) -> None:
    child = runner.fork("clean")
    assert child.run(workspace.task("algo_local_pass_through", {}))["is_last"] is False
    assert child.until("ready")


def test_they_are_gone_when_an_operator_of_its_own_process_has_ended(
    own_algorithms: Path, workspace: Workspace
) -> None:
    command = [sys.executable, "-m", "celeriac", "run-operator", "-"]
    task = json.dumps(workspace.task("algo_local_starter", {"then": "end"}))
    environment = {**os.environ, "CELERIAC_ALGORITHMS_DIR": str(own_algorithms)}
    ended = subprocess.run(command, input=task, capture_output=True, text=True, env=environment, check=True)
    assert running(started(lambda: ended.stdout)) == []
