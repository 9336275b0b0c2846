"""Contributions add up to the model's output, and equal those of an independent reference."""

from __future__ import annotations

import itertools
import math

import lightgbm
import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
import xgboost
from scipy.special import expit
from sklearn import ensemble, linear_model
from sklearn.compose import make_column_transformer
from sklearn.decomposition import PCA
from sklearn.impute import SimpleImputer
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

from celeriac.errors import InvalidInput, NotExplainable
from celeriac.serving.deployments import Deployment
from celeriac.serving.explaining.methods import find_method
from uploads import IS_WIDE, MODELS, PetalArea, X, imported

pytestmark = pytest.mark.usefixtures("no_drift_refit")

_random = np.random.default_rng(0)
ROWS = pd.DataFrame(
    {"age": _random.normal(40, 9, 240), "city": _random.choice(list("abcd"), 240), "debt": _random.normal(2, 1, 240)}
)
AMOUNT = ROWS.age / 9 + ROWS.debt * ROWS.city.map({"a": 1, "b": -1, "c": 2, "d": 0}) + _random.normal(0, 1, 240)
TARGETS = {
    "binary": np.where(AMOUNT > 5, "bad", "good"),
    "multi": np.digitize(AMOUNT, [4, 7]) * 10,
    "amount": AMOUNT.abs().to_numpy(),
}
SOME = ROWS[:12].to_dict("records")
NUMBERS = ROWS.assign(city=ROWS.city.map(ord).astype(float))
CATEGORIES = ROWS.assign(city=ROWS.city.astype("category"), debt=ROWS.debt.where(ROWS.debt > 1))


def train(workspace, algorithm, target, steps=(), **params):
    table = workspace.table(pa.Table.from_pandas(ROWS.assign(y=TARGETS[target])))
    for step, given in steps:
        table = workspace.run(f"algo_local_{step}", given, table).out()
    return workspace.run(f"algo_local_{algorithm}", {"y_col": "y", **params}, table)


def deploy(workspace, model, **params):
    return workspace.run("algo_local_model_deploy", {"sample_rows": 2, **params}, model.out()).out()["uri"]


def explain(deployment, rows, scale, columns=("age", "city", "debt")):
    """The contributions as an array, after checking that they add up to what the model answers."""
    answers = deployment.predict(rows, explain=True)
    explanations = [answer.pop("explanation") for answer in answers]
    assert answers == deployment.predict(rows)
    for answer, found in zip(answers, explanations, strict=True):
        assert (found["scale"], sorted(found["contributions"])) == (scale, sorted(columns))
        total = found["base"] + sum(found["contributions"].values())
        assert total == pytest.approx(found["output"])
        if scale == "margin":
            assert found["class"] == answer["predict_result"]
            continue
        key = {"value": "predict_result", "log_value": "predict_result", "points": "predict_points"}.get(scale)
        link = {"log_odds": expit, "log_value": math.exp}.get(scale, float)
        assert link(total) == pytest.approx(answer[key or "predict_probability"], rel=1e-5, abs=1e-6)
        if key is None:
            assert answer["probabilities"][str(found["class"])] == answer["predict_probability"]
    return np.array([[*(each["contributions"][name] for name in columns), each["base"]] for each in explanations])


def shapley_by_definition(tree, row):
    """Tries every subset of the features. An unknown feature follows both branches, by their training weight."""

    def expect(known, node=0):
        left, right, feature = tree.children_left[node], tree.children_right[node], tree.feature[node]
        if left < 0:
            return tree.value[node, 0, 0]
        if feature in known:
            is_left = tree.missing_go_to_left[node] if np.isnan(row[feature]) else row[feature] <= tree.threshold[node]
            return expect(known, left if is_left else right)
        weights = tree.weighted_n_node_samples
        return (weights[left] * expect(known, left) + weights[right] * expect(known, right)) / weights[node]

    count = len(row)
    subsets = [frozenset(s) for size in range(count + 1) for s in itertools.combinations(range(count), size)]
    worth = {subset: expect(subset) for subset in subsets}
    shares = [
        sum((worth[s | {i}] - worth[s]) / (count * math.comb(count - 1, len(s))) for s in subsets if i not in s)
        for i in range(count)
    ]
    return [*shares, worth[frozenset()]]


def test_tree_contributions_are_the_shapley_values():
    random = np.random.default_rng(1)
    x = random.normal(size=(150, 6)).astype(np.float32)
    y = x[:, 0] * x[:, 1] + np.abs(x[:, 2:]).sum(axis=1)
    x[random.random(x.shape) < 0.1] = np.nan
    forest = ensemble.RandomForestRegressor(3, random_state=0).fit(x, y, random.integers(1, 4, 150))
    expected = [np.mean([shapley_by_definition(t.tree_, row) for t in forest.estimators_], axis=0) for row in x[:6]]
    assert find_method(forest).contribute(x[:6], 0) == pytest.approx(np.array(expected), abs=1e-10)


