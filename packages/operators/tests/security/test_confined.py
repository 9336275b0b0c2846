"""Operators do not see the secrets of the data directory, where the system can hide them."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from celeriac import confined

# What an algorithm of somebody's own would try: the names, the token, an artifact to write.
LOOK = """
import json, os, sys
from pathlib import Path
from celeriac import confined
directory = Path(sys.argv[1])
os.chdir(directory)
if not confined.can_hide(directory):
    sys.exit(3)
confined.hide(directory)
(directory / "artifacts" / "new").write_text("kept")
print(json.dumps({
    "names": sorted(os.listdir(directory)),
    "here": sorted(os.listdir(".")),
    "token": (directory / "token").exists(),
    "table": (directory / "artifacts" / "table").read_text(),
}))
"""

LOOK_LATER = """
import sys
from pathlib import Path
from celeriac import confined
directory = Path(sys.argv[1])
confined.hide(directory)
print("hidden", flush=True)
print(*(name for name in input().split() if (directory / name).exists()), end="")
"""


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    made = tmp_path / "data"
    for folder in ("pglite", "artifacts", "algorithms", "demo/pglite"):
        (made / folder).mkdir(parents=True)
    for name in ("token", "token.server", "login.json", "pglite.lock", "pglite.lock.1", "rows.csv", "artifacts/table"):
        (made / name).write_text("x")
    made.chmod(0o700)
    return made


def test_an_operator_sees_artifacts_and_files_but_no_secrets(directory):
    environment = {**os.environ, "PYTHONPATH": str(Path(confined.__file__).parents[1])}
    command = [sys.executable, "-c", LOOK, str(directory)]
    ended = subprocess.run(command, capture_output=True, text=True, env=environment, check=False)
    if ended.returncode == 3:
        pytest.skip("needs user namespaces")
    assert ended.stderr == ""
    seen = json.loads(ended.stdout)
    visible = ["algorithms", "artifacts", "rows.csv"]
    assert seen == {"names": visible, "here": visible, "token": False, "table": "x"}
    assert (directory / "artifacts" / "new").read_text() == "kept"
    assert (directory / "token").read_text() == "x"


def test_the_artifacts_of_a_new_installation_have_a_place(tmp_path):
    if not confined.can_hide(tmp_path):
        pytest.skip("needs user namespaces")
    assert [entry.name for entry in tmp_path.iterdir()] == ["artifacts"]


def test_nothing_is_laid_over_a_folder_that_others_may_enter(directory):
    assert confined.is_own(directory)
    directory.chmod(0o755)
    assert not confined.is_own(directory)
    assert not confined.is_own(directory / "token")


def test_top_level_files_added_later_stay_hidden_until_a_restart(directory):
    if not confined.can_hide(directory):
        pytest.skip("needs user namespaces")
    environment = {**os.environ, "PYTHONPATH": str(Path(confined.__file__).parents[1])}
    command = [sys.executable, "-c", LOOK_LATER, str(directory)]
    added = "later.csv artifacts/later"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment) as first:
        assert first.stdout.readline() == "hidden\n"
        for name in added.split():
            (directory / name).write_text("x")
        assert first.communicate(added)[0] == "artifacts/later"
    assert subprocess.check_output(command, input=added, text=True, env=environment) == f"hidden\n{added}"
