"""Nothing that a user's code does to its process reaches another attempt or another model."""

from __future__ import annotations

import hashlib
import json
import os
from pathlib import Path

import pytest
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline

from celeriac.errors import InvalidParams
from process_table import is_running
from runner_client import SOURCES, RunnerClient
from uploads import IS_WIDE, PetalArea, X, imported
from wheels import index_variables
from workspace import Workspace

PYTHON = "algo_local_python"
CENTRE = "def fit(rows):\n    return rows.x.mean()\ndef transform(rows, m):\n    return rows.assign(x=rows.x - m)"
POOLS = """
import dataclasses, multiprocessing
from concurrent.futures import ProcessPoolExecutor
@dataclasses.dataclass
class Box:
    n: int
def double(n):
    return Box(2 * n)
def run(*_):
    for method in ("fork", "spawn", "forkserver"):
        with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
            assert list(pool.map(double, [1, 2])) == [Box(2), Box(4)]
    assert multiprocessing.Pool(1).map(double, [3]) == [Box(6)]
"""


def code(body, **params):
    head = "import atexit, os, random, subprocess, sys, threading\ndef run(inputs, params, ctx):\n    "
    return {"code": head + body, "outputs": [], **params}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("own")
    (folder / "scratch").mkdir()
    for name, text in {"plain": "def run(ctx): pass", "broken": "1 / 0", "pools": POOLS}.items():
        (folder / f"algo_local_{name}.py").write_text(text)
        (folder / f"algo_local_{name}.json").write_text(json.dumps({"inputs": [], "outputs": []}))
    return folder


@pytest.fixture(scope="module")
def fork(folder, wheel_folder):
    variables = {
        "CELERIAC_ALGORITHMS_DIR": str(folder),
        "CELERIAC_SCRATCH_DIR": str(folder / "scratch"),
        "PYTHONPATH": f"{SOURCES}{os.pathsep}{Path(__file__).parents[1]}",
    }
    with RunnerClient(variables | index_variables(wheel_folder)) as runner:
        yield lambda: runner.fork(os.urandom(8).hex())


@pytest.fixture(scope="module")
def tasks(tmp_path_factory):
    space = Workspace(tmp_path_factory.mktemp("models"))
    rows, flowers = space.table({"x": list(range(20)), "y": [0, 1] * 10}), space.dataset("1", X.to_csv(index=False))
    centred = space.run(PYTHON, {"code": CENTRE}, rows).out()
    trainer = {"x_cols": ["x"], "y_col": "y"}
    plain, coded = (space.run("algo_local_model_2c_l", trainer, table).out() for table in (rows, centred))
    library = imported(space, LogisticRegression().fit(X, IS_WIDE), X, name="a").model.uri
    custom = imported(space, make_pipeline(PetalArea(), LogisticRegression()).fit(X, IS_WIDE), X, name="b").model.uri
    preview = {"runs_code": True, "is_check": False, "is_guessed": False, "inputs": [], "rows": 10}
    folds = {"algorithm": "algo_local_model_2c_l", "folds": 2, "n_jobs": 1, **trainer}
    return {
        "operator": space.task(PYTHON, code("pass")),
        "failure": space.task(PYTHON, code("1 / 0")),
        "failed import": space.task(PYTHON, {"code": "1 / 0"}),
        "poll": space.task(PYTHON, code("ctx.not_yet('later')")),
        "preview": space.task(PYTHON, code("pass"), preview=preview | {"report": str(space.root / "preview.json")}),
        "algorithm": space.task("algo_local_plain", {}),
        "broken algorithm": space.task("algo_local_broken", {}),
        "predict": space.task("algo_local_model_predict", {}, rows, coded),
        "deploy": space.task("algo_local_model_deploy", {"name": "m"}, coded),
        "cross-validation": space.task("algo_local_cross_validate", folds, centred),
        "custom pickle": space.task("algo_local_model_batch_predict", {"data_id": flowers, "deployment": custom}),
        "library pickle": space.task("algo_local_model_batch_predict", {"data_id": flowers, "deployment": library}),
        "plain predict": space.task("algo_local_model_predict", {}, rows, plain),
    }


@pytest.mark.parametrize(
    ("route", "error"),
    [
        *((route, None) for route in ("operator", "preview", "algorithm", "predict", "deploy", "cross-validation")),
        *((route, "TASK_FAILED") for route in ("failure", "failed import", "broken algorithm")),
        ("custom pickle", None),
        ("poll", "TASK_NOT_YET"),
    ],
)
def test_a_process_that_loaded_user_code_ends_and_leaves_no_files(fork, tasks, folder, route, error):
    child = fork()
    frame = child.run(tasks[route])
    assert (frame.get("error", {}).get("code"), frame["is_last"]) == (error, True), frame
    assert child.end() == (0, None)
    assert list((folder / "scratch").glob("celeriac-step-*")) == []


