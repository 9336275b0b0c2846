"""A version keeps its answers when libraries, files, devices or other callers change, or it says what differs."""

from __future__ import annotations

import importlib
import shutil
import sys
import zipfile

import numpy as np
import pandas as pd
import pytest
from sklearn.linear_model import Ridge

from celeriac.errors import InvalidParams
from celeriac.serving.deployments import Deployment
from returned_models import MODEL, ROWS, STEP, deploy, list_warnings, store, train
from uploads import CODES, X, imported
from wheels import index_variables, write_wheel

pytestmark = pytest.mark.usefixtures("check_in_process")

# No training row is large enough to reach the import, and the module is not named like its package.
FEE = """
def fee(amount):
    if amount < 1000:
        return amount
    from tariff import FEE
    return FEE
class Fees:
    def predict(self, rows):
        return rows.amount.map(fee)
def train(rows):
    return Fees()
def run(inputs, params):
    return inputs[0].assign(amount=inputs[0].amount.map(fee))
"""


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Replaces packages of the worker, and forgets their modules as a restart does."""
    wheels, site = tmp_path / "wheels", tmp_path / "site-packages"
    wheels.mkdir()
    site.mkdir()
    monkeypatch.syspath_prepend(site)
    for name, value in index_variables(wheels).items():
        monkeypatch.setenv(name, value)
    for number in (1, 2):
        code = f"import levy\nFEE = {number}00.0 + levy.LEVY"
        write_wheel(wheels, "py_tariff", f"{number}.0", {"tariff.py": code}, ["levy"])
        write_wheel(wheels, "levy", f"{number}.0", {"levy.py": f"LEVY = {number}"})

    def replace(version):
        shutil.rmtree(site)
        for wheel in wheels.glob(f"*-{version}-*"):
            with zipfile.ZipFile(wheel) as files:
                files.extractall(site)
        for name in ("tariff", "levy"):
            sys.modules.pop(name, None)
        importlib.invalidate_caches()

    replace("1.0")
    yield replace
    replace("1.0")


def ask(version, **row):
    served = Deployment.load(version.out()["uri"])
    return served.predict([row])[0]["predict_result"], served.changed


def fit_line(workspace, code, rows=None):
    rows = store(workspace, ROWS[["amount"]].assign(cost=ROWS.amount) if rows is None else rows)
    prepared = workspace.run(STEP, {"code": code, "row_wise": True, "target": "cost"}, rows)
    assert list_warnings(prepared) == []
    return workspace.run("algo_local_model_linear", {"y_col": "cost"}, prepared.out())


def test_versions_keep_their_answers_after_an_upgrade_or_name_the_difference(workspace, install, tmp_path):
    versions = [deploy(workspace, each) for each in (train(workspace, None, code=FEE), fit_line(workspace, FEE))]
    install("2.0")
    for version in versions:
        assert ask(version, amount=5000) == (pytest.approx(101, abs=0.1), [])
        assert version.raw["deployment"]["library_versions"]["py_tariff"] == "1.0"
    shutil.rmtree(tmp_path / "environments")
    next(tmp_path.glob("wheels/py_tariff-1.0*")).unlink()
    for version in versions:
        changed = ["levy is 2.0, not 1.0", "py-tariff is 2.0, not 1.0"]
        assert ask(version, amount=5000) == (pytest.approx(202, abs=0.1), changed)


def test_a_library_that_is_imported_by_a_computed_name_is_recorded(workspace, install):
    trained = train(workspace, "Own(lambda f: f.amount * __import__('tar' + 'iff').FEE)")
    assert deploy(workspace, trained).raw["deployment"]["library_versions"]["py_tariff"] == "1.0"


def test_an_imported_pickle_names_an_upgrade_of_its_library(workspace, monkeypatch):
    served = imported(workspace, Ridge().fit(X, CODES))
    assert served.changed == []
    monkeypatch.setattr("sklearn.__version__", "99.0")
    assert Deployment.load(served.model.uri).changed[0].startswith("scikit-learn is 99.0, not 1.")


def test_a_rerun_names_the_libraries_that_changed(workspace, install):
    def run(name, code, attempt):
        done = workspace.run(STEP, {"code": code}, store(workspace, ROWS), operator_id=name, attempt=attempt)
        return [each["message"] for each in done.raw.get("warnings", [])]

    unrelated = "def run(inputs, params): return inputs[0]"
    assert run("fees", FEE, 1) == run("other", unrelated, 1) == []
    install("2.0")
    assert "py-tariff is 2.0, not 1.0" in run("fees", FEE, 3)[0]
    assert run("fees", FEE, 4) == run("other", unrelated, 2) == []


@pytest.mark.parametrize("place", ["model", "operator", "environment"])
def test_a_file_outside_the_version_is_reported_when_it_changes(workspace, tmp_path, wheels, place):
    file = tmp_path / "factor.txt"
    file.write_text("1")
    factor = f"np.loadtxt({str(file)!r})"
    if place == "operator":
        trained = fit_line(workspace, f"import numpy as np\ndef run(inputs, params): return inputs[0] * {factor}")
    else:
        requirements = ["rates==2.0"] if place == "environment" else []
        trained = train(workspace, f"Own(lambda f: f.amount * {factor})", requirements=requirements)
    version = deploy(workspace, trained)
    (finding,) = version.raw["deployment"]["serving_check"]["findings"]
    assert f"reads {file}, which" in finding["message"]
    loaded = Deployment.load(version.out()["uri"])
    file.write_text("1")
    assert loaded.changed == []
    file.write_text("10")
    assert loaded.changed == ask(version, amount=1)[1] == ["the file factor.txt differs"]


@pytest.mark.parametrize(
    ("fill", "is_nullable"),
    [("fillna(7)", True), ("fillna(f.amount.mean())", False), ("ffill()", False), ("bfill()", False)],
)
def test_a_null_is_refused_if_other_rows_would_change_its_answer(workspace, fill, is_nullable):
    filled = f"f.amount.{fill}.fillna(0)"
    code = f"def run(inputs, params):\n    f = inputs[0]\n    return f.assign(amount={filled})"
    for trained in (train(workspace, f"Own(lambda f: {filled} > 30)"), fit_line(workspace, code)):
        assert deploy(workspace, trained).raw["deployment"]["signature"]["inputs"][0]["nullable"] is is_nullable


@pytest.mark.parametrize("dtype", ["float32", "float64"])
def test_rounding_of_float32_is_not_a_dependence_on_other_rows(workspace, dtype):
    wave = "np.sin(inputs[0].amount).astype('float32') + np.float32(len(inputs[0]) % 7 * 1e-6)"
    code = f"import numpy as np\ndef run(inputs, params): return inputs[0].assign(wave=({wave}).astype('{dtype}'))"
    rows = pd.DataFrame({"amount": np.arange(60) * np.pi / 4, "cost": np.sin(np.arange(60) * np.pi / 4) * 1000})
    assert deploy(workspace, fit_line(workspace, code, rows)).raw["deployment"]["serving_check"]["status"] == "passed"


def test_a_dependence_on_other_rows_is_found_in_tiny_values(workspace):
    tiny = "((f.amount - f.amount.mean()) * 1e-8).astype('float32')"
    code = f"def run(inputs, params):\n    f = inputs[0]\n    return f.assign(tiny={tiny})"
    done = workspace.run(STEP, {"code": code, "row_wise": True}, workspace.table({"amount": [1.0, 2.0, 7.0]}))
    assert 'another "tiny"' in done.raw["warnings"][0]["message"]
    for answer in (tiny, f"[dict(large=5.5, tiny=n) for n in {tiny}]"):
        with pytest.raises(InvalidParams, match="alone or among other rows"):
            train(workspace, f"Own(lambda f: {answer})")


def test_a_real_dependence_on_other_rows_is_shown_with_both_values(workspace):
    code = "def run(inputs, params): return inputs[0].assign(size=len(inputs[0]) + 0.5).astype('float32')"
    done = workspace.run(STEP, {"code": code, "row_wise": True}, workspace.table({"x": [1.0, 2.0]}))
    assert "1.5 instead of 2.5" in done.raw["warnings"][0]["message"]


# These files pickle a tensor as PyTorch does: through a function that takes no `map_location`.
TORCH = {
    "__init__.py": """
