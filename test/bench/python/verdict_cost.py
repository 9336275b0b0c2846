"""Measures the CPU time that verdicts add to the operators of the training benchmark.

python verdict_cost.py FILE

The checks are timed inside one run, because two runs differ by more than the checks cost.
"""

import contextlib
import json
import sys
import tempfile
import time
from pathlib import Path

from celeriac.algorithms import algo_local_model_2c_eval, algo_local_model_predict
from celeriac.context.provenance import ProvenanceContext
from celeriac.learning import training
from celeriac.runner.operator_task import execute

CHECKS = [
    (training, "judge_training"),
    (training, "choose_positive"),
    (algo_local_model_predict, "warn_of_missing_features"),
    (algo_local_model_2c_eval, "compare_binary"),
    (algo_local_model_2c_eval, "judge"),
    (ProvenanceContext, "_warn_of_leakage"),
]
seconds = {}


def add_clock(function):
    def timed(*args, **keywords):
        start = time.process_time()
        result = function(*args, **keywords)
        seconds.setdefault(function.__name__, []).append(time.process_time() - start)
        return result

    return timed


def run_training(file, root):
    def run(name, *inputs, views=(), **params):
        task = {
            "run_id": "bench",
            "operator_id": name,
            "attempt": 1,
            "algo_name": f"algo_local_{name}",
            "params": params,
            "inputs": {str(port): [each] for port, each in enumerate(inputs)},
            "view_ports": list(views),
            "datasets": {"1": {"uri": file, "format": "csv", "name": "rows"}},
            "artifact_root": root,
            "output_prefix": f"{root}/runs/bench/{name}/1",
        }
        return execute(task)["outputs"]

    table = run("read_file", data_id=1)["0"]
    start = time.process_time()
    parts = run("split_data", table, views=[0, 1], split_type=1, ext1=0.8, seed=0)
    table = run("fill_missing", parts["0"], views=[0], exclude=["label"])["0"]
    table = run("label_encode", table, views=[0], columns=["region"])["0"]
    table = run("standardize", table, views=[0], exclude=["label"])["0"]
    model = run("model_2c_l", table, y_col="label", solver="lbfgs", rare_positive=True)
    run("model_eval", run("model_predict", parts["1"], model["0"])["0"])
    return time.process_time() - start


if __name__ == "__main__":
    for module, name in CHECKS:
        setattr(module, name, add_clock(getattr(module, name)))
    with (
        tempfile.TemporaryDirectory() as folder,
        contextlib.redirect_stdout(sys.stderr),
    ):
        total = run_training(Path(sys.argv[1]).as_uri(), Path(folder).as_uri())
    added = sum(sum(seconds[name]) for _, name in CHECKS)
    print(
        json.dumps(
            {
                "cpu_s": total,
                "verdicts_cpu_s": added,
                "added_percent": 100 * added / (total - added),
            }
        )
    )
