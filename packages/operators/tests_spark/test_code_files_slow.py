"""Python that imports other files, and an operator's Spark properties. All attempts share this process."""

from __future__ import annotations

import hashlib
import json
import sys

import pytest

from celeriac.errors import InvalidParams, OperatorError
from spark_workspace import SparkWorkspace

ENTRY = """
import rates
from pyspark.sql import functions as F

def late(x):
    from lib.shift import OFFSET
    return rates.scale(x) + OFFSET

def run(spark, inputs, params):
    columns = F.udf(rates.scale, "long")("id"), F.udf(late, "long")("id"), F.lit(rates.FACTOR)
    return spark.range(1, 2).select(*columns).toDF("imported", "late", "driver")
"""


def list_files(factor: int) -> dict[str, str]:
    rates = f"FACTOR = {factor}\ndef scale(x):\n    return x * FACTOR\n"
    return {"job.py": ENTRY, "rates.py": rates, "lib/shift.py": f"OFFSET = {factor}0"}


def expected(factor: int) -> dict[str, list[int]]:
    return {"imported": [factor], "late": [11 * factor], "driver": [factor]}


def store_bundle(workspace: SparkWorkspace, files: dict[str, str]) -> str:
    content = json.dumps({"files": files}).encode()
    bundle = hashlib.sha256(content).hexdigest()
    (workspace.root / "bundles").mkdir(exist_ok=True)
    (workspace.root / "bundles" / f"{bundle}.json").write_bytes(content)
    return bundle


@pytest.fixture(autouse=True)
def _allow_python(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CELERIAC_SPARK_ALLOW", "python")


def test_each_attempt_runs_its_own_bundle_on_the_driver_and_in_udfs(workspace: SparkWorkspace) -> None:
    for factor in (2, 3, 2):
        bundle = store_bundle(workspace, {f"jobs/{name}": text for name, text in list_files(factor).items()})
        result = workspace.run("algo_dc_python", {"file": "jobs/job.py", "bundle": bundle})
        assert result.columns(0) == expected(factor)


def test_a_file_imports_its_neighbours_as_they_are_now(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CELERIAC_CODE_ROOTS", str(workspace.root))
    (workspace.root / "lib").mkdir()
    for factor in (4, 5):
        for name, text in list_files(factor).items():
            (workspace.root / name).write_text(text)
        assert workspace.run("algo_dc_python", {"file": str(workspace.root / "job.py")}).columns(0) == expected(factor)


def test_a_module_from_a_folder_that_the_code_adds_is_imported_again(workspace: SparkWorkspace) -> None:
    code = f"""
import sys
sys.path.insert(0, {str(workspace.root)!r})
import limits
def run(spark, inputs, params, ctx):
    ctx.value("most", limits.MOST)
"""
    for most in (1, 2):
        (workspace.root / "limits.py").write_text(f"MOST = {most}")
        assert workspace.run("algo_dc_python", {"code": code}).raw["values"] == {"most": most}
    assert str(workspace.root) not in sys.path


def test_an_error_names_the_file_of_the_bundle(workspace: SparkWorkspace) -> None:
    bundle = store_bundle(workspace, {"rates.py": "\n1 / 0"})
    with pytest.raises(OperatorError, match=r"^rates\.py, line 2: ZeroDivisionError"):
        workspace.run("algo_dc_python", {"code": "import rates", "bundle": bundle})


def test_a_bundle_needs_the_permission_for_python(workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("CELERIAC_SPARK_ALLOW")
    with pytest.raises(InvalidParams, match="CELERIAC_SPARK_ALLOW"):
        workspace.run("algo_dc_python", {"file": "job.py", "bundle": store_bundle(workspace, list_files(1))})


def test_conf_applies_to_the_session_and_nothing_is_ignored_silently(workspace: SparkWorkspace) -> None:
    name = "spark.sql.broadcastTimeout"
    code = {"code": f"def run(spark, inputs, params, ctx):\n    ctx.value('set', spark.conf.get('{name}'))"}
    result = workspace.run("algo_dc_python", code, conf={name: "777", "spark.executor.memory": "9g"})
    assert result.raw["values"] == {"set": "777"}
    warnings = [each["message"].partition(":")[0] for each in result.raw.get("warnings", [])]
    assert warnings == (["spark.executor.memory in conf is ignored"] if workspace.remote else [])
    with pytest.raises(OperatorError, match=r"conf cannot change spark\.sql\.session\.timeZone"):
        workspace.run("algo_dc_python", code, conf={"spark.sql.session.timeZone": "CET"})
