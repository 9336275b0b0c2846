"""Compares an installed wheel with pyproject.toml and the sources: `python check_wheel.py SITE_PACKAGES OPERATORS`."""

import base64
import hashlib
import sys
import tomllib
from importlib.metadata import distributions
from pathlib import Path

from packaging.requirements import Requirement

installed, operators = map(Path, sys.argv[1:])
(wheel,) = distributions(name="celeriac", path=[str(installed)])
project = tomllib.loads((operators / "pyproject.toml").read_text())["project"]
extras = {
    name: each
    for name, each in project["optional-dependencies"].items()
    if name != "test"
}


def select(requirements, **system):
    parsed = [
        each
        for each in map(Requirement, requirements)
        if not each.marker or each.marker.evaluate(system)
    ]
    return {str(each).partition(";")[0] for each in parsed}


def list_sources(folder):
    return {
        path.relative_to(folder)
        for path in folder.rglob("*")
        if path.is_file() and path.suffix != ".pyc"
    }


assert (wheel.version, wheel.metadata["Requires-Python"]) == (
    project["version"],
    project["requires-python"],
)
assert wheel.metadata.get_all("Provides-Extra") == list(extras)
assert wheel.entry_points.names == {"celeriac", *project["scripts"]}
for extra, added in {"": [], **extras}.items():
    for name in ("linux", "darwin"):
        wanted = select([*project["dependencies"], *added], sys_platform=name)
        assert select(wheel.requires, extra=extra, sys_platform=name) == wanted, (
            extra,
            name,
        )
for file in wheel.files:
    if file.hash:
        digest = hashlib.sha256(file.read_binary()).digest()
        assert (
            base64.urlsafe_b64encode(digest).decode().rstrip("=") == file.hash.value
        ), file
# Either copy may be sent to a cluster, so neither may hold anything of the platform.
for copy in ("celeriac", "celeriac_platform/packages/operators/src/celeriac"):
    assert list_sources(installed / copy) == list_sources(operators / "src/celeriac"), (
        copy
    )
