"""What cannot be imported is refused with its cause, and code runs only for those who may bring code."""

from __future__ import annotations

import io
import os
import pickle
import re
import shutil
import sys
import zipfile
from pathlib import Path
from typing import Any

import pytest
import sklearn
from sklearn.linear_model import Ridge
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

from celeriac.errors import AlgorithmNotFound, InvalidInput
from celeriac.imported import archives
from celeriac.runtime.extras import import_extra
from uploads import CODES, MODELS, SPECIES, PetalArea, X, imported
from workspace import Workspace

RIDGE = Ridge().fit(X, CODES)
ONNX = (MODELS / "iris.onnx").read_bytes()


def zipped(files: dict[str, str | bytes]) -> bytes:
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return content.getvalue()


WRONG_FILES = {
    "not a model in a known format": b"a,b\n1,2\n",
    "cannot be read as ONNX": ONNX[:300],
    "Unsupported model IR version: 99": b"\x08\x63" + ONNX[2:],
    "cannot be read as joblib or pickle": pickle.dumps(RIDGE)[:100],
    "cannot be read as LightGBM (it is truncated)": b"tree\nversion=v4\n",
    "cannot be read as XGBoost": b'{"learner": {}}',
    "holds a StandardScaler, which cannot predict": StandardScaler(),
    "give it real rows (--sample)": MODELS / "columns.onnx",
    "its Ridge was never fitted": Ridge(),
    "does not say which columns": make_pipeline(PetalArea(), Ridge()).fit(X, CODES),
    "gives 4 values for a row": Ridge().fit(X, X),
    "of the script that trained it": b"\x80\x02c__main__\nown_step\n.",
    "no files named MLmodel": zipped({"a": ""}),
    '"../a" leads out': zipped({"../a": ""}),
    '"../model" leads out': zipped({"MLmodel": "flavors: {onnx: {data: ../model}}"}),
    "has the flavors pytorch": zipped({"MLmodel": "flavors: {pytorch: {}}"}),
    '"model.skops", which is not in the directory': MODELS / "mlflow-sklearn",
}


@pytest.mark.parametrize("message", WRONG_FILES)
def test_a_wrong_file_is_told_in_one_line(workspace: Workspace, message: str) -> None:
    with pytest.raises(InvalidInput, match=rf"\A.*{re.escape(message)}.*\Z"):
        imported(workspace, WRONG_FILES[message])


MISFITS = {
    'did you mean "sepal_width"': (RIDGE, None, {"inputs": ["sepal_with:number"]}),
    'no column "petal_width"': (RIDGE, X.iloc[:, :3], {}),
    "fails on row 3 of the sample: Input X contains NaN": (RIDGE, X.mask(X == 4.7), {}),
    "in 150 of 150 rows": (RIDGE, X.assign(y=RIDGE.predict(X) + 1e-3), {"expected_col": "y"}),
    "instead of setosa": (ONNX, X.iloc[:, ::-1].assign(y=SPECIES), {"expected_col": "y"}),
    "4 columns without names, but 5 are offered": (ONNX, X.assign(y=1), {}),
    "has 3 classes": (ONNX, None, {"classes": ["a", "b"]}),
    'no class "rose"': (ONNX, None, {"positive": "rose"}),
}


@pytest.mark.parametrize("message", MISFITS)
def test_what_does_not_fit_the_model_is_refused(workspace: Workspace, message: str) -> None:
    model, sample, params = MISFITS[message]
    with pytest.raises(InvalidInput, match=message):
        imported(workspace, model, sample, **params)


def test_a_pickle_is_not_opened_without_the_right_whatever_it_is_called(workspace: Workspace, tmp_path: Path) -> None:
    class MakesDirectory:
        def __reduce__(self) -> tuple[Any, ...]:
            return os.mkdir, (str(tmp_path / "ran"),)

    code = pickle.dumps(MakesDirectory())
    misnamed = zipped({"MLmodel": "flavors: {onnx: {data: model.onnx}}", "model.onnx": code})
    for content in code, misnamed, import_extra("skops.io").dumps(RIDGE):
        with pytest.raises(InvalidInput, match="only an admin"):
            imported(workspace, content, may_run_code=False)
    assert not (tmp_path / "ran").exists()
    with pytest.raises(InvalidInput, match="cannot predict"):
        imported(workspace, code)
    assert (tmp_path / "ran").exists()


def test_onnx_reads_no_weights_from_outside_the_upload(
    workspace: Workspace, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    weights = next((MODELS / "mlflow-onnx").glob("*.data"))
    graph = (weights.parent / "model.onnx").read_bytes()
    shutil.copy(weights, tmp_path / weights.name[3:])
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    monkeypatch.chdir(weights.parent)
    for content in graph, graph.replace(weights.name.encode(), f"../{weights.name[3:]}".encode()):
        with pytest.raises(InvalidInput, match="cannot be read as ONNX"):
            imported(workspace, content)


def test_an_archive_is_not_unpacked_beyond_the_limit(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(archives, "MOST_BYTES", 1_500)
    with pytest.raises(InvalidInput, match="the archive holds more than"):
        imported(workspace, MODELS / "mlflow-onnx")


def test_a_missing_extra_names_the_command(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    for content, module, extra in (
        (ONNX, "onnxruntime", "onnx"),
        (b"\x80\x02cxgboost\nBooster\n.", "xgboost", "boosting"),
    ):
        monkeypatch.setitem(sys.modules, module, None)
        with pytest.raises(AlgorithmNotFound, match=f"celeriac setup --extra {extra}"):
            imported(workspace, content)


@pytest.mark.parametrize("writer", ["pickle", "skops.io"])
def test_another_scikit_learn_needs_consent(workspace: Workspace, monkeypatch: pytest.MonkeyPatch, writer: str) -> None:
    with monkeypatch.context() as patch:
        patch.setattr("sklearn.base.__version__", "1.0.2")
        content = import_extra(writer).dumps(RIDGE)
    with pytest.raises(InvalidInput, match=f"scikit-learn 1.0.2 .* {sklearn.__version__}.*--allow-other-version"):
        imported(workspace, content)
    deployment = imported(workspace, content, allow_other_version=True)
    assert deployment.model.sidecar["library_versions"]["trained_with"] == "1.0.2"


@pytest.mark.parametrize(("form", "major"), [("json", b"9"), ("ubj", b"\x09")])
def test_a_newer_xgboost_needs_consent(workspace: Workspace, form: str, major: bytes) -> None:
    content = import_extra("xgboost").XGBRegressor(n_estimators=1).fit(X, CODES).get_booster().save_raw(form)
    newer = re.sub(rb'(version":\[|version\[#L.{8}i).', lambda found: found[1] + major, bytes(content))
    with pytest.raises(InvalidInput, match="saved with xgboost 9"):
        imported(workspace, newer)
