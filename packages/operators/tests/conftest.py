"""Fixtures of all tests."""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings
from threadpoolctl import threadpool_limits

from sql_servers import Server, open_server
from wheels import index_variables, write_wheel
from workspace import Workspace

REPOSITORY = Path(__file__).parents[3]

# How long an example takes says what else the machine does, not whether the code is right.
settings.register_profile("patient", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("patient")


@pytest.fixture(scope="session", autouse=True)
def one_thread() -> Iterator[None]:
    """As in the process pool. Threads that wait for each other are slow on a machine with other work."""
    with threadpool_limits(1):
        yield


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    """An empty artifact root and a way to run operators in it."""
    return Workspace(tmp_path)


@pytest.fixture(scope="session", params=["postgresql", "mysql", "sqlite"])
def sql_server(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with open_server(request.param, tmp_path_factory.mktemp("sql")) as server:
        yield server


@pytest.fixture
def db(sql_server: Server, workspace: Workspace) -> Server:
    """An empty database of each kind, which operators know as the connection `shop`."""
    sql_server.reset(workspace)
    return sql_server


@pytest.fixture(scope="session")
def data_sets(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the real data sets of `test/data`, unpacked, and the document that reads one of them."""
    folder = tmp_path_factory.mktemp("data-sets")
    for file in (REPOSITORY / "test" / "data").iterdir():
        if file.suffix == ".gz":
            (folder / file.stem).write_bytes(gzip.decompress(file.read_bytes()))
        elif file.suffix == ".yaml":
            (folder / file.name).write_bytes(file.read_bytes())
    return folder


@pytest.fixture(scope="session")
def wheel_folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Two versions of `rates`, which depends on `units`. Tests share the environments that are built from it."""
    folder = tmp_path_factory.mktemp("index") / "wheels"
    folder.mkdir()
    write_wheel(folder, "units", "1.0", {"units.py": "ONE = 1"})
    for version in (2, 3):
        write_wheel(
            folder, "rates", f"{version}.0", {"rates.py": f"from units import ONE\nRATE = {version} * ONE"}, ["units"]
        )
    return folder


@pytest.fixture
def wheels(wheel_folder: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The only source of packages for this test."""
    for name, value in index_variables(wheel_folder).items():
        monkeypatch.setenv(name, value)
    return wheel_folder
