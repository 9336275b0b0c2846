"""Stock Celery workers and jobs on clusters know secrets that no worker of Celeriac can mask for them."""

import json
import os
import subprocess
import sys

import pytest

from celeriac.celery_app import run_operator
from celeriac.errors import OperatorError, describe
from celeriac.runner.operator_task import execute
from celeriac.storage import uris
from runner_client import SOURCES

KEY = "Kq83mZx0vT5nW2pLc7Rd"
PASSWORD = "0ther-c0nnection"
SAY = f"""import os, sys
def run(inputs, params, ctx):
    said = os.environ["AWS_SECRET_ACCESS_KEY"] + " " + {PASSWORD[::-1]!r}[::-1]
    print("said", said)
    ctx.value("said", said)
    ctx.value("user", "minioadmin")
"""


@pytest.fixture(autouse=True)
def secrets(monkeypatch):
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", KEY)
    monkeypatch.setenv("MINIO_ROOT_PASSWORD", "minioadmin")
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", f"postgres://app:{PASSWORD}@db/shop")


def make_task(workspace, more=""):
    return workspace.task("algo_local_python", {"code": f"{SAY}    {more}", "outputs": []}, attempt_id="attempt-1")


def assert_masked(*reported):
    assert [secret for secret in (KEY, PASSWORD) if secret in str(reported)] == []


def test_a_stock_worker_masks_its_log_and_values(workspace, monkeypatch, capfd):
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: None)
    task = make_task(workspace, "for each in said: sys.stderr.write(each)")
    result = run_operator.apply(kwargs=task).get()
    assert result["values"] == {"said": "*** ***", "user": "minioadmin"}
    assert [each["code"] for each in result["warnings"]] == ["value_masked"]
    log = uris.to_path(f"{task['output_prefix']}.log.jsonl").read_text()
    assert {"said *** ***", "*** ***"} <= {json.loads(line)["text"] for line in log.splitlines()}
    assert_masked(log, capfd.readouterr().out)


def test_a_stock_worker_masks_progress(workspace, monkeypatch, tmp_path):
    (tmp_path / "algo_local_say.json").write_text(json.dumps({"inputs": [], "outputs": []}))
    (tmp_path / "algo_local_say.py").write_text(f"def run(ctx):\n    ctx.progress(1, 2, 'with {KEY}')")
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(tmp_path))
    states = []
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: states.append(meta["message"]))
    run_operator.apply(kwargs=workspace.task("algo_local_say", {})).get()
    assert "with ***" in states


@pytest.mark.parametrize("is_builtin", [False, True])
def test_a_stock_worker_masks_errors(workspace, monkeypatch, is_builtin):
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: None)
    task = workspace.task(KEY, {}) if is_builtin else make_task(workspace, "raise ValueError(said)")
    failed = run_operator.apply(kwargs=task)
    assert "***" in str(failed.result)
    assert_masked(failed.result, vars(failed.result), failed.traceback)


@pytest.mark.parametrize("more", ["", "raise ValueError(said)"])
def test_a_job_masks_the_secrets_of_its_cluster(workspace, tmp_path, more):
    folder = tmp_path / "job"
    folder.mkdir()
    limits = {"time_limit_s": None, "soft_time_limit_s": None}
    order = {"folder": str(folder), "env": {}, "task": make_task(workspace, more), **limits}
    (tmp_path / "job.json").write_text(json.dumps(order))
    program = "import pathlib, sys; from celeriac.job.attempt import run; run(pathlib.Path(sys.argv[1]))"
    env = os.environ | {"PYTHONPATH": str(SOURCES)}
    ended = subprocess.run([sys.executable, "-c", program, tmp_path], env=env, capture_output=True, text=True)
    stored = [file.read_text() for file in folder.iterdir()]
    assert "said *** ***" in ended.stdout
    assert "*** ***" in next(text for text in stored if '"result"' in text or '"error"' in text)
    assert_masked(ended.stdout, ended.stderr, stored)


TOKEN = "BQDtok3452xYz81LmQ07"


def return_dict(workspace, expression, **more):
    params = {"code": f"import os\ndef run(inputs, params, ctx):\n    return {expression}"}
    params |= {"outputs": [{"name": "report", "type": "Report"}], "connections": list(more.get("connections", ()))}
    return workspace.task("algo_local_python", params, **more)


def read_files(result):
    return [file.read_text() for file in uris.to_path(result["outputs"]["0"]["uri"]).iterdir()]


@pytest.mark.parametrize(
    ("secret", "more"),
    [
        (KEY, {}),
        (PASSWORD, {}),
        ("sunshine", {"connections": {"key": {"kind": "secret", "url": "", "value": "sunshine"}}}),
        (TOKEN, {"sensitive_inputs": [TOKEN]}),
    ],
)
def test_a_report_is_masked_with_a_warning_and_can_still_be_read(workspace, secret, more):
    entries = f"{{'n': 1, 'url': '/?q={secret}', 'deep': {{'{secret}': ('{secret}', 2)}}, 'raw': b'{secret}'}}"
    result = execute(return_dict(workspace, entries, **more))
    assert [text for text in read_files(result) if secret in text] == []
    assert [each["code"] for each in result["warnings"]] == ["value_masked"]
    code = "def run(inputs, params, ctx):\n    ctx.value('seen', repr(inputs[0]))"
    params = {"code": code, "inputs": [{"name": "report", "type": "Report"}], "outputs": [], "frames": "pandas"}
    seen = execute(workspace.task("algo_local_python", params, result["outputs"]["0"]))["values"]["seen"]
    assert seen == repr({"n": 1, "url": "/?q=***", "deep": {"***": ("***", 2)}, "raw": "***"})


def test_a_default_password_changes_no_report(workspace):
    result = execute(return_dict(workspace, "{'user': 'minioadmin'}"))
    assert "warnings" not in result
    assert all("minioadmin" in text for text in read_files(result))


def test_the_source_of_a_table_is_masked(workspace, tmp_path):
    (tmp_path / f"{TOKEN}.csv").write_text("a\n1\n")
    params = {"uri": (tmp_path / f"{TOKEN}.csv").as_uri()}
    sidecar = workspace.run("algo_local_read_file", params, sensitive_inputs=[TOKEN]).sidecar()
    assert sidecar["source"]["uri"].endswith("/***.csv")


def test_a_stock_worker_masks_sensitive_inputs(workspace, monkeypatch):
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: None)
    task = return_dict(workspace, f"{{'url': '/?q={TOKEN}'}}", sensitive_inputs=[TOKEN])
    assert run_operator.apply(kwargs=task).get()["values"] == {"url": "/?q=***"}


def test_the_type_of_a_users_exception_is_kept_apart_from_its_text(workspace):
    with pytest.raises(OperatorError) as raised:
        execute(make_task(workspace, "raise KeyError(said)"))
    assert describe(raised.value)["details"] == {"user_exc_type": "KeyError"}
