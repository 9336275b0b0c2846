"""Writes or reads artifacts of every kind, with whichever version of the package is on the path.

`python released_artifacts.py write ROOT` trains and fits, lists the artifacts in `ROOT/written.json`, and stores
their answers in `ROOT/expected.json`.
`python released_artifacts.py read ROOT NAME` uses each of them, and stores the answers in `ROOT/NAME.json`.
"""

import datetime
import json
import os
import re
import sys
import traceback
import uuid
from pathlib import Path

import joblib
import numpy as np
import pandas as pd
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler

import celeriac
from celeriac.artifacts.tables import TableArtifact
from celeriac.runner.operator_task import execute
from celeriac.serving.deployments import Deployment

PACKAGE = Path(celeriac.__file__).parent
ROOT = "<root>"  # It stands for the folder in `written.json`, so that the folder can be moved.
RUN_ID = "00000000-0000-4000-8000-000000000001"  # A moved store recognises its references by this shape.
NUMBERS = ["amount", "visits"]
BINARY, MULTI, REGRESSION = {"y_col": "y"}, {"y_col": "grade"}, {"y_col": "spent", "task": "regression"}
TREES = [target | {"n_estimators": 5} for target in (BINARY, MULTI, REGRESSION)]
BOOSTED = [*TREES, TREES[0] | {"x_cols": ["amount", "city"]}]
TRAINERS = {
    "compare_models": [BINARY | {"algorithms": ["logistic_regression", "naive_bayes"], "folds": 2}],
    "dbscan": [{}],
    "isolation_forest": [{"n_estimators": 5}],
    "kmeans": [{"n_clusters": 3}, {"n_clusters": 3, "mini_batch": True}],
    "model_2c_l": [BINARY],
    "model_forest": TREES,
    "model_gbdt": TREES,
    "model_hist_gbdt": BOOSTED,
    "model_knn": [BINARY, MULTI, REGRESSION],
    "model_lightgbm": BOOSTED,
    "model_linear": [{"y_col": "spent"}, {"y_col": "spent", "method": "lasso"}],
    "model_mc_l": [MULTI, MULTI | {"scheme": "ovr"}],
    "model_naive_bayes": [BINARY, MULTI],
    "model_scorecard": [BINARY],
    "model_svm": [BINARY, MULTI, REGRESSION],
    "model_xgboost": BOOSTED,
    "param_search": [BINARY | {"algorithm": "algo_local_model_2c_l", "space": {"C": [0.1, 1]}, "folds": 2}],
}
CITY_RATE = """
class CityRate:
    def fit(self, rows, labels):
        self.rates = labels.groupby(rows.city).mean()
    def transform(self, rows):
        return rows.assign(rate=rows.city.map(self.rates))
"""
TRANSFORMS = {
    "binning": [BINARY | {"columns": NUMBERS}, {"edges": {"amount": [30, 60]}}],
    "cast": [{"types": {"price": "float"}, "thousands": ","}],
    "date_parts": [{"columns": ["day"]}],
    "derive": [{"expressions": [{"name": "ratio", "expression": "amount / visits"}]}],
    "fill_missing": [{"columns": ["age"]}],
    "flag_rows": [{"column": "amount", "op": ">", "value": 50, "name": "large"}],
    "label_encode": [{"columns": ["city"]}],
    "one_hot": [{"columns": ["city"]}],
    "pca": [{"columns": NUMBERS, "n_components": 1}],
    "python": [{"code": CITY_RATE, "function": "CityRate", "target": "y"}],
    "replace_values": [{"column": "city", "replacements": [{"from": "Graz", "to": "Bonn"}]}],
    "scale": [{"columns": NUMBERS, "method": method} for method in ("min_max", "robust", "log")],
    "select_columns": [{"rename": {"amount": "total"}}],
    "select_features": [BINARY | {"columns": NUMBERS, "k": 1}],
    "split_column": [{"column": "note", "into": ["first", "second"]}],
    "standardize": [{"columns": NUMBERS}],
    "target_encode": [BINARY | {"columns": ["city"]}],
    "tfidf": [{"columns": ["note"]}],
    "trim_text": [{"columns": ["city"], "case": "upper"}],
}
# These have no input for a transform, so `derive` applies theirs.
DERIVED = {"flag_rows", "replace_values", "split_column", "trim_text"}
CUSTOM_TRAINER = """
from sklearn.linear_model import LinearRegression
from celeriac.training import model_facts, training_set

def run(ctx):
    data = training_set(ctx, "regression")
    model = LinearRegression().fit(data.x, data.y)
    model.trained_on_ = data  # The pickle now names the module of TrainingSet.
    ctx.write_model(0, model, model_facts(ctx, data, task="regression", classes=None, positive=None, metrics={}))
"""
OWN_TRAINING = """
import pandas as pd
from celeriac import Model

class Rule:
    def __init__(self, factor):
        self.factor = factor
    def predict(self, rows):
        return rows.amount * self.factor

def run(inputs, params):
    return Model.from_object(Rule(1.5), sample=inputs[0][["amount"]]), Rule(3)
"""
APPLY_RULE = "def run(inputs, params): return inputs[0].assign(cost=inputs[1].predict(inputs[0]))"


