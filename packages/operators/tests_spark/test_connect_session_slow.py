"""The life of an attempt's Connect session. A run with a classic session leaves this file out."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest
from pyspark.sql import SparkSession

from celeriac.errors import OperatorError, PlatformUnavailable, describe
from celeriac.runner.operator_task import execute
from celeriac.spark import session
from spark_workspace import SparkWorkspace


def test_a_session_has_the_task_s_id_and_tag_and_ends_with_the_attempt(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture
) -> None:
    monkeypatch.setenv("CELERIAC_SPARK_ALLOW", "python")
    params = {"code": "def run(spark, inputs, params):\n    print(spark.session_id, *spark.getTags())\n    1 / 0"}
    task, before = workspace.task("algo_dc_python", params), SparkSession.getActiveSession()
    with pytest.raises(OperatorError, match="ZeroDivisionError"):
        execute(task)
    assert capsys.readouterr().out.split() == [task["spark"]["session_id"], task["spark"]["tag"]]
    assert SparkSession.getActiveSession() is before
    with pytest.raises(PlatformUnavailable, match="SESSION_CLOSED"):
        execute(task)


def test_a_server_that_is_away_is_worth_another_attempt(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(session.RETRIES, "max_retries", 1)
    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        workspace = SparkWorkspace(tmp_path, f"sc://127.0.0.1:{deaf.getsockname()[1]}")
        with pytest.raises(PlatformUnavailable, match="Connection refused") as caught:
            workspace.run("algo_dc_select_columns", {}, workspace.table({"a": [1]}))
    error = describe(caught.value)
    assert (error["code"], error["retryable"]) == ("EXECUTOR_UNAVAILABLE", True)