def test_models_without_user_code_share_a_process(fork, tasks):
    child = fork()
    for route in ("plain predict", "library pickle"):
        frame = child.run(tasks[route])
        assert (frame.get("error"), frame["is_last"]) == (None, False)


def test_a_shared_predict_process_does_not_load_user_code(fork, tasks):
    child = fork()

    def load(route, **more):
        child.send(
            "load", delivery_id="p", model_uri=tasks[route]["params"]["deployment"], unload=[], warm_up=[], **more
        )
        frame = child.until("result")
        return frame["status"], frame.get("needs_own_process")

    assert load("library pickle", is_shared=True) == ("SUCCESS", None)
    assert load("custom pickle", is_shared=True) == ("FAILURE", True)
    assert load("custom pickle") == ("SUCCESS", None)


def test_every_attempt_draws_its_own_numbers(fork, workspace):
    draw = code(
        "import numpy, scipy.stats; ctx.value('v', [random.random(), numpy.random.rand(), scipy.stats.norm.rvs()])"
    )
    first, second = (fork().run(workspace.task(PYTHON, draw))["result"]["values"]["v"] for _ in range(2))
    assert set(first).isdisjoint(second)


@pytest.mark.parametrize("requirements", [[], ["rates==2.0"]])
def test_exit_handlers_run_and_threads_end_with_the_attempt(fork, workspace, tmp_path, requirements):
    body = f"""threading.Thread(target=threading.Event().wait).start()
    atexit.register(os.mkdir, {str(tmp_path / "exited")!r})
    ctx.value("pid", os.getpid())"""
    child = fork()
    frame = child.run(workspace.task(PYTHON, code(body, requirements=requirements)))
    assert (tmp_path / "exited").is_dir()
    assert requirements or child.end() == (0, None)
    assert not is_running(frame["result"]["values"]["pid"])


@pytest.mark.parametrize("place", ["code", "requirements", "algorithm", "jobs/pools.py", "v1.2/pools.py"])
def test_process_pools_run_functions_of_the_users_file(fork, workspace, place):
    params = {"code": POOLS, "requirements": ["rates==2.0"] if place == "requirements" else []}
    if place.endswith(".py"):
        content = json.dumps({"files": {place: POOLS}}).encode()
        params = {"file": place, "bundle": hashlib.sha256(content).hexdigest()}
        (workspace.root / "bundles").mkdir()
        (workspace.root / "bundles" / f"{params['bundle']}.json").write_bytes(content)
    task = ("algo_local_pools", {}) if place == "algorithm" else (PYTHON, params | {"outputs": []})
    assert fork().run(workspace.task(*task)).get("error") is None


def test_joblib_sees_current_globals_and_leaves_no_shared_memory(fork, workspace):
    body = """from joblib import Parallel, delayed
    RATES["now"] = 3
    ctx.value("v", Parallel(2)(delayed(scale)(n) for n in (1, 2)))
RATES = {"now": 1}
def scale(n):
    return n * RATES["now"]"""
    child = fork()
    frame = child.run(workspace.task(PYTHON, code(body)))
    child.end()
    assert (child.text("stderr").partition("\0")[0], list(Path("/dev/shm").glob(f"*[-_]{child.pid}[-_]*"))) == ("", [])
    assert frame["result"]["values"]["v"] == [3, 6]


def test_joblib_never_answers_with_the_function_of_an_earlier_operator(workspace):
    text = """
from joblib import Parallel, delayed
def find(): return {}
def fit(rows): return Parallel(2)([delayed(find)()])[0]
def transform(rows, found): return rows.assign(x=found)"""
    rows = workspace.table({"x": [0]})
    assert [workspace.run(PYTHON, {"code": text.format(n)}, rows).columns()["x"] for n in (1, 2)] == [[1], [2]]


def test_a_stock_celery_worker_runs_user_code_in_another_process(workspace, monkeypatch):
    from celeriac.celery_app import run_operator

    states = []
    monkeypatch.setattr(run_operator, "update_state", lambda state, meta: states.append(meta["message"]))
    body = """os.environ["LEFT_BEHIND"] = "1"
    threading.Timer(60, print).start()
    ctx.value("pids", [os.getpid(), subprocess.Popen(["sleep", "60"], start_new_session=True).pid])"""
    pids = run_operator.apply(kwargs=workspace.task(PYTHON, code(body))).get()["values"]["pids"]
    assert (os.environ.pop("LEFT_BEHIND", None), list(filter(is_running, pids))) == (None, [])
    assert "running" in states
    failed = run_operator.apply(kwargs=workspace.task(PYTHON, code("import absent")))
    assert isinstance(failed.result, InvalidParams)
    assert "<code>, line 3" in str(failed.result)
