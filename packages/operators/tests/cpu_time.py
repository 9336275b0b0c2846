"""A pytest plugin that measures the CPU time of each test, here and in `tests_spark`."""

import os
from pathlib import Path

import pytest

REPOSITORY = Path(__file__).parents[3]
CPU_AT_START = pytest.StashKey[float]()


def read_cpu_seconds() -> float:
    """The CPU time of this process and of the children that it has waited for."""
    return sum(os.times()[:4])


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item):
    item.stash[CPU_AT_START] = read_cpu_seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item):
    """`npm test` reads these properties from the JUnit report, and lists the costliest files."""
    try:
        return (yield)
    finally:
        item.user_properties.append(("file", item.path.relative_to(REPOSITORY).as_posix()))
        item.user_properties.append(("cpu_seconds", read_cpu_seconds() - item.stash[CPU_AT_START]))
