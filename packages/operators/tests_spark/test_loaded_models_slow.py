"""Registered and imported models are scored on executors that do not have Celeriac."""

from __future__ import annotations

import importlib.util
import sys

import numpy as np
import pyarrow as pa
import pytest
import sklearn
from sklearn.compose import make_column_transformer
from sklearn.ensemble import RandomForestClassifier
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder

from celeriac.errors import AlgorithmNotFound, InvalidInput, InvalidParams
from model_tables import close_to
from uploads import imported

RANDOM = np.random.default_rng(1)
AMOUNTS = RANDOM.uniform(1, 100, 90)
ROWS = pa.table(
    {
        "a.b": AMOUNTS,
        "visits": [None if row % 9 == 0 else row % 7 for row in range(90)],
        "city": RANDOM.choice(["Bonn", "京", "Bern"], 90).tolist(),
        "y": np.where(AMOUNTS + RANDOM.normal(0, 20, 90) > 50, "bad", "good").tolist(),
    }
)
FEATURES = ROWS.drop_columns("y").to_pandas()
STEP = "def run(inputs, params):\n    return inputs[0].assign(root=inputs[0]['a.b'] ** 0.5)\n"


def load(workspace, uri):
    pins = {"model:m": {"name": "m", "version": 1, "uri": uri}}
    return workspace.run("algo_local_load_model", {"model": "m"}, datasets=pins).out()


def register(workspace, steps, algorithm, **params):
    table = workspace.table(ROWS)
    for name, step_params in steps:
        table = workspace.run(f"algo_local_{name}", step_params, table).out()
    model = workspace.run(f"algo_local_model_{algorithm}", {"y_col": "y", **params}, table).out()
    return load(workspace, workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model).out()["uri"])


def import_regression(workspace, estimator=None):
    fitted = (estimator or LinearRegression()).fit(FEATURES[["a.b"]], AMOUNTS * 2)
    return load(workspace, imported(workspace, fitted).model.uri)


def assert_scored_alike(workspace, model, **params):
    dc, local = workspace.twins("model_predict", params, workspace.table_in_parts(ROWS, 40), model)
    assert dc.table().schema.types == local.table().schema.types
    assert dc.table().column_names == local.table().column_names
    assert dc.columns() == close_to(local.columns())
    assert dc.metrics == local.metrics
    for fact in ("score_column", "prediction_column", "positive", "classes", "task", "model", "prepared_columns"):
        assert dc.sidecar().get(fact) == local.sidecar().get(fact)
    return dc


@pytest.mark.parametrize(
    ("steps", "algorithm"),
    [
        (
            [
                ("fill_missing", {"strategy": "drop"}),
                ("one_hot", {"columns": ["city"]}),
                ("scale", {}),
                ("label_encode", {"columns": ["y"]}),
            ],
            "knn",
        ),
        ([], "hist_gbdt"),
        ([("binning", {"y_col": "y"})], "scorecard"),
    ],
)
def test_a_registered_model_repeats_its_preparation(workspace, steps, algorithm):
    assert_scored_alike(workspace, register(workspace, steps, algorithm), batch_rows=7)


def test_a_python_step_of_the_model_needs_the_permission_for_python(workspace, monkeypatch):
    model = register(workspace, [("python", {"code": STEP, "row_wise": True})], "2c_l", x_cols=["root"])
    with pytest.raises(InvalidParams, match="adding python to CELERIAC_SPARK_ALLOW"):
        assert_scored_alike(workspace, model)
    monkeypatch.setenv("CELERIAC_SPARK_ALLOW", "python")
    assert_scored_alike(workspace, model, keep_cols=["root", "y"])


def test_an_imported_pipeline_answers_as_scikit_learn_does(workspace):
    columns = make_column_transformer((OneHotEncoder(), ["city"]), (SimpleImputer(), ["a.b", "visits"]))
    pipeline = make_pipeline(columns, RandomForestClassifier(5, random_state=0)).fit(FEATURES, ROWS["y"].to_pylist())
    model = load(workspace, imported(workspace, pipeline).model.uri)
    scored = assert_scored_alike(workspace, model, threshold=0.3, keep_cols=["y"]).columns()
    assert scored["predict_probability_good"] == pytest.approx(pipeline.predict_proba(FEATURES)[:, 1])
    assert workspace.run("algo_dc_model_predict", {}, workspace.table(ROWS[:0]), model).metrics == {"rows": 0}


def test_a_row_that_the_model_refuses_fails_for_good_in_the_words_of_the_local_operator(workspace):
    with pytest.raises(InvalidInput, match=r"^the model refuses rows\[1\]: Input X contains NaN"):
        workspace.run("algo_dc_model_predict", {}, workspace.table({"a.b": [1, None]}), import_regression(workspace))


def test_another_version_of_a_library_on_the_executors_is_named(workspace, monkeypatch):
    installed = sklearn.__version__
    monkeypatch.setattr("sklearn.__version__", "0.99")
    message = (
        f"^the model needs scikit-learn 0.99, but .* on the executor .* has {installed}; install scikit-learn==0.99"
    )
    with pytest.raises(AlgorithmNotFound, match=message):
        assert_scored_alike(workspace, import_regression(workspace))


def test_a_package_that_the_executors_lack_is_named(workspace, monkeypatch, tmp_path):
    file = tmp_path / "house_models.py"
    file.write_text("from sklearn.linear_model import LinearRegression\nclass Line(LinearRegression): ...\n")
    spec = importlib.util.spec_from_file_location("house_models", file)
    monkeypatch.setitem(sys.modules, "house_models", module := importlib.util.module_from_spec(spec))
    spec.loader.exec_module(module)
    with pytest.raises(AlgorithmNotFound, match=r"^the package house_models is not installed for .* on the executor"):
        assert_scored_alike(workspace, import_regression(workspace, module.Line()))
