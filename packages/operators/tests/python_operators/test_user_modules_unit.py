"""The traces that a step's imports leave in the process."""

import sys

import pytest

from celeriac.runtime import user_code
from celeriac.steps.modules import UserModules


@pytest.mark.parametrize("between", ["pass", "importlib.invalidate_caches()", "sys.path_importer_cache.clear()"])
def test_no_finder_of_a_bundle_outlives_its_activation(monkeypatch, between):
    monkeypatch.setattr(user_code, "_was_loaded", True)
    code = f"import importlib, sys, first\n{between}\nsys.path.insert(0, './lib')\nimport second"
    modules = UserModules({"code": code, "file": None, "files": {"first.py": "", "lib/second.py": ""}})
    before = set(sys.path_importer_cache)
    with modules.active():
        modules.import_entry()
        assert "./lib" in sys.path_importer_cache
    modules.close()
    assert set(sys.path_importer_cache) <= before
    assert not {"first", "second"} & sys.modules.keys()
