"""Objects that a Python step returns as models. Each is compared with the same training in plain Python."""

from __future__ import annotations

import hashlib
import importlib
import io
import json
import pickle
import shutil
import sys

import numpy as np
import pandas as pd
import pytest

from celeriac.errors import InvalidInput, OperatorError
from celeriac.imported.objects.archive import read_archive
from celeriac.imported.objects.model import StoredObject
from celeriac.sdk.estimators import export_estimator
from celeriac.serving.deployments import Deployment
from celeriac.storage import uris
from returned_models import MODEL, NEW, ROWS, STEP, list_warnings, store, train, write_code
from uploads import MIXED, MODELS, X, imported


def train_plainly(expression, rows=ROWS):
    exec(write_code(expression), names := {})
    model = names["train"](rows.copy())
    return model.unwrap() if hasattr(model, "unwrap") else model


def deploy(workspace, trained, report=None):
    result = workspace.run("algo_local_model_deploy", {"name": "own", "sample_rows": 5}, trained.out(), report)
    assert result.raw["deployment"]["serving_check"]["findings"] == []
    return result


def serve(deployment, rows=NEW):
    return pd.DataFrame(deployment.predict(rows[[each["name"] for each in deployment.signature]].to_dict("records")))


def numbers(rows):
    return rows[["visits", "amount"]]


# The training, the features, and the rows as the object takes them.
OBJECTS = {
    "dicts": (
        "make_pipeline(DictVectorizer(), Ridge()).fit(rows[['city', 'amount']].to_dict('records'), rows.cost)",
        ["amount", "city"],
        lambda rows: rows[["city", "amount"]].to_dict("records"),
    ),
    "text without probabilities": (
        "Model.from_object(make_pipeline(TfidfVectorizer(), LinearSVC()).fit(rows.note, rows.y), features=['note'])",
        ["note"],
        lambda rows: rows.note,
    ),
    "a function and a threshold": (
        "FixedThresholdClassifier(make_pipeline(FunctionTransformer(double), LogisticRegression()), threshold=0.9)"
        ".fit(rows[NUMBERS], rows.y)",
        ["visits", "amount"],
        numbers,
    ),
    "a pipeline that drops the label": (
        "make_pipeline(make_column_transformer((OneHotEncoder(), ['city'])), LogisticRegression()).fit(rows, rows.y)",
        ["city"],
        lambda rows: rows,
    ),
    "clusters of an array": (
        "Model.from_object(KMeans(3, random_state=0).fit(rows[NUMBERS].to_numpy()), features=NUMBERS)",
        ["visits", "amount"],
        lambda rows: numbers(rows).to_numpy(),
    ),
    "a class that spells integers": (
        "Own(lambda f: f.city + f.visits.astype(str))",
        ["visits", "city"],
        lambda rows: rows,
    ),
    "a class that changes its input": (
        "Own(lambda f: f.pop('amount') > 50, predict_proba=lambda f: f.pop('amount').squeeze() / 100)",
        ["amount"],
        lambda rows: rows.copy(),
    ),
    "a column that only rare rows need": (
        "Own(lambda f: 2 * f.amount + (f.reindex(columns=['visits']).visits > 99))",
        ["amount", "visits"],
        lambda rows: rows,
    ),
    "a pipeline that selects its columns": (
        "Model.from_object(make_pipeline(FunctionTransformer(lambda f: f[NUMBERS]), Ridge()).fit(rows, rows.cost), "
        "features=NUMBERS)",
        ["amount", "visits"],
        lambda rows: rows,
    ),
    "lightgbm": (
        "__import__('lightgbm').LGBMClassifier(n_estimators=3, n_jobs=1, verbose=-1).fit(rows[NUMBERS], rows.y)",
        ["visits", "amount"],
        numbers,
    ),
}


@pytest.mark.parametrize("name", OBJECTS)
def test_the_predict_operator_gives_the_objects_own_answers(workspace, name):
    expression, features, prepare = OBJECTS[name]
    trained, own = train(workspace, expression), train_plainly(expression)
    assert [each["name"] for each in trained.sidecar()["features"]] == features
    assert list_warnings(trained) == (["leaking_feature"] if features == ["note"] else [])  # A note names its label.
    shuffled = store(workspace, NEW[features[::-1]])
    scored = workspace.run("algo_local_model_predict", {}, shuffled, trained.out()).columns()
    assert scored["predict_result"] == pytest.approx(own.predict(prepare(NEW)).tolist())
    if hasattr(own, "predict_proba"):
        chances = np.asarray(own.predict_proba(prepare(NEW))).reshape(len(NEW), -1)[:, -1]
        assert scored["predict_probability"] == pytest.approx(chances)


@pytest.mark.parametrize("name", ["text without probabilities", "clusters of an array"])
def test_a_deployment_gives_the_objects_own_answers(workspace, name):
    expression, _, prepare = OBJECTS[name]
    served = serve(Deployment.load(deploy(workspace, train(workspace, expression)).out()["uri"]))
    assert served.predict_result.tolist() == train_plainly(expression).predict(prepare(NEW)).tolist()


