"""The locks agree with pyproject.toml. `npm run lock:python` fixes a failure here."""

import itertools
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

FOLDER = Path(__file__).parents[2]
PROJECT = tomllib.loads((FOLDER / "pyproject.toml").read_text())["project"]
EXTRAS = PROJECT["optional-dependencies"]
SYSTEMS = [("linux", "x86_64"), ("linux", "aarch64"), ("darwin", "arm64"), ("darwin", "x86_64")]
MACHINES = [
    {"sys_platform": system, "platform_machine": cpu, "python_version": python, "python_full_version": f"{python}.0"}
    for (system, cpu), python in itertools.product(SYSTEMS, ["3.11", "3.12", "3.13", "3.14"])
]


def read_pins(*files):
    lines = [line for file in files for line in (FOLDER / file).read_text().splitlines()]
    return [Requirement(line) for line in lines if not line.startswith(("#", "--no-binary "))]


def select(requirements, machine):
    applying = [each for each in requirements if each.marker is None or each.marker.evaluate(machine)]
    return [(canonicalize_name(each.name), each.specifier) for each in applying]


@pytest.mark.parametrize("extra", [None, *(name for name in EXTRAS if EXTRAS[name])])
def test_a_requirement_is_pinned_within_its_range_and_only_where_it_applies(extra):
    # Only Celery's own workers need Celery, and other extras have their own cases.
    left_out = "celeriac" if extra else "celery"
    declared = [each for each in map(Requirement, EXTRAS.get(extra, PROJECT["dependencies"])) if each.name != left_out]
    names = {canonicalize_name(each.name) for each in declared}
    suffix = {None: "", "spark": "-spark-connect"}.get(extra, f"-{extra}")
    pins = read_pins("requirements.lock", f"requirements{suffix}.lock")
    for machine in MACHINES:
        pinned, wanted = dict(select(pins, machine)), dict(select(declared, machine))
        assert names & set(pinned) == set(wanted), machine
        for name, allowed in wanted.items():
            assert str(pinned[name]).removeprefix("==") in allowed, name


def test_no_two_locks_pin_a_package_differently_so_extras_can_be_combined():
    pins = read_pins(*FOLDER.glob("*.lock"))
    for machine in MACHINES:
        selected = set(select(pins, machine))
        assert selected == set(dict(selected).items()), machine


def test_locks_hold_exact_versions_and_no_address():
    for file in FOLDER.glob("*.lock"):
        assert "://" not in file.read_text()
        assert all([each.operator for each in pin.specifier] == ["=="] for pin in read_pins(file))
