"""Runs `released_artifacts.py` with one version of the package, and compares its answers with those of another."""

import json
import math
import os
import subprocess
import sys
from pathlib import Path

REPOSITORY = Path(__file__).parents[3]
SOURCES = "packages/operators/src"
CURRENT = REPOSITORY / SOURCES


def run_with(sources, *arguments):
    env = os.environ | {"PYTHONPATH": str(sources), "OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1"}
    command = [sys.executable, Path(__file__).with_name("released_artifacts.py"), *arguments]
    ended = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr


def read_answers(root, name):
    found = json.loads((root / f"{name}.json").read_text())
    assert not found["errors"], found["errors"]
    assert all(found["answers"].values())
    return found["answers"]


def read_with(sources, root):
    run_with(sources, "read", root, "found")
    return read_answers(root, "found")


def agree(found, expected):
    """Other processors round differently, and trees compute in float32."""
    if isinstance(found, dict) and isinstance(expected, dict):
        return found.keys() == expected.keys() and all(agree(found[key], expected[key]) for key in found)
    if isinstance(found, list) and isinstance(expected, list):
        return len(found) == len(expected) and all(map(agree, found, expected))
    if isinstance(found, float) and isinstance(expected, float):
        return math.isclose(found, expected, rel_tol=1e-6, abs_tol=1e-9) or (math.isnan(found) and math.isnan(expected))
    return found == expected


def list_differences(answers, expected):
    """A model that is deployed again must answer as its first deployment did."""
    assert answers.keys() >= expected.keys(), expected.keys() - answers.keys()
    pairs = [(case, rows, expected[case.replace(" deployed again", " served")]) for case, rows in answers.items()]
    return [(case, rows[0], wanted[0]) for case, rows, wanted in pairs if not agree(rows, wanted)]
