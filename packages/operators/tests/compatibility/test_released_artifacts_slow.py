"""Workers of the previous release run beside new ones, so they must read new artifacts. Its code comes from git."""

import importlib
import json
import pkgutil
import re
import subprocess

from artifact_trials import CURRENT, REPOSITORY, SOURCES, list_differences, read_answers, read_with, run_with
from celeriac import transforms


def unpack_previous_release(folder):
    commit = re.search(r"previousRelease = '(\w+)'", (REPOSITORY / "test/upgrade/version.ts").read_text())[1]
    archive = subprocess.check_output(["git", "archive", commit, SOURCES], cwd=REPOSITORY)
    subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True)
    return folder / SOURCES


def test_the_latest_release_reads_what_this_code_writes(tmp_path):
    run_with(CURRENT, "write", tmp_path)
    assert any(not any(view.parent.glob("*.parquet")) for view in tmp_path.rglob("_view"))
    for module in pkgutil.iter_modules(transforms.__path__, "celeriac.transforms."):
        importlib.import_module(module.name)  # Registers its kind.
    kinds = {json.loads(file.read_text())["kind"] for file in tmp_path.rglob("transform.json")}
    assert kinds == set(transforms.KINDS) - {"as_trained"}  # That one is stored in a deployment's sidecar.
    answers = read_with(unpack_previous_release(tmp_path), tmp_path)
    assert list_differences(answers, read_answers(tmp_path, "expected")) == []