@pytest.mark.usefixtures("check_in_process")
def test_a_model_behind_a_transform_is_evaluated_watched_explained_and_loaded_again(workspace):
    scaled = workspace.run(
        "algo_local_derive", {"expressions": [{"name": "amount", "expression": "amount / 10"}]}, store(workspace, ROWS)
    )
    expression = "LogisticRegression().fit(rows[NUMBERS], rows.y)"
    trained, new = train(workspace, expression, scaled.out()), store(workspace, NEW)
    own = train_plainly(expression, ROWS.assign(amount=ROWS.amount / 10))
    expected = own.predict_proba(numbers(NEW.assign(amount=NEW.amount / 10)))[:, 1]

    def evaluate(table):
        scored = workspace.run("algo_local_model_predict", {}, table, trained.out())
        return workspace.run("algo_local_model_eval", {"y_col": "y"}, scored.out())

    assert list_warnings(evaluate(scaled.out())) == ["evaluated_on_training_rows"]
    deployed = deploy(workspace, trained, evaluate(new).out())
    assert deployed.sidecar()["score_histogram"]["source"] == "held_out"
    assert len(deployed.sidecar()["input_histograms"]) == 2
    deployment = Deployment.load(deployed.out()["uri"])
    assert serve(deployment).predict_probability.tolist() == pytest.approx(expected)
    (answer,) = deployment.predict([{"visits": 2, "amount": 30}], explain=True)
    assert answer["explanation"]["contributions"].keys() == {"visits", "amount"}
    importance = workspace.run("algo_local_permutation_importance", {"n_repeats": 1}, new, trained.out())
    assert all(row[1] > 0.01 for row in importance.chart("features")["rows"])
    workspace.datasets["model:own"] = {"uri": deployed.out()["uri"], "name": "own", "version": 1}
    loaded = workspace.run("algo_local_load_model", {"model": "own"})
    again = workspace.run("algo_local_model_predict", {}, new, loaded.out())
    assert again.columns()["predict_probability"] == pytest.approx(expected)


def test_a_deployment_outlives_its_step_and_bundle_and_keeps_callers_apart(workspace):
    files = {
        "job.py": "from rules import Rule\ndef run(inputs, params):\n    return Rule()\n",
        "rules.py": "from pathlib import Path\nclass Rule:\n    def predict(self, rows):\n"
        "        assert (rows.visits != 13).all(), 'unlucky'\n"
        "        return [{'code': Path(__file__).with_name('prefix.txt').read_text() + str(n)} for n in rows.visits]\n",
        "prefix.txt": "v",
    }
    bundle = hashlib.sha256(content := json.dumps({"files": files}).encode()).hexdigest()
    (workspace.root / "bundles").mkdir(parents=True)
    (workspace.root / "bundles" / f"{bundle}.json").write_bytes(content)
    params = {"file": "job.py", "bundle": bundle, "outputs": [MODEL]}
    uri = deploy(workspace, workspace.run(STEP, params, store(workspace, ROWS), operator_id="fit")).out()["uri"]
    for folder in ("bundles", "runs/run-1/fit"):
        shutil.rmtree(workspace.root / folder)
    deployment = Deployment.load(uri)
    answers = deployment.predict([[1], [1.5], [2]]) + deployment.predict([["9007199254740993"]])
    assert [each["predict_result"]["code"] for each in answers] == ["v1", "v1.5", "v2", "v9007199254740993"]
    with pytest.raises(InvalidInput, match=r"rows\[1\]: rules.py, line 4 .*unlucky"):
        deployment.predict([[1], [13]])
    download = uris.to_path(uri) / deployment.model.file
    assert imported(workspace, download).predict([[1]]) == answers[:1]
    with pytest.raises(InvalidInput, match="only an admin"):
        imported(workspace, download, may_run_code=False)


@pytest.mark.parametrize(
    ("container", "fitted_on", "warnings"),
    [("pandas", "X", []), ("numpy", "X", []), ("pandas", "X.to_numpy()", ["column_order"])],
)
def test_features_and_labels_may_come_on_separate_ports(workspace, container, fitted_on, warnings):
    inputs = [{"name": "y", "type": "Table", "as": "series"}, {"name": "X", "type": "Table", "as": container}]
    code = write_code(f"Ridge().fit({fitted_on}, y)", "y, X")
    params = {"code": code, "function": "train", "inputs": inputs, "outputs": [MODEL]}
    trained = workspace.run(STEP, params, store(workspace, ROWS[["cost"]]), store(workspace, numbers(ROWS)))
    assert (trained.sidecar()["target"], list_warnings(trained)) == ("cost", warnings)
    scored = workspace.run("algo_local_model_predict", {}, store(workspace, NEW), trained.out())
    own = train_plainly("Ridge().fit(rows[NUMBERS], rows.cost)")
    assert scored.columns()["predict_result"] == pytest.approx(own.predict(numbers(NEW)))


