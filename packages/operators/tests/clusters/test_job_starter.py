"""The starter as a platform runs it: a process that has nothing but an archive."""

import contextlib
import functools
import http.server
import json
import socket
import subprocess
import sys
import threading
import zipfile
from pathlib import Path

import pytest

import celeriac

PACKAGE = Path(celeriac.__file__).parent
# Without site packages the interpreter has only the standard library, and starts quickly.
STARTER = [sys.executable, "-I", "-S", str(PACKAGE / "job" / "starter.py")]
PACKED = ("*.py", "connections/*.py", "job/*.py", "masking/*.py", "runner/__init__.py", "runtime/*.py", "storage/*.py")
SLEEPS = "print('working'); time.sleep(600)"
STUBBORN = f"signal.signal(signal.SIGTERM, signal.SIG_IGN); {SLEEPS}"


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    (tmp_path / "1.job").mkdir()
    return tmp_path / "1.job"


def pack(folder, work, **order):
    """An archive whose `operator_task.execute` is the line `work`."""
    path = folder.parent / "job.zip"
    defaults = {"task": {}, "folder": str(folder), "soft_time_limit_s": None, "time_limit_s": None, "env": {}}
    with zipfile.ZipFile(path, "w") as archive:
        for pattern in PACKED:
            for source in PACKAGE.glob(pattern):
                archive.write(source, source.relative_to(PACKAGE.parent))
        archive.writestr(
            "celeriac/runner/operator_task.py", f"import os, signal, time\ndef execute(task, report, shield): {work}"
        )
        archive.writestr("job.json", json.dumps(defaults | order))
    return str(path)


def run(archive):
    return subprocess.run([*STARTER, archive], capture_output=True, text=True, timeout=120, check=False)


@contextlib.contextmanager
def working(command):
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            assert process.stdout.readline() == "working\n"
            yield process
        finally:
            process.kill()


def read(folder, name):
    return json.loads((folder / name).read_text())


def test_a_job_leaves_result_and_progress_and_its_double_does_no_work(folder):
    archive = pack(folder, "print('working'); report(1, 2, 'half'); return 7")
    assert run(archive).stdout == "working\n"
    assert read(folder, "outcome") == {"result": 7}
    assert read(folder, "pulse")["progress"] == {"current": 1, "total": 2, "message": "half"}
    assert "working" not in run(archive).stdout
    assert (folder / "double").exists()


def test_the_archive_may_come_by_http(folder, monkeypatch):
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    pack(folder, "return 7")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder.parent)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        run(f"http://127.0.0.1:{server.server_port}/job.zip")
    assert read(folder, "outcome") == {"result": 7}


def test_the_variables_of_the_worker_replace_those_of_the_cluster(folder, monkeypatch):
    monkeypatch.setenv("A", "of the cluster")
    run(pack(folder, "return [os.getenv('A'), os.getenv('B')]", env={"A": None, "B": "of the worker"}))
    assert read(folder, "outcome") == {"result": [None, "of the worker"]}


def test_a_missing_package_is_named_and_not_tried_again(folder):
    run(pack(folder, "import sklearn.tree"))
    error = read(folder, "outcome")["error"]
    assert error["message"].startswith("the package scikit-learn is not installed for /")
    assert error["retryable"] is False


@pytest.mark.parametrize(("is_alive", "code"), [(True, "TASK_FAILED"), (False, "TASK_PROCESS_DIED")])
def test_an_operator_that_outlives_the_driver_of_spark_blames_it(folder, monkeypatch, is_alive, code):
    with socket.socket() as gateway:
        gateway.bind(("127.0.0.1", 0))
        if is_alive:
            gateway.listen()
        monkeypatch.setenv("PYSPARK_GATEWAY_PORT", str(gateway.getsockname()[1]))
        run(pack(folder, "raise OSError('no answer')"))
    error = read(folder, "outcome")["error"]
    assert (error["code"], error["retryable"]) == (code, True)
    assert error["message"].endswith("no answer")


def test_a_machine_without_the_artifact_store_says_so(folder):
    folder.rmdir()
    assert "the cluster needs the artifact store" in run(pack(folder, "return 7")).stderr


def test_a_job_that_was_stopped_before_it_began_does_no_work(folder):
    (folder / "stop").write_text("enough")
    ended = run(pack(folder, SLEEPS))
    assert (ended.stdout, ended.stderr) == ("", "celeriac: the job was stopped: enough\n")


def test_a_job_ends_itself_when_asked_though_its_operator_ignores_that(folder):
    work = f"from ..job import watch; watch.STOP_GRACE_S = 0; {STUBBORN}"
    with working([*STARTER, pack(folder, work)]) as job:
        (folder / "stop").write_text("enough")
        assert job.wait(120) == 1
    assert not list(folder.parent.glob("celeriac-job-*"))


@pytest.mark.parametrize("limit", ["soft_time_limit_s", "time_limit_s"])
def test_a_job_keeps_its_time_limits_without_a_worker(folder, limit):
    run(pack(folder, STUBBORN, **{limit: 0.2}))
    assert read(folder, "outcome")["error"]["code"] == "TASK_TIMED_OUT"


def test_a_job_dies_with_the_process_that_started_it(folder):
    parent = [sys.executable, "-S", "-c", "import subprocess, sys; subprocess.run(sys.argv[1:])"]
    with working([*parent, *STARTER, pack(folder, STUBBORN)]) as process:
        process.kill()
        # The pipe ends only when the job, which has it open too, is gone.
        assert process.communicate(timeout=120)[0] == ""


def test_a_job_that_says_not_yet_ends_without_a_failure(folder):
    ended = run(pack(folder, "from ..errors import NotYet; raise NotYet('soon')"))
    assert (ended.returncode, ended.stderr) == (0, "")
    assert read(folder, "outcome")["error"].items() >= {"code": "TASK_NOT_YET", "message": "soon"}.items()
