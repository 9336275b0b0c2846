"""Requirements of Python steps: building, reusing and deleting environments, and the processes that run in them."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time

import pytest

from celeriac.environments import UnusableRequirements, prepare
from celeriac.environments.index_settings import load_index_settings
from celeriac.errors import NotYet, OperatorError, describe
from machine import needs_linux
from process_table import is_running, list_children
from runner_client import SOURCES, RunnerClient
from wheels import index_variables, write_wheel

STEP = "algo_local_python"
SCALE = "import rates\ndef run(inputs, params):\n    print('rate', rates.RATE)\n    return inputs[0] * rates.RATE"
# Starts a daemon, reports its own, its parent's and the daemon's process id, and then never returns.
HANG = """
import os, subprocess, sys, threading
def run(inputs, params):
    daemon = subprocess.Popen([sys.executable, "-c", "import signal; signal.pause()"], start_new_session=True)
    print("pids", os.getpid(), os.getppid(), daemon.pid, "end", flush=True)
    threading.Event().wait()
"""


def step(code, *requirements, **params):
    return {"code": code, "requirements": list(requirements), **params}


def wait_for(condition):
    deadline = time.monotonic() + 60
    while not (value := condition()):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    return value


@pytest.fixture
def private_wheels(tmp_path, monkeypatch):
    folder = tmp_path / "wheels"
    folder.mkdir()
    for name, value in index_variables(folder).items():
        monkeypatch.setenv(name, value)
    return folder


def test_each_step_gets_its_own_versions_and_builds_only_once(workspace, wheels, capfd):
    table = workspace.table({"x": [1, None, 2**60]})
    for version, expected in ((2, [2, None, 2**61]), (3, [3, None, 3 * 2**60])):
        assert workspace.run(STEP, step(SCALE, f"rates=={version}.0"), table).columns() == {"x": expected}
    capfd.readouterr()
    workspace.run(STEP, step(SCALE, "Rates == 2.0", "gone; python_version < '3'"), table)
    assert capfd.readouterr().out == "rate 2\n"
    assert "rates" not in sys.modules
    environment = prepare(["rates==2.0"])
    assert {"rates": "2.0", "units": "1.0"}.items() < environment.versions.items()
    assert list(environment.folder.rglob("rates.*.pyc"))


@pytest.mark.parametrize(
    "text",
    ["--index-url=x", "-r other.txt", "-e .", "./local", "a; rm -rf x", "a\n--no-deps", "a @ https://u:pw@h/a.whl"],
)
def test_a_requirement_is_never_an_option_a_path_or_a_url(text, private_wheels):
    with pytest.raises(UnusableRequirements, match="the requirement") as raised:
        prepare([text])
    assert "pw" not in str(raised.value)
    assert not (private_wheels.parent / "environments").exists()


def test_an_unresolvable_requirement_gives_one_message_and_is_not_retried(workspace, wheels):
    with pytest.raises(UnusableRequirements) as raised:
        workspace.run(STEP, step(SCALE, "rates==9"))
    error = describe(raised.value)
    assert error["message"].startswith("the requirements rates==9 cannot be installed: No solution found")
    assert not error["retryable"]


def test_a_requirement_replaces_a_version_of_the_worker_or_says_that_it_breaks_it(workspace, private_wheels):
    write_wheel(private_wheels, "duckdb", "0.1", {"duckdb/__init__.py": "OLD = 7"})
    code = "import duckdb\ndef run(inputs, params):\n    return {'old': duckdb.OLD}"
    report = [{"name": "report", "type": "Report"}]
    assert workspace.run(STEP, step(code, "duckdb==0.1", outputs=report)).metrics == {"old": 7}
    write_wheel(private_wheels, "pyarrow", "14.1", {"pyarrow/__init__.py": "raise ImportError('built for numpy 1')"})
    with pytest.raises(UnusableRequirements, match=r"break pandas or pyarrow.*built for numpy 1.*pyarrow==14\.1"):
        prepare(["pyarrow==14.1"])


def test_errors_name_the_users_line_and_a_crash_its_signal(workspace, wheels):
    with pytest.raises(OperatorError, match=r"^<code>, line 2 \(`return 1 / 0`\): ZeroDivisionError") as raised:
        workspace.run(STEP, step("def run(inputs, params):\n    return 1 / 0", "rates==2.0"))
    assert "celeriac" not in describe(raised.value)["traceback"]
    with pytest.raises(OperatorError, match=r"^<code>, line 1 .*SyntaxError") as raised:
        workspace.run(STEP, step("def run(:", "rates==2.0"))
    assert not raised.value.retryable
    with pytest.raises(OperatorError, match="ended by SIGKILL"):
        workspace.run(STEP, step("import os\nos.kill(os.getpid(), 9)", "rates==2.0"))


def test_a_step_in_an_environment_predicts_with_a_model_input(workspace, wheels):
    table = workspace.table({"x": [float(i) for i in range(20)], "y": [0] * 10 + [1] * 10})
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["x"], "y_col": "y"}, table).out()
    code = "def run(inputs, params):\n    return inputs[1].predict(inputs[0].iloc[[0, 19]])"
    params = step(code, "rates==2.0", inputs=["table", {"name": "model", "type": "Model"}])
    assert workspace.run(STEP, params, table, model).columns()["predict_result"] == [0, 1]


def test_a_remote_starts_again_after_it_was_closed(wheels):
    remote = prepare(["rates==2.0"]).start("builtins:list", [1])
    remote.call("append", 2)
    assert remote.call("copy") == [1, 2]
    remote.close()
    assert remote.call("copy") == [1]


def test_each_host_draws_its_own_random_numbers(wheels):
    draws = [prepare(["rates==2.0"]).start("numpy.random:random", 4).call("tolist") for _ in range(2)]
    assert draws[0] != draws[1]


def test_a_library_with_its_own_generator_draws_new_numbers_in_each_host(private_wheels):
    write_wheel(private_wheels, "dice", "1.0", {"dice.py": "import random\nown = random.Random()\nfind = lambda: own"})
    environment = prepare(["dice"])
    assert len({environment.start("dice:find").call("random") for _ in range(2)}) == 2


def test_an_attempt_logs_its_versions_and_warns_of_those_that_its_host_chose(workspace, wheels, caplog):
    caplog.set_level("INFO", "requirements")
    table = workspace.table({"x": [1]})
    assert "warnings" not in workspace.run(STEP, step(SCALE, "rates==2.0"), table).raw
    assert caplog.messages == ["rates==2.0, units==1.0"]
    (warning,) = workspace.run(STEP, step(SCALE, "Rates==3.*", "numpy"), table).raw["warnings"]
    assert "resolved to rates==3.0 on this host" in warning["message"]


def test_builders_take_turns_and_one_finishes_what_a_killed_one_left(private_wheels, tmp_path):
    gate = tmp_path / "gate"
    os.mkfifo(gate)
    # The import blocks the first build, between the installation and the stamp.
    write_wheel(
        private_wheels, "slow", "1.0", {"slow.py": f"import os\nif os.getenv('BLOCK'): open({str(gate)!r}).read()"}
    )
    command = [
        sys.executable,
        "-c",
        "from celeriac.environments import prepare; print(prepare(['slow']).versions['slow'])",
    ]
    env = os.environ | {"PYTHONPATH": str(SOURCES)}
    first = subprocess.Popen(command, env=env | {"BLOCK": "1"}, start_new_session=True)
    with gate.open("w"):
        others = [subprocess.Popen(command, env=env, stdout=subprocess.PIPE, text=True) for _ in range(2)]
        assert all(each.stdout.readline().startswith("waiting for another process") for each in others)
        os.killpg(first.pid, signal.SIGKILL)
        first.wait()
    logs = [each.communicate()[0] for each in others]
    assert all(log.endswith("1.0\n") for log in logs)
    assert sorted("installing slow==1.0" in log for log in logs) == [False, True]


@pytest.mark.usefixtures("no_import_check")
def test_the_least_recently_used_environments_are_deleted_unless_they_are_in_use(private_wheels, monkeypatch):
    for name in "abc":
        write_wheel(private_wheels, name, "1.0", {f"{name}.txt": name * 600_000})
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_MIB", "1")
    held, unused = prepare(["a"]), prepare(["b"]).folder
    assert unused.exists()
    assert prepare(["c"]).folder.exists()
    assert held.folder.exists()
    assert not unused.exists()


@pytest.mark.usefixtures("no_import_check")
def test_recorded_versions_are_installed_again_on_another_worker(private_wheels, tmp_path, monkeypatch):
    write_wheel(private_wheels, "moving", "1.0", {"moving.py": ""})
    versions = prepare(["moving"]).versions
    write_wheel(private_wheels, "moving", "2.0", {"moving.py": ""})
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(tmp_path / "another-worker"))
    assert prepare(["moving"], versions).versions == versions
    with pytest.raises(UnusableRequirements, match="cannot be installed"):
        prepare(["moving"], versions | {"moving": "0.5"})


def test_the_cache_misses_when_code_values_or_resolved_versions_change(
    workspace, private_wheels, tmp_path, monkeypatch
):
    write_wheel(private_wheels, "rates", "2.0", {"rates.py": "RATE = 2"})
    table, cache = workspace.table({"x": [1]}), {"dag": "d", "refresh": False}

    def run(code=SCALE, **params):
        result = workspace.run(STEP, step(code, "rates", **params), table, cache=cache)
        return result.raw["reuse"]["kind"], result.columns()["x"]

    assert [run(), run()] == [("miss", [2]), ("hit", [2])]
    assert [run(SCALE + " + 1"), run(params={"a": 1})] == [("miss", [3]), ("miss", [2])]
    write_wheel(private_wheels, "rates", "3.0", {"rates.py": "RATE = 3"})
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(tmp_path / "another-worker"))
    assert run() == ("miss", [3])


def test_pips_indexes_are_used_unless_uv_has_its_own(tmp_path, monkeypatch):
    config = tmp_path / "pip.conf"
    config.write_text(f"[global]\nindex-url = https://a.invalid\n[install]\nfind-links =\n {tmp_path}\n /missing\n")
    for name in [name for name in os.environ if name.startswith(("PIP_", "UV_"))]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("PIP_CONFIG_FILE", str(config))
    variables, _ = load_index_settings(tmp_path)
    assert (variables["UV_DEFAULT_INDEX"], variables["UV_FIND_LINKS"]) == ("https://a.invalid", str(tmp_path))
    monkeypatch.setenv("PIP_EXTRA_INDEX_URL", "https://extra.invalid")
    assert load_index_settings(tmp_path)[0]["UV_INDEX_STRATEGY"] == "unsafe-first-match"
    monkeypatch.setenv("UV_INDEX_URL", "https://b.invalid")
    assert "UV_DEFAULT_INDEX" not in load_index_settings(tmp_path)[0]


@needs_linux
def test_limits_cancels_and_kills_leave_no_process_behind(workspace, wheels):
    prepare(["rates==2.0"])

    def hang(child, **limits):
        child.start(workspace.task(STEP, step(HANG, "rates==2.0")), **limits)
        wait_for(lambda: "end" in child.text())
        return [int(word) for word in child.text().split()[1:4]]

    with RunnerClient() as runner:
        child = runner.fork("cancelled")
        host, parent, daemon = hang(child)
        os.kill(child.pid, signal.SIGTERM)
        assert child.until("result")["error"]["code"] == "TASK_CANCELLED"
        assert (is_running(host), is_running(daemon)) == (False, False)

        child = runner.fork("timed-out")
        result = child.run(workspace.task(STEP, step(HANG, "rates==2.0")), soft_time_limit_s=0.2)
        assert result["error"]["code"] == "TASK_TIMED_OUT"
        # Only the next host is left. If it is killed while it waits, another takes its place.
        (spare,) = list_children(parent)
        os.kill(spare, signal.SIGKILL)
        wait_for(lambda: not is_running(spare))

        child = runner.fork("killed")
        host, same_parent, daemon = hang(child)
        assert same_parent == parent
        child.kill()
        wait_for(lambda: not is_running(host) and not is_running(daemon))

        left = hang(runner.fork("orphaned"))
        left += wait_for(lambda: list_children(parent) - {*left})
    # Leaving the block closes the socket, as the death of the worker does.
    assert not any(map(is_running, left))


def test_values_and_not_yet_come_back_from_an_environment(workspace, wheels):
    code = "import numpy, rates\ndef run(inputs, params, ctx): ctx.value('rate', numpy.array([rates.RATE]))"
    assert workspace.run(STEP, step(code, "rates==2.0", outputs=[])).raw["values"] == {"rate": [2]}
    with pytest.raises(NotYet, match="soon") as raised:
        workspace.run(STEP, step("def run(inputs, params, ctx): ctx.not_yet('soon', 2)", "rates==2.0"))
    assert raised.value.details == {"after_ms": 2000}