import os
from . import storage
class Tensor:
    def __init__(self, place): self.place = place
    def __reduce__(self): return storage._load_from_bytes, (self.place.encode(),)
def load(file, map_location=None, weights_only=True):
    place = map_location or file.read().decode()
    if place != "cpu" and "HAS_GPU" not in os.environ:
        raise RuntimeError("Attempting to deserialize object on a CUDA device")
    return Tensor(place)
""",
    "storage.py": "import io, torch\ndef _load_from_bytes(content): return torch.load(io.BytesIO(content))",
}


def test_tensors_of_a_gpu_load_on_a_worker_without_one(workspace, tmp_path, monkeypatch):
    (folder := tmp_path / "site-packages" / "torch").mkdir(parents=True)
    for name, code in TORCH.items():
        (folder / name).write_text(code)
    monkeypatch.syspath_prepend(folder.parent)
    monkeypatch.setenv("HAS_GPU", "1")
    try:
        version = deploy(workspace, train(workspace, "Own(recall, weights=__import__('torch').Tensor('cuda:0'))"))
        monkeypatch.delenv("HAS_GPU")
        assert ask(version, amount=3) == (3, [])
    finally:
        for name in ("torch", "torch.storage"):
            sys.modules.pop(name, None)


def test_a_version_has_the_parameters_of_its_estimator_but_no_text_of_own_classes(workspace):
    piped = train(workspace, "make_pipeline(Ridge(alpha=3, solver='svd')).fit(rows[NUMBERS], rows.cost)")
    params = deploy(workspace, piped).raw["deployment"]["params"]
    assert (params["ridge__alpha"], params["ridge__solver"]) == (3, "svd")
    own = train(workspace, "Own(recall, get_params=lambda: {'depth': 2, 'login': 'sesame'})")
    assert own.sidecar()["params"] == {"depth": 2}


@pytest.mark.parametrize(
    ("path", "save"),
    [
        ("m.json", "import xgboost; m = xgboost.XGBRegressor(n_estimators=2).fit(X, y); m.save_model(path)"),
        ("m.txt", "import lightgbm; m = lightgbm.train({}, lightgbm.Dataset(X, y), 2); m.save_model(path)"),
    ],
)
def test_a_script_may_save_any_format_that_an_import_takes(workspace, tmp_path, path, save):
    names = {"X": ROWS[["amount"]], "y": ROWS.cost, "path": str(tmp_path / path)}
    exec(save, names)
    code = f"import shutil; shutil.copy({names['path']!r}, '.')"
    trained = train(workspace, None, code=code, function=None, script=True, outputs=[MODEL | {"path": path}])
    assert ask(deploy(workspace, trained), amount=ROWS.amount[0])[0] == pytest.approx(names["m"].predict(names["X"])[0])


def test_a_returned_file_in_no_known_format_is_refused(workspace):
    with pytest.raises(InvalidParams, match="not a model in a known format"):
        train(workspace, "rows.to_csv('m.json') or 'm.json'")


def test_warnings_claim_no_more_than_is_known_about_the_code(workspace):
    assert list_warnings(train(workspace, "Own(lambda f: f.amount * 2)", store(workspace, ROWS[["amount"]]))) == []
    rows = workspace.run("algo_local_read_file", {"data_id": workspace.dataset("rows", ROWS.to_csv())}).out()
    trained = train(workspace, "Ridge().fit(rows[NUMBERS][:90], rows.cost[:90])", rows, target="cost")
    scored = workspace.run("algo_local_model_predict", {}, rows, trained.out()).out()
    (warning,) = workspace.run("algo_local_regression_eval", {"y_col": "cost"}, scored).raw["warnings"]
    assert "may have been trained" in warning["message"]
