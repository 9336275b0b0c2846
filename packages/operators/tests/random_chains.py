"""Random chains of operators, each with the answers that pandas and scikit-learn give for its held-out rows.

`python random_chains.py SEED...` prints them as JSON, for the test that sends them through the platform.
"""

from __future__ import annotations

import json
import sys
from random import Random
from typing import Any

import numpy as np
import pandas as pd
from sklearn.calibration import CalibratedClassifierCV
from sklearn.ensemble import GradientBoostingClassifier, HistGradientBoostingClassifier, RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.naive_bayes import GaussianNB
from sklearn.neighbors import KNeighborsClassifier
from sklearn.svm import SVC

import library_steps as steps
from celeriac.runtime.extras import import_extra
from credit_rows import credit

Port = tuple[str, int]

DATA_ID = 350
TREES = {"n_estimators": 5, "max_depth": 3, "random_state": 0}
TRAINERS = {
    "model_2c_l": ({"tol": 1e-10}, lambda: LogisticRegression(solver="liblinear", tol=1e-10)),
    "model_gbdt": (TREES, lambda: GradientBoostingClassifier(**TREES)),
    "model_forest": (TREES, lambda: RandomForestClassifier(**TREES)),
    "model_hist_gbdt": (TREES, lambda: HistGradientBoostingClassifier(max_iter=5, max_depth=3)),
    "model_naive_bayes": ({}, GaussianNB),
    "model_knn": ({"weights": "distance"}, lambda: KNeighborsClassifier(weights="distance", algorithm="kd_tree")),
    "model_svm": ({"tol": 1e-10}, lambda: CalibratedClassifierCV(SVC(tol=1e-10), ensemble=False)),
    "model_lightgbm": (TREES, lambda: import_extra("lightgbm").LGBMClassifier(**TREES, n_jobs=1, verbose=-1)),
    "model_xgboost": (TREES, lambda: import_extra("xgboost").XGBClassifier(**TREES, n_jobs=1)),
    "model_scorecard": ({}, lambda: LogisticRegression(tol=1e-6)),
}
STEPS = [
    "scale",
    "date_parts",
    "tfidf",
    "derive",
    "binning",
    "pca",
    "select_features",
    "sample",
    "cast",
    "fill_missing",
]


def raw_rows() -> pd.DataFrame:
    return credit().assign(credit=credit().credit.map("${:,.2f}".format)).reset_index(names="id")


class Chain:
    """`operators` can run in their order. `rows` are held out, and `expected` are their probabilities."""

    def __init__(self, seed: int) -> None:
        self.name = f"chain-{seed}"
        self.operators: dict[str, tuple[dict[str, Any], tuple[Port, ...]]] = {}
        self._random = random = Random(seed)
        self._read_and_part()
        # Two steps follow from the seed, so that the first ten chains leave out none.
        names = {STEPS[seed % len(STEPS)], "one_hot" if seed % 2 else "target_encode"}
        names.update(random.sample(STEPS, random.randint(2, 4)))
        for name in random.sample(sorted(names), len(names)):
            if name == "sample":
                self._sample()
            elif len(steps.complete(self._trained)) > 3 or name not in ("pca", "select_features"):
                self._transform(name)
        self._train(list(TRAINERS)[seed % len(TRAINERS)])

    def _add(self, name: str, params: dict[str, Any], *inputs: Port) -> Port:
        operator = f"{name}-{len(self.operators)}"
        self.operators[operator] = {"algo_name": f"algo_local_{name}", "params": params}, inputs
        return operator, 0

    def _read_and_part(self) -> None:
        table, frame = self._add("read_file", {"data_id": DATA_ID}), raw_rows()
        start = self._random.choice(["join", "sql", "append", None])
        if start == "join":
            groups = self._add("group_by", {"keys": ["age"], "count_col": "peers"}, table)
            table = self._add("join", {"keys": ["age"]}, table, groups)
        elif start == "sql":
            query = "SELECT *, count(*) OVER (PARTITION BY age) AS peers FROM t1 ORDER BY id"
            table = self._add("sql", {"query": query}, table)
        elif start == "append":
            table = self._add("append", {}, table, self._add("filter", {"expression": "age > 50"}, table))
            frame = pd.concat([frame, frame[frame.age > 50]], ignore_index=True)
        if start in ("join", "sql"):
            frame = frame.assign(peers=frame.groupby("age").age.transform("size"))
        self._training = self._add("filter", {"expression": "id % 8 > 0"}, table)
        self._held_out = self._add("filter", {"expression": "id % 8 = 0"}, table)
        self.raw_held_out = self._held_out
        self._trained, self._asked = frame[frame.id % 8 > 0], frame[frame.id % 8 == 0]
        self.rows = json.loads(self._asked.to_json(orient="records", date_format="iso"))

    def _sample(self) -> None:
        seed = self._random.randrange(100)
        self._training = self._add("sample", {"rows": 250, "seed": seed}, self._training)
        self._trained = self._trained.sample(250, random_state=np.random.default_rng(seed)).sort_index()

    def _transform(self, name: str, **options: Any) -> None:
        step = getattr(steps, name)(self._random, self._trained, **options)
        self._training = self._add(name, step.params, self._training)
        fitted = [] if name == "cast" else [(self._training[0], 1)]
        self._held_out = self._add(name, {} if fitted else step.params, self._held_out, *fitted)
        self._trained = step.apply(self._trained) if step.trained is None else step.trained
        self._asked = step.apply(self._asked)

    def _train(self, name: str) -> None:
        params, make = TRAINERS[name]
        # One feature is left out, so that a request may lack columns that the transforms know.
        features = steps.some(self._random, self._trained, len(steps.complete(self._trained)) - 1)
        if name == "model_scorecard":
            features = features[:2]
            for feature in features:
                self._transform("binning", column=feature, method="tree")
        if name in ("model_2c_l", "model_knn", "model_svm"):
            self._transform("standardize", names=features)
        model = self._add(name, params | {"x_cols": features, "y_col": "y"}, self._training)
        self._add("model_predict", {}, self._held_out, model)
        self._add("model_deploy", {"name": self.name, "alias": "champion", "sample_rows": 3}, model)
        fitted = make().fit(self._trained[features].to_numpy(float), self._trained.y)
        self.expected = fitted.predict_proba(self._asked[features].to_numpy(float))[:, 1].tolist()

    def document(self) -> dict[str, Any]:
        edges: dict[str, list[dict[str, Any]]] = {}
        for target, (_, inputs) in self.operators.items():
            for index, (source, port) in enumerate(inputs):
                edges.setdefault(source, []).append({"target": target, "source_index": port, "target_index": index})
        details = {operator: detail for operator, (detail, _) in self.operators.items()}
        return {"dag": {"operator_list": list(details), "operator_rels": edges, "operator_details": details}}


if __name__ == "__main__":
    drawn = [Chain(int(seed)) for seed in sys.argv[1:]]
    chains = [{"name": c.name, "document": c.document(), "rows": c.rows, "expected": c.expected} for c in drawn]
    print(json.dumps({"id": DATA_ID, "csv": raw_rows().to_csv(index=False), "chains": chains}))
