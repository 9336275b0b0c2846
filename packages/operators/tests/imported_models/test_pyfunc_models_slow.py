"""Models that real MLflow saved answer as `mlflow.pyfunc.load_model(...).predict` does. It installs mlflow-skinny."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pytest

from celeriac.errors import InvalidInput, OperatorError
from uploads import imported
from workspace import Workspace

SAVING = Path(__file__).parents[4] / "test" / "e2e" / "mlflow" / "pyfunc_models.py"


@pytest.fixture(scope="module")
def saved(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("pyfunc")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(folder / "environments"))
        subprocess.run([sys.executable, SAVING, folder], check=True)
        yield folder


def direct(saved: Path, name: str) -> tuple[list[dict[str, Any]], list[Any]]:
    found = json.loads((saved / "answers.json").read_text())[name]
    return found["rows"], found["predictions"]


def results(answers: list[dict[str, Any]]) -> list[Any]:
    return [answer["predict_result"] for answer in answers]


@pytest.mark.parametrize(
    "name", ["from-code", "array", "series", "dict", "tensor", "types", "records", "words", "wrapper"]
)
def test_requests_and_tables_get_the_answers_of_mlflow(workspace: Workspace, saved: Path, name: str) -> None:
    rows, wanted = direct(saved, name)
    if isinstance(wanted, dict):
        wanted = pd.DataFrame(wanted).to_dict("records")
    deployment = imported(workspace, saved / name)
    assert results(deployment.predict(rows)) == wanted

    data_id = workspace.dataset("rows", pd.DataFrame(rows).to_csv(index=False))
    params = {"data_id": data_id, "deployment": deployment.model.uri, "batch_rows": 2}
    scored = workspace.run("algo_local_model_batch_predict", params).columns()["predict_result"]
    assert [json.loads(each) if isinstance(wanted[0], dict | list) else each for each in scored] == wanted


def test_load_model_and_predict_write_a_column_for_each_output(workspace: Workspace, saved: Path) -> None:
    rows, wanted = direct(saved, "from-code")
    deployment = imported(workspace, saved / "from-code")
    assert [(spec["name"], spec["type"], spec.get("integer")) for spec in deployment.signature] == [
        ("amount", "number", None),
        ("count", "number", True),
        ("city", "string", None),
    ]
    workspace.datasets["model:price"] = {"uri": deployment.model.uri, "name": "price", "version": 1}
    model = workspace.run("algo_local_load_model", {"model": "price"}).out()
    for count in 3, 0:
        table = workspace.table(pa.Table.from_pylist(rows).slice(0, count))
        scored = workspace.run("algo_local_model_predict", {}, table, model).columns()
        assert scored["predict_result_price"] == [each["price"] for each in wanted[:count]]
        assert scored["predict_result_band"] == [each["band"] for each in wanted[:count]]


def test_a_sample_stands_in_for_a_signature(workspace: Workspace, saved: Path) -> None:
    rows, wanted = direct(saved, "unsigned")
    with pytest.raises(InvalidInput, match=r"has no signature.*--sample"):
        imported(workspace, saved / "unsigned")
    deployment = imported(workspace, saved / "unsigned", pd.DataFrame(rows).assign(y=wanted), expected_col="y")
    assert results(deployment.predict(rows)) == wanted


def test_a_model_of_numbers_is_checked_and_watched_as_a_regression(workspace: Workspace, saved: Path) -> None:
    rows, wanted = direct(saved, "array")
    sample = pd.DataFrame(rows * 40).assign(y=wanted * 40)
    assert (
        imported(workspace, saved / "array", sample, expected_col="y").model.sidecar["score_histogram"]["rows"] == 120
    )
    with pytest.raises(InvalidInput, match="differ from the expected ones in 120 of 120 rows"):
        imported(workspace, saved / "array", sample.assign(y=sample.y + 0.01), expected_col="y")


def test_telemetry_is_off(workspace: Workspace, saved: Path) -> None:
    rows, _ = direct(saved, "telemetry")
    assert results(imported(workspace, saved / "telemetry").predict(rows[:1])) == [["true", True]]


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("centred", "instead of -0.5 when a row comes alone"),
        ("summed", "one answer for each row, but it returned 1 for"),
    ],
)
def test_a_model_that_mixes_rows_is_refused(workspace: Workspace, saved: Path, name: str, message: str) -> None:
    with pytest.raises(InvalidInput, match=message):
        imported(workspace, saved / name)


def test_an_error_names_the_row_and_the_line_of_the_model(workspace: Workspace, saved: Path) -> None:
    rows, wanted = direct(saved, "from-code")
    cause, bad = "pricing.py, line 12: ValueError: no rate for this city", [rows[0], rows[1] | {"city": "raise"}]
    with pytest.raises(InvalidInput, match=f"fails on row 2 of the sample: {cause}$"):
        imported(workspace, saved / "from-code", pd.DataFrame(bad))
    deployment = imported(workspace, saved / "from-code")
    with pytest.raises(InvalidInput, match=rf"rows\[1\]: {cause}$"):
        deployment.predict(bad)
    with pytest.raises(OperatorError, match="SIGKILL") as caught:
        deployment.predict([rows[0] | {"city": "die"}])
    assert caught.value.code == "TASK_PROCESS_DIED"
    assert results(deployment.predict(rows)) == wanted


def test_a_missing_module_is_named(workspace: Workspace, saved: Path, tmp_path: Path) -> None:
    copy = Path(shutil.copytree(saved / "from-code", tmp_path / "copy"))
    (copy / "code" / "fees.py").write_text("import absent_module")
    with pytest.raises(InvalidInput, match=r"fees.py, line 1: .*'absent_module'; save the model with it in pip_req"):
        imported(workspace, copy)


def test_the_flavor_option_runs_a_native_model_through_mlflow(workspace: Workspace, saved: Path) -> None:
    rows, wanted = direct(saved, "native")
    with pytest.raises(OperatorError, match=r"module fees is not installed.*--flavor python_function"):
        imported(workspace, saved / "native")
    assert results(imported(workspace, saved / "native", flavor="python_function").predict(rows)) == wanted