def test_trees_without_a_split_contribute_nothing():
    forest = ensemble.RandomForestRegressor(2).fit([[0], [1]], [3, 3])
    assert find_method(forest).contribute(np.ones((1, 1)), 0).tolist() == [[0, 3]]


ENCODED = [("one_hot", {"columns": ["city"]}), ("standardize", {"columns": ["age"]})]
FEW = {"n_estimators": 4}
REGRESSION = FEW | {"task": "regression"}


@pytest.mark.parametrize(
    ("algorithm", "target", "params", "scale"),
    [
        ("2c_l", "binary", {"pre_value": "bad"}, "log_odds"),
        ("mc_l", "multi", {}, "margin"),
        ("linear", "amount", {}, "value"),
        ("svm", "binary", {"kernel": "linear"}, "log_odds"),
        ("forest", "binary", FEW | {"pre_value": "bad"}, "probability"),
        ("forest", "multi", FEW, "probability"),
        ("forest", "amount", REGRESSION, "value"),
        ("gbdt", "binary", FEW | {"loss": "exponential"}, "log_odds"),
        ("gbdt", "amount", REGRESSION, "value"),
        *[
            case
            for library in ("hist_gbdt", "lightgbm", "xgboost")
            for case in [
                (library, "binary", {"n_iter_no_change": 1, "learning_rate": 1, "pre_value": "bad"}, "log_odds"),
                (library, "multi", FEW, "margin"),
                (library, "amount", REGRESSION, "value"),
            ]
        ],
    ],
)
def test_trained_models_are_explained_by_raw_column(workspace, algorithm, target, params, scale):
    is_raw = algorithm in ("hist_gbdt", "lightgbm", "xgboost")
    model = train(workspace, f"model_{algorithm}", target, [] if is_raw else ENCODED, **params)
    rows = [*SOME, {"age": None, "city": "unseen", "debt": None}] if is_raw else SOME
    found = explain(Deployment.load(deploy(workspace, model)), rows, scale)
    assert np.abs(found[:, :-1]).max(axis=0).all()


def test_a_scorecard_is_explained_by_the_points_of_its_card(workspace):
    model = train(workspace, "model_scorecard", "binary", [("binning", {"y_col": "y", "bins": 3})], pre_value="bad")
    found = explain(Deployment.load(deploy(workspace, model)), SOME, "points")
    card = model.chart("scorecard", 1)["rows"]
    cities = {line[1]: line[-1] for line in card if line[0] == "city"}
    assert found[:, 1] == pytest.approx([cities[row["city"]] for row in SOME])
    assert found[:, -1] == pytest.approx(card[0][-1])


def test_a_feature_of_several_columns_keeps_its_own_name(workspace):
    steps = [ENCODED[0], ("pca", {"columns": ["age", "debt"], "n_components": 1})]
    deployment = Deployment.load(deploy(workspace, train(workspace, "model_linear", "amount", steps)))
    (component,) = [name for name in deployment.model.features if name.startswith("pc")]
    explain(deployment, SOME, "value", ["city", component])


def test_both_operators_give_the_contributions_of_a_request(workspace):
    model = train(workspace, "model_forest", "multi", ENCODED, **FEW)
    uri = deploy(workspace, model)
    expected = explain(Deployment.load(uri), SOME, "probability")
    params, names = {"explain": True, "batch_rows": 5}, [*(f"contribution_{name}" for name in ROWS), "explain_base"]
    for rows in (ROWS[:12], ROWS[:0]):
        batch = {"data_id": workspace.dataset(f"{len(rows)}.csv", rows.to_csv(index=False)), "deployment": uri}
        for scored in (
            workspace.run("algo_local_model_predict", params, workspace.table(pa.table(rows)), model.out()),
            workspace.run("algo_local_model_batch_predict", params | batch),
        ):
            frame = scored.table().to_pandas()
            assert frame[names].to_numpy() == pytest.approx(expected[: len(rows)])
            assert frame.explain_scale.tolist() == ["probability"] * len(rows)
    taken = workspace.table(pa.table(ROWS.assign(contribution_age=1)))
    with pytest.raises(InvalidInput, match='already has a column "contribution_age"'):
        workspace.run("algo_local_model_predict", params, taken, model.out())


