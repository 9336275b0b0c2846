"""Trains on a public table through built-in operators or a user's own code, honestly or with a planted fault."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np
import pandas as pd

from learning_sets import stored
from public_tables import TABLES, load_table
from verdict_trials import run, warnings_of

CODES = ("built_in", "own")
COPIES = ("copied_rows", "evaluated_on_training_rows")
# Each fault has the warnings that name it.
FAULTS = {
    "tripled": COPIES,
    "some_copies": COPIES,
    "other_ids": COPIES,
    "overlap": ("evaluated_on_training_rows",),
    "one_column": ("leaking_feature",),
    "two_columns": ("leaking_feature", "nearly_perfect"),
    "random_in_time": ("split_ignores_time",),
}
SPLIT = """
def split(rows):
    {}
    return training, held
"""
SPLITS = {
    "random": "training = rows.sample(frac=0.8, random_state={0}); held = rows.drop(training.index)",
    "overlap": "training, held = rows.sample(frac=0.8, random_state={0}), rows.sample(frac=0.2, random_state={0} + 1)",
    "time": "is_early = rows.when < rows.when.quantile(0.8); training, held = rows[is_early], rows[~is_early]",
}
TRAIN = """
from sklearn import compose, ensemble, impute, linear_model, pipeline, preprocessing

def train(rows):
    x = rows.drop(columns=["y", "when"], errors="ignore")
    numbers = list(x.select_dtypes("number"))
    parts = [
        (pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler()), numbers),
        (preprocessing.OneHotEncoder(handle_unknown="ignore"), [name for name in x if name not in numbers]),
    ]
    prepare = compose.make_column_transformer(*(part for part in parts if part[1]), sparse_threshold=0)
    return pipeline.make_pipeline(prepare, {}).fit(x, rows.y)
"""
ESTIMATORS = {
    ("forest", False): "ensemble.RandomForestClassifier(15, random_state=0)",
    ("forest", True): "ensemble.RandomForestRegressor(15, max_features=0.5, random_state=0)",
    ("linear", False): "linear_model.LogisticRegression()",
    ("linear", True): "linear_model.Ridge(1e-6)",
}


class Training(NamedTuple):
    warnings: dict
    score: float  # R², AUC for two labels, or accuracy
    model: object
    scored: object
    report: object


def plant(frame, fault, seed, *, is_regression):
    random, rows = np.random.default_rng(seed), len(frame)
    y = frame.y.to_numpy() if is_regression else np.unique(frame.y, return_inverse=True)[1]
    match fault:
        case "tripled":
            return pd.concat([frame] * 3, ignore_index=True)
        case "some_copies":
            return pd.concat([frame, frame.sample(frac=0.3, random_state=seed)], ignore_index=True)
        case "other_ids":
            return pd.concat([frame] * 2, ignore_index=True).assign(id=random.permutation(2 * rows) + 1_000)
        case "one_column":
            return frame.assign(planted=1.5 * y + random.normal(0, 0.02 * y.std(), rows))
        case "two_columns" if is_regression and seed % 2 and y.min() > 0:
            price = random.uniform(1, 5, rows)
            return frame.assign(price=price, revenue=price * y)
        case "two_columns" if is_regression:
            part = random.normal(0, y.std(), rows)
            return frame.assign(part=part, rest=y - part)
        case "two_columns":  # The label is a band of the delay between two days.
            due = random.uniform(0, 40, rows)
            return frame.assign(due=due, paid=due + 10 * y + random.uniform(0, 9, rows))
    return frame


def split_rows(workspace, table, code, how, seed):
    if code == "own":
        source = SPLIT.format(SPLITS[how].format(seed))
        parts = run(workspace, "python", table, code=source, function="split", inputs=["rows"], outputs=["a", "b"])
        return parts.out(0), parts.out(1)
    parts = run(workspace, "split_data", table, seed=seed, **({"time_col": "when"} if how == "time" else {}))
    other = run(workspace, "split_data", table, seed=seed + 1) if how == "overlap" else parts
    return parts.out(0), other.out(1)


def fit_model(workspace, frame, table, code, learner, *, is_regression):
    if code == "own":
        ports = {"inputs": ["rows"], "outputs": [{"name": "model", "type": "Model"}]}
        source = TRAIN.format(ESTIMATORS[learner, is_regression])
        return run(workspace, "python", table, code=source, function="train", target="y", **ports)
    unused = [name for name in ("y", "when") if name in frame]
    if frame.isna().any(axis=None):
        table = run(workspace, "fill_missing", table, exclude=unused).out()
    if texts := list(frame.drop(columns=unused).select_dtypes(exclude="number")):
        table = run(workspace, "one_hot", table, columns=texts).out()
    table = run(workspace, "standardize", table, exclude=unused).out()
    if learner == "linear":
        return run(workspace, "model_linear" if is_regression else "model_mc_l", table, y_col="y")
    task = "regression" if is_regression else "classification"
    return run(workspace, "model_forest", table, y_col="y", task=task, n_estimators=15)


def train_frame(workspace, frame, code, *, how="random", learner="forest", seed=0, is_regression=False):
    training, held = split_rows(workspace, stored(workspace, frame), code, how, seed)
    model = fit_model(workspace, frame, training, code, learner, is_regression=is_regression)
    scored = run(workspace, "model_predict", held, model.out(), keep_cols=["y"])
    report = run(workspace, "model_eval", scored.out(), y_col="y")
    metric = "r2" if is_regression else "auc" if frame.y.nunique() == 2 else "accuracy"
    return Training(warnings_of(model, report), report.metrics[metric], model, scored, report)


def train_table(workspace, name, code, fault=None, *, learner="forest", seed=0):
    """Without a fault, a timed table is split by time. Every fault comes with a random split."""
    table = TABLES[name]
    frame = plant(load_table(name), fault, seed, is_regression=table.is_regression)
    how = "overlap" if fault == "overlap" else "time" if fault is None and table.kind == "timed" else "random"
    return train_frame(workspace, frame, code, how=how, learner=learner, seed=seed, is_regression=table.is_regression)
