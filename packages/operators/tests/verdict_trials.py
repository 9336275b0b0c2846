"""Honest data sets and planted faults, on which the rates of verdicts are measured."""

from __future__ import annotations

import functools

import duckdb
import numpy as np
import pandas as pd
import pyarrow as pa
import pytest
from sklearn import datasets, metrics
from sklearn.dummy import DummyClassifier, DummyRegressor

from learning_sets import DATA, flowers, stored

HONEST = ("iris", "wine", "breast_cancer", "digits", "diabetes", "credit", "red_wine")
REGRESSIONS = ("diabetes", "red_wine")
# Each fault has the verdict that must name it.
FAULTS = dict.fromkeys(("copy", "noisy_copy", "source", "categories", "gaps"), "leaking_feature")
FAULTS |= {"case": "similar_labels", "padding": "similar_labels", "shuffled": "no_better_than_baseline"}
JOINS = ("inner", "left", "right", "full", "semi", "anti")


@functools.cache
def load(name):
    if name == "credit":
        return pd.read_csv(DATA / "UCI_Credit_Card.csv.gz").rename(columns={"default.payment.next.month": "y"})
    if name == "red_wine":
        return pd.read_csv(DATA / "winequality_red.csv.gz").rename(columns={"quality": "y"})
    if name == "iris":
        return flowers()
    return getattr(datasets, f"load_{name}")(as_frame=True).frame.rename(columns={"target": "y"})


def run(workspace, name, *inputs, **params):
    return workspace.run(f"algo_local_{name}", params, *inputs)


def warnings_of(*results):
    return {each["code"]: each for result in results for each in result.raw.get("warnings", [])}


def train_and_evaluate(workspace, frame, seed, *, is_regression=False, classifier="model_mc_l"):
    """Splits, fills, encodes, scales, trains and evaluates. Returns the warnings, the metrics and the scored rows."""
    split = run(workspace, "split_data", stored(workspace, frame), split_type=1, ext1=0.8, seed=seed)
    table, texts = split.out(), list(frame.drop(columns="y").select_dtypes(exclude="number"))
    if frame.isna().any(axis=None):
        table = run(workspace, "fill_missing", table, exclude=["y"]).out()
    if texts:
        table = run(workspace, "one_hot", table, columns=texts).out()
    table = run(workspace, "standardize", table, exclude=["y"]).out()
    model = run(workspace, "model_linear" if is_regression else classifier, table, y_col="y")
    scored = run(workspace, "model_predict", split.out(1), model.out(), keep_cols=["y"])
    report = run(workspace, "model_eval", scored.out(), y_col="y")
    return warnings_of(model, scored, report), report.metrics, scored.columns()


def check_honest(workspace, name, seed):
    """Allows no verdict that scikit-learn's dummies do not confirm. Returns whether there was one."""
    found, measured, rows = train_and_evaluate(workspace, load(name), seed, is_regression=name in REGRESSIONS)
    y, predicted = rows["y"], rows["predict_result"]
    dummy = (DummyRegressor() if name in REGRESSIONS else DummyClassifier()).fit(y, y)
    guessed = dummy.predict(y)
    if name in REGRESSIONS:
        skill = metrics.r2_score(y, predicted)
        expected = {"rmse": metrics.root_mean_squared_error(y, guessed), "mae": metrics.mean_absolute_error(y, guessed)}
    else:
        skill = metrics.balanced_accuracy_score(y, predicted, adjusted=True)
        expected = {
            "accuracy": metrics.accuracy_score(y, guessed),
            "balanced_accuracy": metrics.balanced_accuracy_score(y, guessed),
            "f1": metrics.f1_score(y, guessed, average="binary" if len(set(y)) == 2 else "macro"),
            "log_loss": metrics.log_loss(y, dummy.predict_proba(y)),
        }
    assert {key: measured.get(f"baseline_{key}") for key in expected} == pytest.approx(expected)
    assert measured["beats_baseline"] == (skill >= 0.05)
    assert list(found) == (["no_better_than_baseline"] if skill < 0.05 and len(y) >= 100 else [])
    return bool(found)


def plant(frame, fault, random, *, is_regression):
    rows, y = len(frame), frame["y"]
    codes = np.unique(y, return_inverse=True)[1]
    match fault:
        case "copy":
            return frame.assign(planted=3.5 * y - 2)
        case "noisy_copy" if is_regression:
            return frame.assign(planted=y + random.normal(0, 0.03 * y.std(), rows))
        case "noisy_copy":
            return frame.assign(planted=y.where(random.random(rows) > 0.005, random.permutation(y)))
        case "source":
            return frame.assign(planted=y + random.random(rows))
        case "categories":
            names = random.permutation(3 * codes.max() + 3)
            return frame.assign(planted=[f"c{each}" for each in names[3 * codes + random.integers(0, 3, rows)]])
        case "gaps":
            return frame.assign(y=codes % 2, planted=np.where(codes % 2, random.choice(["a", "b"], rows), None))
        case "shuffled":
            return frame.assign(y=random.permutation(y))
    text = "class " + y.astype(str)
    return frame.assign(y=text.where(random.random(rows) > 0.02, text.str.title() if fault == "case" else text + " "))


def is_named(workspace, frame, fault, seed, *, is_regression=False):
    faulty = plant(frame, fault, np.random.default_rng(seed), is_regression=is_regression)
    found, _, _ = train_and_evaluate(
        workspace, faulty, seed, is_regression=is_regression, classifier="model_naive_bayes"
    )
    warning = found.get(FAULTS[fault])
    return warning is not None and ("planted" not in faulty or warning["columns"] == ["planted"])


def check_join_counts(workspace, how, seed):
    """Joins random tables with repeated and missing keys, and compares the counts with DuckDB's."""
    random = np.random.default_rng(seed)

    def draw():
        rows = random.choice([0, 1, 30, 200], p=[0.05, 0.05, 0.45, 0.45])
        a, b = random.integers(0, random.integers(1, 90), rows), random.choice(["x", "X", "y ", "y"], rows)
        return pa.table({"a": pa.array(a, mask=random.random(rows) < 0.1), "b": pa.array(b.tolist(), pa.string())})

    left, right, keys = draw(), draw(), [["a"], ["a", "b"]][random.integers(2)]
    with duckdb.connect() as database:
        database.register("l", left).register("r", right)
        count = {
            kind: database.sql(f"SELECT count(*) FROM l {kind} JOIN r USING ({', '.join(keys)})").fetchall()[0][0]
            for kind in {how, "inner", "semi", "anti"}
        }
    assert run(workspace, "join", workspace.table(left), workspace.table(right), keys=keys, how=how).metrics == {
        "rows": count[how],
        "left_rows": len(left),
        "right_rows": len(right),
        "matched_rows": count["semi"],
        "unmatched_rows": count["anti"],
        "repeated_rows": 0 if how in ("semi", "anti") else count["inner"] - count["semi"],
        **({"matched_share": count["semi"] / len(left)} if len(left) else {}),
    }