def test_an_imported_pipeline_is_explained_by_its_inputs(workspace):
    rows = ROWS.assign(unused=1.0, city_a=ROWS.debt**2)
    columns = make_column_transformer(
        (make_pipeline(SimpleImputer(), StandardScaler()), ["debt", "age"]),
        (OneHotEncoder(drop="first"), ["city"]),
        ("passthrough", ["city_a"]),
    )
    model = make_pipeline(columns, linear_model.LogisticRegression()).fit(rows, TARGETS["multi"])
    names = ["debt", "age", "city", "city_a"]
    found = explain(imported(workspace, model), rows[names][:12].to_dict("records"), "margin", names)
    chosen = model.decision_function(rows[:12]).argmax(axis=1)
    terms = columns.transform(rows[:12]) * model[-1].coef_[chosen]
    assert found[:, :-1] == pytest.approx(np.add.reduceat(terms, [0, 1, 2, 5], axis=1))
    assert found.sum(axis=1) == pytest.approx(model.decision_function(rows[:12]).max(axis=1))


@pytest.mark.parametrize(
    ("model", "rows", "target", "scale"),
    [
        (ensemble.GradientBoostingClassifier(n_estimators=3), NUMBERS, "multi", "margin"),
        (ensemble.HistGradientBoostingClassifier(max_iter=3), CATEGORIES, "multi", "margin"),
        (ensemble.HistGradientBoostingRegressor(max_iter=3, loss="poisson"), CATEGORIES, "amount", "log_value"),
        (linear_model.PoissonRegressor(), NUMBERS - NUMBERS.mean(), "amount", "log_value"),
        (lightgbm.LGBMClassifier(n_estimators=3, sigmoid=2, verbose=-1, n_jobs=1), CATEGORIES, "binary", "log_odds"),
        (
            lightgbm.LGBMRegressor(boosting_type="rf", n_estimators=3, colsample_bytree=0.7, verbose=-1, n_jobs=1),
            NUMBERS,
            "amount",
            "value",
        ),
    ],
)
def test_imported_estimators_are_explained(workspace, model, rows, target, scale):
    deployment = imported(workspace, model.fit(rows, TARGETS[target]))
    found = explain(deployment, rows[:12].to_dict("records"), scale)
    if scale == "margin":
        assert found.sum(axis=1) == pytest.approx(model.decision_function(rows[:12]).max(axis=1))


def test_histogram_boosting_credits_the_column_that_it_splits_on(workspace):
    model = ensemble.HistGradientBoostingRegressor(max_iter=2).fit(CATEGORIES, ROWS.city == "c")
    found = explain(imported(workspace, model), SOME, "value")
    assert (np.abs(found[:, :-1]) > 1e-9).any(axis=0).tolist() == [False, True, False]


def test_booster_files_get_the_contributions_of_their_library(workspace):
    labels, rows = TARGETS["multi"] // 10, CATEGORIES[:12]
    light = lightgbm.LGBMClassifier(n_estimators=3, verbose=-1, n_jobs=1).fit(CATEGORIES, labels)
    extreme = xgboost.XGBClassifier(n_estimators=3, enable_categorical=True, n_jobs=1).fit(CATEGORIES, labels)
    booster, matrix = extreme.get_booster(), xgboost.DMatrix(rows, enable_categorical=True)
    for model, file, expected in [
        (light, light.booster_.model_to_string().encode(), light.predict(rows, pred_contrib=True)),
        (extreme, booster.save_raw("json"), booster.predict(matrix, pred_contribs=True)),
    ]:
        of_class = np.reshape(expected, (12, 3, 4))[np.arange(12), model.predict(rows)]
        for saved in (file, model):
            assert explain(imported(workspace, saved), rows.to_dict("records"), "margin") == pytest.approx(of_class)


@pytest.mark.parametrize(
    ("model", "reason"),
    [
        (make_pipeline(PCA(2), ensemble.AdaBoostClassifier(n_estimators=2)), "AdaBoostClassifier is not a linear"),
        (make_pipeline(PetalArea(), linear_model.LogisticRegression()), "PetalArea does not tell"),
        (lightgbm.LGBMRegressor(n_estimators=2, reg_sqrt=True, verbose=-1, n_jobs=1), "link function is not supported"),
        (MODELS / "iris.onnx", "gives no access"),
    ],
)
def test_a_model_without_exact_contributions_is_refused(workspace, model, reason):
    deployment = imported(workspace, model.fit(X, IS_WIDE) if hasattr(model, "fit") else model, X[:3])
    with pytest.raises(NotExplainable, match=f"cannot be explained: .*{reason}"):
        deployment.predict(X[:3].to_numpy().tolist(), explain=True)