def make_orders(seed, count):
    random = np.random.default_rng(seed)
    amount, visits = random.uniform(1, 100, count).round(2), random.integers(1, 9, count)
    spent = amount / visits + random.normal(0, 5, count)
    columns = {
        "amount": amount,
        "visits": visits,
        "age": np.where(np.arange(count) % 5, random.integers(18, 80, count), np.nan),
        "city": random.choice(["Bonn", "Graz", "Bern"], count),
        "note": random.choice(["paid late", "paid early", "never paid"], count),
        "price": [f"${value * 100:,.2f}" for value in amount],
        "day": [f"{datetime.date(2026, 1, 1) + datetime.timedelta(n)}T08:00:00" for n in range(count)],
        "spent": spent,
        "grade": np.array(["low", "middle", "high"])[np.digitize(spent, [8, 20])],
        "y": (spent > 12).astype(int),
    }
    return pd.DataFrame(columns)


def run(root, name, params, *inputs, **more):
    """Returns the outputs in the order of their ports."""
    operator = f"{name}-{uuid.uuid4().hex[:8]}"
    task = {
        "run_id": RUN_ID,
        "operator_id": operator,
        "attempt": 1,
        "algo_name": f"algo_local_{name}",
        "params": params,
        "inputs": {str(port): [given] for port, given in enumerate(inputs)},
        "output_prefix": (root / "runs" / RUN_ID / operator / "1").as_uri(),
        "artifact_root": root.as_uri(),
    }
    outputs = execute(task | more)["outputs"]
    return [outputs[port] for port in sorted(outputs)]


def upload(root, name, rows):
    rows.to_csv(root / name, index=False)
    datasets = {name: {"uri": (root / name).as_uri(), "format": "csv", "name": name}}
    return run(root, "read_file", {"data_id": name}, datasets=datasets)[0]


def list_cases(table):
    for name, variants in table.items():
        yield from ((f"{name}-{index}", name, params) for index, params in enumerate(variants))


def install_custom_trainer(folder):
    manifest = json.loads((PACKAGE / "algorithms/algo_local_model_linear.json").read_text())
    manifest |= {"algo_name": "algo_local_custom", "outputs": manifest["outputs"][:1]}
    manifest.pop("plain_name", None)
    folder.mkdir()
    (folder / "algo_local_custom.json").write_text(json.dumps(manifest))
    (folder / "algo_local_custom.py").write_text(CUSTOM_TRAINER)
    os.environ["CELERIAC_ALGORITHMS_DIR"] = str(folder)


def import_model(root, name, estimator):
    """Uploads a pickle as `celeriac models register` does, and returns its deployment."""
    folder = root / "runs" / RUN_ID / name / "upload"
    folder.mkdir(parents=True)
    joblib.dump(estimator, folder / "model")
    (folder / "grant.json").write_text('{"may_run_code": true}')
    return run(root, "model_import", {"name": "m"}, operator_id=name)[0]


