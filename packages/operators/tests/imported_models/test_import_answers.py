"""An imported model answers as its library does, and its signature says what it takes."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest
from scipy import sparse
from sklearn.calibration import CalibratedClassifierCV
from sklearn.cluster import KMeans
from sklearn.compose import make_column_transformer
from sklearn.ensemble import HistGradientBoostingRegressor, IsolationForest, VotingClassifier
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.frozen import FrozenEstimator
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import FixedThresholdClassifier, GridSearchCV
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import FunctionTransformer, OneHotEncoder, StandardScaler
from sklearn.svm import SVC

from celeriac.errors import InvalidInput, InvalidParams
from celeriac.runtime.extras import import_extra
from celeriac.serving.deployments import Deployment
from uploads import CODES, IS_WIDE, MIXED, MODELS, SPECIES, PetalArea, X, imported
from workspace import Workspace

# The order of the categories is not the alphabet's, so that codes made anew would be wrong.
CATEGORICAL = MIXED.astype({"species": pd.CategoricalDtype(["virginica", "setosa", "versicolor"])})
WITH_GAPS = CATEGORICAL.mask(np.arange(600).reshape(150, 4) % 7 == 0)


def assert_answers(deployment: Deployment, rows: pd.DataFrame, labels: Any, probabilities: Any = None) -> None:
    answers = deployment.predict(rows.to_dict("records"))
    assert [answer["predict_result"] for answer in answers] == pytest.approx(np.ravel(labels).tolist(), abs=1e-12)
    if probabilities is not None:
        served = [list(answer["probabilities"].values()) for answer in answers]
        np.testing.assert_allclose(served, probabilities, rtol=0, atol=1e-7)


def inputs_of(deployment: Deployment) -> list[tuple[Any, ...]]:
    return [tuple(value for key, value in spec.items() if key != "observed") for spec in deployment.signature]


def test_a_pipeline_tells_its_text_columns_and_those_it_imputes_or_drops(workspace: Workspace) -> None:
    text = make_pipeline(SimpleImputer(strategy="most_frequent"), OneHotEncoder())
    columns = make_column_transformer((text, ["species"]), (StandardScaler(), [2]))
    pipeline = make_pipeline(columns, LogisticRegression()).fit(MIXED, IS_WIDE)
    deployment = imported(workspace, pipeline)
    assert inputs_of(deployment) == [("petal_length", "number", False), ("species", "string", True)]
    assert deployment.signature[1]["observed"]["categories"] == ["setosa", "versicolor", "virginica"]
    rows = MIXED.assign(species=MIXED.species.mask(MIXED.index % 5 == 0))
    assert_answers(deployment, rows, pipeline.predict(rows), pipeline.predict_proba(rows))
    with pytest.raises(InvalidInput, match=r"rows\[1\]: Found unknown categories \['rose'\]"):
        deployment.predict([[1, "setosa"], [1, "rose"], [1, "tulip"]])


@pytest.mark.parametrize(
    ("estimator", "rows", "target", "keys"),
    [
        (SVC(), X, SPECIES, []),
        (KMeans(3, random_state=0), X, None, ["cluster"]),
        (IsolationForest(n_estimators=2, random_state=0), X, None, []),
        (GridSearchCV(Ridge(), {"alpha": [1]}, cv=2), X, CODES, []),
        (HistGradientBoostingRegressor(max_iter=3), WITH_GAPS, X.petal_width, []),
        (
            FixedThresholdClassifier(LogisticRegression(), threshold=0.9),
            X,
            IS_WIDE > 0,
            ["predict_probability", "probabilities"],
        ),
    ],
)
def test_every_kind_of_estimator_is_served(
    workspace: Workspace, estimator: Any, rows: pd.DataFrame, target: Any, keys: list[str]
) -> None:
    deployment = imported(workspace, estimator.fit(rows, target))
    assert_answers(deployment, rows, estimator.predict(rows))
    assert list(deployment.predict(rows[:1].to_dict("records"))[0]) == ["predict_result", *keys]


def test_a_pipeline_on_raw_text_takes_one_column(workspace: Workspace) -> None:
    pipeline = make_pipeline(TfidfVectorizer(), LogisticRegression()).fit(SPECIES, IS_WIDE)
    deployment = imported(workspace, pipeline, inputs=["species"])
    assert_answers(deployment, MIXED, pipeline.predict(SPECIES), pipeline.predict_proba(SPECIES))


def test_a_transformer_of_the_user_gets_the_columns_of_the_sample(workspace: Workspace) -> None:
    pipeline = make_pipeline(PetalArea(), Ridge()).fit(X, CODES)
    assert_answers(imported(workspace, pipeline, X[:3]), X, pipeline.predict(X))


def test_a_sample_names_the_columns_and_is_the_reference_of_drift(workspace: Workspace) -> None:
    model = LogisticRegression().fit(X.to_numpy(), IS_WIDE)
    sample = X.assign(score=model.predict_proba(X.to_numpy())[:, 0])
    deployment = imported(workspace, model, sample, expected_col="score", classes=["thin", "wide"], positive="thin")
    assert_answers(deployment, X, np.array(["thin", "wide"])[model.predict(X.to_numpy())])
    assert deployment.model.sidecar["score_histogram"]["rows"] == 150
    assert deployment.model.sidecar["score_histogram"]["source"] == "sample"
    assert [histogram["name"] for histogram in deployment.model.sidecar["input_histograms"]] == list(X)


@pytest.mark.parametrize(("objective", "ending"), [("binary:logistic", "json"), ("multi:softmax", "ubj")])
def test_xgboost_keeps_its_categories_and_its_best_round(
    workspace: Workspace, tmp_path: Path, objective: str, ending: str
) -> None:
    target = IS_WIDE.to_numpy() if ending == "json" else CODES
    model = import_extra("xgboost").XGBClassifier(objective=objective, enable_categorical=True, early_stopping_rounds=2)
    model.fit(WITH_GAPS, target, eval_set=[(WITH_GAPS, target[::-1])], verbose=False)
    model.save_model(tmp_path / f"model.{ending}")
    for deployment in imported(workspace, tmp_path / f"model.{ending}", may_run_code=False), imported(workspace, model):
        assert_answers(deployment, WITH_GAPS, model.predict(WITH_GAPS), model.predict_proba(WITH_GAPS))


def test_lightgbm_keeps_its_categories_and_the_blanks_in_names(workspace: Workspace) -> None:
    rows = WITH_GAPS.rename(columns={"sepal_width": "sepal width"})
    model = import_extra("lightgbm").LGBMRegressor(n_estimators=5, verbose=-1, n_jobs=1).fit(rows, X.petal_width)
    assert model.feature_importances_[3] > 0
    for saved in model.booster_.model_to_string().encode(), model:
        assert_answers(imported(workspace, saved, rows[:5].astype({"species": object})), rows, model.predict(rows))


def test_onnx_with_an_input_for_each_column(workspace: Workspace) -> None:
    deployment = imported(workspace, MODELS / "columns.onnx", MIXED[:3], may_run_code=False)
    assert inputs_of(deployment)[2:] == [("petal_length", "number", False), ("species", "string", False)]
    feed = {name: MIXED[[name]].to_numpy(object if name == "species" else np.float32) for name in MIXED}
    session = import_extra("onnxruntime").InferenceSession(MODELS / "columns.onnx")
    assert_answers(deployment, MIXED, *session.run(None, feed))


def test_a_network_of_mlflow_with_external_weights_that_takes_one_row(workspace: Workspace) -> None:
    deployment = imported(workspace, MODELS / "mlflow-onnx", inputs=list(X), may_run_code=False)
    session = import_extra("onnxruntime").InferenceSession(MODELS / "mlflow-onnx" / "model.onnx")
    assert_answers(deployment, X, [session.run(None, {"x": [row]}) for row in X.to_numpy(np.float32)])


def test_the_signature_of_mlflow_names_the_columns(workspace: Workspace, tmp_path: Path) -> None:
    directory = shutil.copytree(MODELS / "mlflow-sklearn", tmp_path / "top" / "model")
    columns = make_column_transformer((OneHotEncoder(), [3]), remainder="passthrough")
    pipeline = make_pipeline(columns, Ridge()).fit(MIXED.to_numpy(), X.petal_width)
    import_extra("skops.io").dump(pipeline, directory / "model.skops")
    archive = Path(shutil.make_archive(str(tmp_path / "model"), "zip", directory.parent))
    assert_answers(imported(workspace, archive), MIXED, pipeline.predict(MIXED.to_numpy()))


@pytest.mark.parametrize("count", [0, 150])
def test_a_data_set_is_scored_in_a_batch(workspace: Workspace, count: int) -> None:
    model = SVC().fit(X, SPECIES)
    data_id = workspace.dataset("iris", X[:count].to_csv(index=False))
    params = {"data_id": data_id, "deployment": imported(workspace, model).model.uri}
    scored = workspace.run("algo_local_model_batch_predict", params).columns()
    assert scored["predict_result"] == model.predict(X)[:count].tolist()


STORES = pd.DataFrame({"store": CODES + 101, "visits": np.arange(150) % 7})


@pytest.mark.parametrize("how", [{"sample": STORES}, {"inputs": ["store:integer"]}, {}])
def test_an_input_that_a_pipeline_turns_into_text_is_an_integer(workspace: Workspace, how: dict[str, Any]) -> None:
    as_text = FunctionTransformer(pd.DataFrame.astype, kw_args={"dtype": str})
    encoder = make_pipeline(as_text, OneHotEncoder(handle_unknown="ignore"))
    columns = make_column_transformer((encoder, ["store"]), remainder="passthrough")
    pipeline = make_pipeline(columns, LogisticRegression()).fit(STORES, IS_WIDE)
    deployment = imported(workspace, pipeline, **how)
    assert [spec.get("integer") for spec in deployment.signature] == [True, None]
    assert_answers(deployment, STORES, pipeline.predict(STORES), pipeline.predict_proba(STORES))
    assert deployment.predict([[103, 0.5], [None, 1]])[0] == deployment.predict([[103, 0.5]])[0]
    with pytest.raises(InvalidParams, match=r"rows\[0\].store: expected integer, got 1.5"):
        deployment.predict([[1.5, 1]])
    params = {"data_id": workspace.dataset("stores", STORES.to_csv(index=False)), "deployment": deployment.model.uri}
    scored = workspace.run("algo_local_model_batch_predict", params).columns()
    assert scored["predict_probability"] == pytest.approx(pipeline.predict_proba(STORES)[:, 1])


@pytest.mark.parametrize(
    "wrap",
    [
        lambda pipeline: CalibratedClassifierCV(pipeline, cv=2),
        lambda pipeline: CalibratedClassifierCV(FrozenEstimator(pipeline), cv=2),
        FixedThresholdClassifier,
        lambda pipeline: VotingClassifier([("a", pipeline), ("b", pipeline)], voting="soft"),
    ],
)
def test_a_wrapped_pipeline_needs_no_sample(workspace: Workspace, wrap: Any) -> None:
    columns = make_column_transformer((OneHotEncoder(handle_unknown="ignore"), ["species"]), ("passthrough", [2]))
    model = wrap(make_pipeline(columns, LogisticRegression()).fit(MIXED, IS_WIDE)).fit(MIXED, IS_WIDE)
    deployment = imported(workspace, model)
    assert [spec[:2] for spec in inputs_of(deployment)] == [("petal_length", "number"), ("species", "string")]
    assert_answers(deployment, MIXED, model.predict(MIXED), model.predict_proba(MIXED))


@pytest.mark.parametrize("has_flag", [False, True])
def test_lightgbm_with_an_ordered_category(workspace: Workspace, has_flag: bool) -> None:
    ordered = pd.CategoricalDtype(["virginica", "setosa", "versicolor"], ordered=True)
    rows = MIXED.astype({"species": ordered}).assign(side=pd.Categorical(["a", "b"] * 75))
    if has_flag:  # Its values could be the codes of the species.
        rows.insert(0, "flag", np.arange(150) // 4 % 2)
    model = import_extra("lightgbm").LGBMRegressor(n_estimators=5, verbose=-1, n_jobs=1).fit(rows, CODES == 1)
    sample = rows[:5].astype({"species": object, "side": object}) if has_flag else None
    for saved in model.booster_.model_to_string().encode(), model:
        assert_answers(imported(workspace, saved, sample), rows, model.predict(rows))
        if has_flag:
            with pytest.raises(InvalidInput, match="does not say which columns its categories belong to"):
                imported(workspace, saved)


@pytest.mark.parametrize("is_binary", [False, True])
def test_xgboost_that_was_trained_on_a_sparse_matrix(workspace: Workspace, is_binary: bool) -> None:
    random = np.random.default_rng(0)
    values = (random.random((400, 4)) < 0.4) * (1.0 if is_binary else random.random((400, 4)) + 0.5)
    target, rows = values[:, 0] + values[:, 1] > values[:, 2] + 0.7, pd.DataFrame(values).add_prefix("x")
    classifier = import_extra("xgboost").XGBClassifier(n_estimators=10, n_jobs=1)
    model = classifier.fit(sparse.csr_matrix(values), target.astype(int))
    saved, chances = model.get_booster().save_raw("json"), model.predict_proba(sparse.csr_matrix(values))
    for sample in None, rows:
        with pytest.raises(InvalidInput, match=r"trained on a sparse matrix.*--zeros missing"):
            imported(workspace, saved, sample)
    for deployment in (
        imported(workspace, model, zeros="missing"),
        imported(workspace, saved, rows.assign(score=chances[:, 1]), expected_col="score"),
    ):
        assert_answers(deployment, rows, chances.argmax(axis=1), chances)
    for dense_rows, has_sample in (rows, True), (rows + random.normal(size=rows.shape), False):
        with_gaps = dense_rows.mask(random.random(rows.shape) < 0.1)
        dense = classifier.fit(with_gaps, target.astype(int))
        deployment = imported(workspace, dense, with_gaps if has_sample else None)
        assert_answers(deployment, rows, dense.predict(rows), dense.predict_proba(rows))


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ("params: null", "params: null", None),
        ("predict_fn: predict", "predict_fn: predict_proba", "predict_fn=predict_proba"),
        ("params: null", """params: '[{"name": "iteration_range", "default": [0, 2]}]'""", "iteration_range=[0, 2]"),
    ],
)
def test_settings_that_only_mlflow_applies_get_a_warning(workspace, tmp_path, monkeypatch, old, new, named):
    directory = shutil.copytree(MODELS / "mlflow-sklearn", tmp_path / "model")
    (directory / "MLmodel").write_text((directory / "MLmodel").read_text().replace(old, new))
    pipeline = make_pipeline(make_column_transformer((OneHotEncoder(), [3]), remainder="passthrough"), Ridge())
    import_extra("skops.io").dump(pipeline.fit(MIXED.to_numpy(), X.petal_width), directory / "model.skops")
    warnings = {}
    monkeypatch.setattr("celeriac.context.Context.warn", lambda _, code, text: warnings.update({code: text}))
    imported(workspace, directory)
    assert ("ignored_settings" in warnings) == bool(named)
    assert not named or (named in warnings["ignored_settings"] and "python_function" in warnings["ignored_settings"])


def test_a_classifier_keeps_the_method_that_mlflow_would_call(workspace, tmp_path):
    directory = shutil.copytree(MODELS / "mlflow-sklearn", tmp_path / "model")
    (directory / "MLmodel").write_text((directory / "MLmodel").read_text().replace("fn: predict", "fn: predict_proba"))
    pipeline = make_pipeline(make_column_transformer((OneHotEncoder(), [3])), LogisticRegression())
    import_extra("skops.io").dump(pipeline.fit(MIXED.to_numpy(), IS_WIDE), directory / "model.skops")
    assert imported(workspace, directory).model.sidecar["predict_fn"] == "predict_proba"
