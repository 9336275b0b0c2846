"""A prediction log is read within a slot's memory, however long it is."""

import datetime as dt
import gzip
import json
import os
import subprocess
import sys

import pytest

ROWS, PER_FILE, SLOT_MIB = 5_000_000, 100_000, 1_024
START = int(dt.datetime(2027, 1, 1, tzinfo=dt.UTC).timestamp() * 1_000)
RUN = """
import json, sys
from pathlib import Path
from celeriac.runner.operator_task import execute
metrics = execute(json.loads(sys.argv[1]))["metrics"]
peak = int(Path("/proc/self/status").read_text().partition("VmHWM:")[2].split()[0])
print(json.dumps(metrics | {"peak_mib": peak / 1024}))
"""


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    """All rows fall on one day, which is the largest unit that the monitor reads."""
    root = tmp_path_factory.mktemp("log")
    (folder := root / "predictions/m/2027-01-01").mkdir(parents=True)
    signature = {"inputs": [], "outputs": [{"name": "predict_result", "type": "string"}]}
    version = {"classes": ["leave", "stay"], "metrics": {"log_loss": 0.56}, "signature": signature}
    (root / "deploy/0").mkdir(parents=True)
    (root / "deploy/_committed.json").write_text("{}")
    (root / "deploy/0/sidecar.json").write_text(json.dumps(version))
    for first in range(0, ROWS, PER_FILE):
        rows = range(first, first + PER_FILE)
        answer = '{"predict_result":"stay","predict_probability":0.75,"probabilities":{"leave":0.25,"stay":0.75}}'
        inputs = [json.dumps({f"x{at}": None if at == gap else gap + at / 2 for at in range(5)}) for gap in range(7)]
        lines = {
            "": (
                f'{{"key":"order-{row}","time":{START + row},"version":2,"answer":{answer},"inputs":{inputs[row % 7]}}}'
                for row in rows
            ),
            "labels-": (
                f'{{"key":"order-{row}","time":{START + ROWS},"label":"{"stay" if row % 4 else "leave"}"}}'
                for row in rows
            ),
        }
        for prefix, texts in lines.items():
            (folder / f"{prefix}{START + first}-0.jsonl.gz").write_bytes(gzip.compress("\n".join(texts).encode(), 1))
    return root


@pytest.mark.parametrize(("name", "count"), [("monitor_model", "labels"), ("read_predictions", "rows")])
def test_a_long_log_fits_a_slot(root, name, count):
    task = {
        "run_id": "run-1",
        "operator_id": name,
        "attempt": 1,
        "algo_name": f"algo_local_{name}",
        "params": {"model": "m"},
        "inputs": {},
        "datasets": {"model:m": {"name": "m", "version": 2, "uri": (root / "deploy/0").as_uri()}},
        "output_prefix": (root / "runs/run-1" / name / "1").as_uri(),
        "artifact_root": root.as_uri(),
    }
    env = os.environ | {"CELERIAC_SLOT_MEMORY_MIB": str(SLOT_MIB)}
    done = subprocess.run(
        [sys.executable, "-c", RUN, json.dumps(task)], env=env, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr[-2_000:]
    metrics = json.loads(done.stdout.splitlines()[-1])
    print(name, metrics)
    assert metrics[count] == ROWS
    assert metrics["peak_mib"] < SLOT_MIB
