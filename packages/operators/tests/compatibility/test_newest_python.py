"""Steps behave the same on Python 3.14, whose defaults differ."""

import sys

import pytest

from runner_client import RunnerClient
from wheels import index_variables

STEP = "algo_local_python"
POOL = """
import multiprocessing
from concurrent.futures import ProcessPoolExecutor
def double(x):
    return 2 * x
def run(inputs, params):
    assert multiprocessing.get_start_method(allow_none=True) is None  # The step can still choose.
    with ProcessPoolExecutor(1) as pool:
        assert list(pool.map(double, [1, 2])) == [2, 4]
    return inputs[0]
"""


@pytest.fixture(scope="module")
def runner(wheel_folder):
    with RunnerClient(index_variables(wheel_folder)) as client:
        yield client


@pytest.mark.parametrize("requirements", [[], ["rates==2.0"]])
def test_a_step_can_give_its_own_function_to_a_process_pool(workspace, runner, requirements):
    task = workspace.task(STEP, {"code": POOL, "requirements": requirements}, workspace.table({"x": [1]}))
    assert runner.fork(f"pool-{len(requirements)}").run(task).get("error") is None


def test_a_lazy_hint_may_name_a_type_that_is_not_imported(workspace):
    head = "" if sys.version_info >= (3, 14) else "from __future__ import annotations\n"
    code = head + "def run(inputs: list[Frame], params) -> Frame:\n    return inputs[0]"
    assert workspace.run(STEP, {"code": code}, workspace.table({"x": [1]})).columns() == {"x": [1]}


def test_the_threads_of_a_forest_leave_its_process_ready_for_a_step(workspace, runner):
    table = workspace.table({"x": [1.0, 2.0, 3.0, 4.0], "y": [0, 1, 0, 1]})
    forest = workspace.task("algo_local_model_forest", {"y_col": "y", "n_estimators": 4, "n_jobs": 2}, table)
    child = runner.fork("pool")
    result = child.run(forest)
    assert (result["status"], result["is_last"]) == ("SUCCESS", False)
    assert child.run(workspace.task(STEP, {"code": POOL}, table)).get("error") is None