def test_a_booster_with_named_classes_is_a_classifier(workspace):
    matrix = "__import__('xgboost').DMatrix(rows[NUMBERS], rows.y == 'late', nthread=1)"
    booster = f"__import__('xgboost').train(dict(objective='binary:logistic', nthread=1), {matrix}, 3)"
    trained = train(workspace, f"Model.from_object({booster}, classes=['fine', 'late'])")
    scored = workspace.run("algo_local_model_predict", {}, store(workspace, NEW), trained.out()).columns()
    chances = train_plainly(booster).predict(train_plainly(matrix, NEW))
    assert scored["predict_probability"] == pytest.approx(chances)
    assert scored["predict_result"] == np.where(chances > 0.5, "late", "fine").tolist()


def test_a_step_without_inputs_returns_a_model(workspace):
    code = write_code("Ridge().fit([[0], [1]], [0, 1])", "")
    trained = workspace.run(STEP, {"code": code, "function": "train", "inputs": [], "outputs": [MODEL]})
    answers = Deployment.load(deploy(workspace, trained).out()["uri"]).predict([{"x0": 0.5}])
    assert answers == [{"predict_result": pytest.approx(0.5)}]


def test_a_later_step_gets_the_object_and_errors_name_its_line(workspace):
    expression = OBJECTS["a function and a threshold"][0]
    inputs = store(workspace, NEW), train(workspace, expression).out()

    def use(line):
        code = f"def use(rows, model):\n    return {line}\n"
        return workspace.run(STEP, {"code": code, "function": "use", "inputs": ["rows", MODEL]}, *inputs).columns()

    found = use("model.predict(rows).assign(own=model.unwrap().predict(rows[['visits', 'amount']]))")
    assert found["own"] == found["predict_result"] == train_plainly(expression).predict(numbers(NEW)).tolist()
    with pytest.raises(InvalidInput, match=r"^<code>, line 2 .*amount") as failure:
        use("model.predict(rows[['visits']])")
    assert failure.value.user_traceback.count('File "') == 1


def test_the_folder_of_an_mlflow_model_goes_through_the_importer(workspace, tmp_path):
    import skops.io

    fit = "make_pipeline(make_column_transformer((OneHotEncoder(), [3]), remainder='passthrough'), Ridge())"
    own = train_plainly(fit).fit(MIXED.to_numpy(), X.petal_width)
    folder = shutil.copytree(MODELS / "mlflow-sklearn", tmp_path / "logged")
    skops.io.dump(own, folder / "model.skops")
    trained = train(workspace, repr(str(folder)), store(workspace, MIXED.iloc[:, ::-1]))
    served = serve(Deployment.load(deploy(workspace, trained).out()["uri"]), MIXED)
    assert served.predict_result.tolist() == pytest.approx(own.predict(MIXED.to_numpy()))


def test_a_worker_with_another_library_and_no_index_must_give_the_recorded_answers(workspace, tmp_path, monkeypatch):
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.setenv("CELERIAC_ENVIRONMENTS_DIR", str(tmp_path / "environments"))
    trained = train(workspace, "Ridge().fit(rows[NUMBERS], rows.cost)")
    archive = read_archive(uris.to_path(trained.out()["uri"]) / "imported.object.zip")
    assert archive.manifest["libraries"].keys() == {"scikit-learn"}
    archive.manifest["libraries"]["scikit-learn"] = "1.0.99"
    assert "requirements" not in StoredObject(archive).start(may_substitute=True)
    archive.manifest["description"]["expected"][0] += 1
    with pytest.raises(InvalidInput, match="instead of"):
        StoredObject(archive).start(may_substitute=True)
    with pytest.raises(OperatorError, match=r"scikit-learn==1\.0\.99"):
        StoredObject(archive).start()
    archive.manifest.update(libraries={}, saved_with={"numpy": "9.0"})
    with pytest.raises(InvalidInput, match=r"saved with numpy 9\.0 and this is"):
        StoredObject(archive._replace(content=b"cnumpy._newer\narray\n.")).start()


@pytest.mark.parametrize(
    ("folder", "sample"), [("site-packages", None), ("site-packages", numbers(NEW)), ("src", None)]
)
@pytest.mark.filterwarnings("ignore:X has feature names, but Sub was fitted without:UserWarning")
def test_an_estimator_of_an_installed_package_is_registered_as_a_plain_pickle(tmp_path, monkeypatch, folder, sample):
    (tmp_path / folder).mkdir()
    (tmp_path / folder / "in_house.py").write_text("from sklearn.linear_model import Ridge\nclass Sub(Ridge): pass")
    monkeypatch.syspath_prepend(tmp_path / folder)
    try:
        model, file = importlib.import_module("in_house").Sub().fit(numbers(ROWS).to_numpy(), ROWS.cost), io.BytesIO()
        query, _ = export_estimator(model, file, sample, {})
        assert list(pickle.loads(file.getvalue()).coef_) == list(model.coef_)
        assert query == ({} if sample is None else {"expect": "celeriac_expected"})
    finally:
        del sys.modules["in_house"]
