"""One Spark for all tests.

By default a Connect server is started. TEST_SPARK_REMOTE names one that runs already (`sc://127.0.0.1:15002`), or is
`classic` for a session in this process, as a job of `spark-submit` has it.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest
from pyspark.sql import SparkSession

from connect_server import ENVIRONMENT, SETTINGS, connect_server
from spark_workspace import SparkWorkspace

# PySpark cannot have both kinds of session in one process.
collect_ignore = ["test_connect_session_slow.py"] if os.environ.get("TEST_SPARK_REMOTE") == "classic" else []


@pytest.fixture(scope="session")
def spark_remote(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str | None]:
    """The address of the Connect server; None with a classic session."""
    named, folder = os.environ.get("TEST_SPARK_REMOTE"), tmp_path_factory.mktemp("spark")
    if named == "classic":
        os.environ.update(ENVIRONMENT)
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(folder)  # Java leaves files where it was started.
            spark = SparkSession.builder.config(map=SETTINGS).getOrCreate()
        with spark:
            yield None
    elif named:
        yield named
    else:
        with connect_server(folder) as remote:
            yield remote


@pytest.fixture
def workspace(tmp_path: Path, spark_remote: str | None) -> SparkWorkspace:
    """An empty artifact root and a way to run local and Spark operators in it."""
    return SparkWorkspace(tmp_path, spark_remote)
