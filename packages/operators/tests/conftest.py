"""Fixtures of all tests."""

from __future__ import annotations

import contextlib
import gc
import gzip
import os
import secrets
import sys
import warnings
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings
from threadpoolctl import threadpool_limits

from machine import mark_missing_library
from s3_servers import Proxy, run_minio, run_proxy
from sql_servers import Server, open_server
from wheels import index_variables, write_wheel
from workspace import Workspace

REPOSITORY = Path(__file__).parents[3]

# How long an example takes says what else the machine does, not whether the code is right.
settings.register_profile("patient", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("patient")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    return mark_missing_library((yield))


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report():
    return mark_missing_library((yield))


def pytest_collection_finish():
    """Every full collection would otherwise search all imported libraries and collected tests for garbage."""
    gc.freeze()


@pytest.fixture(scope="session", autouse=True)
def one_thread() -> Iterator[None]:
    """As in the process pool. Threads that wait for each other are slow on a machine with other work."""
    with threadpool_limits(1):
        yield


@pytest.fixture(scope="session", autouse=True)
def no_fsync() -> Iterator[None]:
    """An operator syncs about ten files, which shows only after a power cut. `fstat` still rejects a closed file."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(os, "fsync", os.fstat)
        yield


@pytest.fixture(autouse=True)
def no_stray_warnings(request: pytest.FixtureRequest) -> Iterator[None]:
    """Fails a unit test after it has ended, because an `error` filter would raise inside the product.

    Only fixed examples on CI's platform are checked. A warning that CI cannot see must not fail a newcomer's run.
    """
    is_checked = request.path.name.endswith("_unit.py") and not request.node.get_closest_marker("hypothesis")
    if not is_checked or (sys.platform, sys.version_info[:2]) != ("linux", (3, 11)):
        yield
        return
    with warnings.catch_warnings(record=True) as caught:
        yield
    for each in caught:
        warnings.showwarning(each.message, each.category, each.filename, each.lineno)
    stray = [each.message for each in caught if issubclass(each.category, (UserWarning, RuntimeWarning))]
    assert not stray, "fix the cause, or name the warning in this test's pytest.mark.filterwarnings"


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    """An empty artifact root and a way to run operators in it."""
    return Workspace(tmp_path)


@pytest.fixture(scope="session")
def minio(tmp_path_factory: pytest.TempPathFactory) -> Iterator[int]:
    """The port of a MinIO server. Tests that use it belong in a `*_journey.py`."""
    with run_minio(tmp_path_factory.mktemp("minio")) as port:
        yield port


@pytest.fixture
def aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Hides the AWS settings of this machine. Nothing listens at the endpoint."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", str(tmp_path / "credentials"))
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")


@pytest.fixture
def proxy(minio: int, aws: None, monkeypatch: pytest.MonkeyPatch) -> Iterator[Proxy]:
    """Sends this test's S3 requests through a proxy to MinIO."""
    with run_proxy(minio) as running:
        monkeypatch.setenv("AWS_ENDPOINT_URL", running.url)
        monkeypatch.setenv("AWS_ACCESS_KEY_ID", "test-key")
        monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", "test-secret")
        yield running


@pytest.fixture
def on_s3(proxy: Proxy, tmp_path: Path) -> Workspace:
    """As `workspace`, with the artifact root on MinIO."""
    return Workspace(tmp_path, f"s3://celeriac/root-{secrets.token_hex(4)}")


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


@pytest.fixture
def check_in_process(monkeypatch):
    """The serving check starts no interpreter, which takes a second for each version."""
    monkeypatch.setattr("celeriac.algorithms.algo_local_model_deploy.start_interpreter", contextlib.nullcontext)


@pytest.fixture
def no_drift_refit(monkeypatch):
    """Deploy does not train the model again on folds, which only its drift reference needs."""
    monkeypatch.setattr("celeriac.drift.reference.can_refit", lambda *_: False)


@pytest.fixture
def no_import_check(monkeypatch):
    """A build starts no interpreter to import pandas. Use it only for private environments in which nothing runs."""
    monkeypatch.setattr("celeriac.environments.build._Builder._check_imports", lambda *_: [])
