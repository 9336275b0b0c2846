"""Models, transforms and views give the same answers across releases. Each release's code comes from git."""

import importlib
import json
import os
import pkgutil
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import released_artifacts
from celeriac import transforms
from celeriac.manifests import registry

REPOSITORY = Path(__file__).parents[4]
SOURCES = "packages/operators/src"
CURRENT = REPOSITORY / SOURCES
RELEASES = dict(re.findall(r"version: '(.+?)', commit: '(\w+)'", (REPOSITORY / "test/upgrade/releases.ts").read_text()))
LATEST = list(RELEASES)[-1]
CUSTOM_CASES = {"custom scores", "custom served", "custom deployed again"}


def unpack_release(version, folder):
    archive = subprocess.check_output(["git", "archive", RELEASES[version], SOURCES], cwd=REPOSITORY)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder / SOURCES


def run_with(sources, *arguments):
    env = os.environ | {"PYTHONPATH": str(sources), "OMP_NUM_THREADS": "1", "OPENBLAS_NUM_THREADS": "1"}
    command = [sys.executable, released_artifacts.__file__, *arguments]
    ended = subprocess.run(command, env=env, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr


def read_with(sources, root, pattern=""):
    """Returns the answers and the errors, each by the name of its case."""
    run_with(sources, "read", root, "read", pattern)
    found = json.loads((root / "read.json").read_text())
    return found["answers"], found["errors"]


def write_with(sources, root):
    """Returns the writer's own answers."""
    run_with(sources, "write", root)
    has_views = (sources / "celeriac/artifacts/views.py").exists()
    answers, errors = read_with(sources, root, "(?!.* deployed again)")
    assert errors == {}
    assert all(answers.values())
    assert any(not any(view.parent.glob("*.parquet")) for view in root.rglob("_view")) == has_views
    # A model that is deployed again must answer as its first deployment did.
    return answers | {case.replace(" served", " deployed again"): rows for case, rows in answers.items()}


def list_differences(answers, expected):
    return {case: (rows[0], expected[case][0]) for case, rows in answers.items() if rows != expected[case]}


def check_that_the_custom_model_needs_the_table_of_moved_modules(root):
    copy = shutil.copytree(CURRENT, root / "without-finder")
    with (copy / "celeriac/moved.py").open("a") as file:
        file.write("def install_finder(): pass\n")
    answers, errors = read_with(copy, root, "custom|model_linear")
    assert answers
    assert set(errors) == CUSTOM_CASES
    assert all("No module named 'celeriac.training'" in error for error in errors.values())


@pytest.mark.parametrize("version", RELEASES)
def test_the_artifacts_of_a_release_give_the_answers_that_it_gave(version, tmp_path):
    expected = write_with(unpack_release(version, tmp_path), tmp_path)
    answers, errors = read_with(CURRENT, tmp_path)
    assert errors == {}
    assert list_differences(answers, expected) == {}
    if version == "0.1.0":
        check_that_the_custom_model_needs_the_table_of_moved_modules(tmp_path)


def test_the_latest_release_reads_what_this_code_writes(tmp_path):
    expected = write_with(CURRENT, tmp_path)
    for module in pkgutil.iter_modules(transforms.__path__, "celeriac.transforms."):
        importlib.import_module(module.name)  # Registers its kind.
    kinds = {json.loads(file.read_text())["kind"] for file in tmp_path.rglob("transform.json")}
    assert kinds == set(transforms.KINDS) - {"as_trained"}  # That one is stored in a deployment's sidecar.
    answers, errors = read_with(unpack_release(LATEST, tmp_path), tmp_path)
    assert errors == {}
    assert list_differences(answers, expected) == {}


def test_every_local_trainer_and_transform_has_a_case():
    names = {
        manifest["algo_name"].removeprefix("algo_local_")
        for manifest in registry.manifests()
        if manifest["algo_name"].startswith("algo_local_")
        and any(port["type"] in ("Model", "Transform") for port in manifest["outputs"])
    }
    assert names - {*released_artifacts.TRAINERS, *released_artifacts.TRANSFORMS} == {"load_model"}
