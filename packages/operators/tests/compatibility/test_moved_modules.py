"""Imports and pickles that name the modules of a release resolve, wherever the code is now."""

import importlib
import os
import pickle
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from celeriac import moved
from celeriac.data.files.file_set import FileSet
from celeriac.serving.deployments import Deployment

PACKAGE = Path(moved.__file__).parent


def run_python(code, sources=PACKAGE.parent):
    env = os.environ | {"PYTHONPATH": str(sources)}
    ended = subprocess.run([sys.executable, "-c", code], env=env, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stderr
    return ended.stdout.split()


def test_every_moved_module_imports_under_its_former_name():
    names = run_python("""
import importlib
from celeriac.moved import MODULES
print(*(importlib.import_module("celeriac." + name).__name__ for name in MODULES))
""")
    assert names == [f"celeriac.{name}" for name in moved.MODULES.values()]


def test_each_form_of_import_gives_the_one_current_module():
    names = run_python("""
import celeriac.files.doubts
import celeriac.reading as renamed
from celeriac import registry
from celeriac.artifacts import uris
from celeriac.files import formats
import sys
for module in (celeriac.files.doubts, renamed, registry, uris, formats):
    assert module is sys.modules[module.__name__]
    print(module.__spec__.name.removeprefix("celeriac."))
""")
    assert names == ["data.files.doubts", "tabular.reading", "manifests.registry", "storage.uris", "data.files.formats"]


def test_a_pickle_finds_a_class_under_its_released_name():
    assert pickle.loads(b"cceleriac.artifacts.deployments\nDeployment\n.") is Deployment
    assert pickle.loads(b"cceleriac.files.file_set\nFileSet\n.") is FileSet


def test_a_folder_that_an_upgrade_left_behind_does_not_hide_the_package(tmp_path):
    copy = shutil.copytree(PACKAGE, tmp_path / "celeriac", ignore=shutil.ignore_patterns("__pycache__"))
    (copy / "files/__pycache__").mkdir(parents=True)
    assert run_python("from celeriac import files; print(files.__name__)", tmp_path) == ["celeriac.data.files"]


def test_a_misspelt_name_is_reported_as_it_was_written():
    with pytest.raises(ModuleNotFoundError, match=r"'celeriac\.files\.doubt'"):
        importlib.import_module("celeriac.files.doubt")


def test_no_source_file_takes_the_name_of_a_moved_module():
    places = [PACKAGE / name.replace(".", "/") for name in moved.MODULES]
    assert [each for each in places if each.with_suffix(".py").exists() or (each / "__init__.py").exists()] == []


def test_threads_can_import_an_old_name_at_once():
    names = run_python("""
from concurrent.futures import ThreadPoolExecutor
import celeriac.artifacts
def load(_):
    from celeriac.artifacts.deployments import Deployment
    return Deployment.__name__
print(*ThreadPoolExecutor(8).map(load, range(8)))
""")
    assert names == ["Deployment"] * 8


def test_an_older_package_that_takes_over_a_spark_executor_keeps_its_modules(tmp_path):
    (tmp_path / "celeriac").mkdir()
    for name in ("__init__", "reading"):
        (tmp_path / f"celeriac/{name}.py").touch()
    names = run_python(f"""
import sys, celeriac
earlier = [sys.modules.pop(name) for name in list(sys.modules) if name.startswith("celeriac")]
sys.path.insert(0, {str(tmp_path)!r})
import celeriac.reading
print(celeriac.reading.__name__)
""")
    assert names == ["celeriac.reading"]
