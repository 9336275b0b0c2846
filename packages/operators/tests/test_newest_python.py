"""Steps behave the same on Python 3.14, whose defaults differ."""

import sys

import pytest

from runner_client import RunnerClient

STEP = "algo_local_python"
POOL = """
import multiprocessing, sys
from concurrent.futures import ProcessPoolExecutor
def double(x):
    return 2 * x
def run(inputs, params):
    assert multiprocessing.get_start_method(allow_none=True) is None  # The step can still choose.
    if sys.platform == "darwin":
        multiprocessing.set_start_method("fork")
    with ProcessPoolExecutor(1) as pool:
        assert list(pool.map(double, [1, 2])) == [2, 4]
    return inputs[0]
"""


@pytest.mark.parametrize("requirements", [[], ["rates==2.0"]])
def test_a_step_can_give_its_own_function_to_a_process_pool(workspace, wheels, tmp_path, requirements):
    task = workspace.task(STEP, {"code": POOL, "requirements": requirements}, workspace.table({"x": [1]}))
    with RunnerClient() as runner:
        assert runner.fork("pool").run(task).get("error") is None


def test_a_lazy_hint_may_name_a_type_that_is_not_imported(workspace):
    head = "" if sys.version_info >= (3, 14) else "from __future__ import annotations\n"
    code = head + "def run(inputs: list[Frame], params) -> Frame:\n    return inputs[0]"
    assert workspace.run(STEP, {"code": code}, workspace.table({"x": [1]})).columns() == {"x": [1]}