def write(root):
    raw, unseen = upload(root, "orders.csv", make_orders(1, 200)), upload(root, "unseen.csv", make_orders(2, 20))
    written = {}

    def train(case, name, params, table):
        model = run(root, name, {"x_cols": NUMBERS} | params, table)[0]
        written[f"{case} scores"] = ["run", "model_predict", table, model]
        written[f"{case} served"] = ["serve", run(root, "model_deploy", {"name": "m"}, model)[0]]
        written[f"{case} deployed again"] = ["deploy", model]

    scaled = run(root, "standardize", {"columns": NUMBERS}, raw)[0]
    for case, name, params in list_cases(TRAINERS):
        table = run(root, "binning", TRANSFORMS["binning"][0], raw)[0] if name == "model_scorecard" else scaled
        train(case, name, params, table)
    install_custom_trainer(root / "algorithms")
    train("custom", "custom", {"y_col": "spent"}, scaled)
    ports = [{"name": "model", "type": "Model"}, {"name": "rule", "type": "Object"}]
    model, rule = run(root, "python", {"code": OWN_TRAINING, "outputs": ports}, raw)
    written["returned scores"] = ["run", "model_predict", unseen, model]
    written["returned served"] = ["serve", run(root, "model_deploy", {"name": "m"}, model)[0]]
    written["returned deployed again"] = ["deploy", model]
    written["object applied"] = ["object", unseen, rule]
    orders = make_orders(1, 200)
    pipeline = make_pipeline(StandardScaler(), LogisticRegression()).fit(orders[NUMBERS], orders.y)
    written["imported served"] = ["serve", import_model(root, "imported", pipeline)]

    for case, name, params in list_cases(TRANSFORMS):
        table, *others = run(root, name, params, raw)
        if others:
            written[f"{case} applied"] = ["run", "derive" if name in DERIVED else name, unseen, others[0]]
        numbers = TableArtifact(table["uri"]).read().to_pandas().select_dtypes("number").dropna(axis=1)
        train(case, "model_2c_l", BINARY | {"x_cols": list(numbers.columns.drop(["y", "spent"]))}, table)

    os.environ["CELERIAC_LARGE_TABLE_ROWS"] = "1"  # Operators now write views.
    part = run(root, "split_data", {"split_type": 1, "ext1": 0.8, "seed": 3}, raw, view_ports=[0, 1])[0]
    written["split view"] = ["table", part]
    for case, name, params in list_cases(TRANSFORMS | {"filter": [{"expression": "visits > 2"}]}):
        written[f"{case} view"] = ["table", run(root, name, params, part, view_ports=[0])[0]]
    (root / "written.json").write_text(json.dumps(written).replace(root.as_uri(), ROOT))
    read(root, "expected", "(?!.* deployed again)")


def use(root, action, *given):
    if action == "run":
        return use(root, "table", run(root, given[0], {}, *given[1:])[0])
    if action == "deploy":
        return use(root, "serve", run(root, "model_deploy", {"name": "m"}, *given)[0])
    if action == "object":
        params = {"code": APPLY_RULE, "inputs": ["rows", {"name": "rule", "type": "Object"}]}
        return use(root, "table", run(root, "python", params, *given)[0])
    if action == "table":
        return TableArtifact(given[0]["uri"]).read().to_pylist()
    deployment = Deployment.load(given[0]["uri"])
    names = [each["name"] for each in deployment.signature]
    return deployment.predict(json.loads(make_orders(2, 20)[names].to_json(orient="records")))


def read(root, name, pattern=""):
    """Uses the cases whose names match the pattern."""
    answers, errors = {}, {}
    for case, recipe in json.loads((root / "written.json").read_text().replace(ROOT, root.as_uri())).items():
        if not re.match(pattern, case):
            continue
        try:
            answers[case] = use(root, *recipe)
        except Exception:
            errors[case] = traceback.format_exc()
    (root / f"{name}.json").write_text(json.dumps({"answers": answers, "errors": errors}, default=str))


if __name__ == "__main__":
    assert Path(os.environ["PYTHONPATH"]).samefile(PACKAGE.parent), f"the installed package was imported: {PACKAGE}"
    {"write": write, "read": read}[sys.argv[1]](Path(sys.argv[2]), *sys.argv[3:])
