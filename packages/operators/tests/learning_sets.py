"""Samples of the real data sets for the tests of trainers, and the ways by which a model answers."""

from __future__ import annotations

import functools
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from celeriac.serving.deployments import Deployment
from model_tables import close_to
from workspace import Reference, Result, Workspace

DATA = Path(__file__).parents[3] / "test" / "data"


@functools.cache
def credit() -> pd.DataFrame:
    frame = pd.read_csv(DATA / "UCI_Credit_Card.csv.gz", nrows=600)
    outcome = np.where(frame["default.payment.next.month"], "bad", "good")
    return frame[["LIMIT_BAL", "EDUCATION", "AGE", "PAY_0", "PAY_AMT1"]].assign(y=outcome)


def raw_credit() -> pd.DataFrame:
    """Education as text, missing where its code has no meaning, and a missing amount where nothing was paid."""
    frame = credit()
    schools = frame["EDUCATION"].map({1: "graduate", 2: "university", 3: "school"})
    return frame.assign(EDUCATION=schools, PAY_AMT1=frame["PAY_AMT1"].replace(0, np.nan))


@functools.cache
def wine() -> pd.DataFrame:
    frame = pd.read_csv(DATA / "winequality_red.csv.gz", nrows=300)
    return frame[["volatile_acidity", "citric_acid", "sulphates", "pH"]].assign(y=frame["alcohol"])


@functools.cache
def flowers() -> pd.DataFrame:
    return pd.read_csv(DATA / "iris.csv.gz").rename(columns={"category": "y"})


def parts(frame: pd.DataFrame) -> tuple[pd.DataFrame, pd.DataFrame]:
    """Every fifth row is held out."""
    return frame[frame.index % 5 > 0], frame[frame.index % 5 == 0]


def xy(frame: pd.DataFrame) -> tuple[np.ndarray, np.ndarray]:
    return np.ascontiguousarray(frame.drop(columns="y"), dtype=float), frame["y"].to_numpy()


def stored(workspace: Workspace, frame: pd.DataFrame) -> Reference:
    return workspace.table(pa.Table.from_pandas(frame, preserve_index=False))


def served(workspace: Workspace, model: Result, frame: pd.DataFrame) -> list[dict[str, Any]]:
    deployed = workspace.run("algo_local_model_deploy", {"name": "model", "sample_rows": 2}, model.out())
    assert sum(deployed.sidecar()["score_histogram"]["shares"]) == pytest.approx(1)
    return Deployment.load(deployed.out()["uri"]).predict(pa.Table.from_pandas(frame).to_pylist())


def scored_as_served(
    workspace: Workspace, model: Result, frame: pd.DataFrame, table: Reference | None = None
) -> Result:
    """Scores the rows, or the `table` prepared from them, and checks that the deployed model answers the same."""
    scored = workspace.run("algo_local_model_predict", {}, table or stored(workspace, frame), model.out())
    columns, answers = scored.columns(), served(workspace, model, frame)
    for name in columns.keys() & {"predict_result", "predict_probability", "predict_points"}:
        assert [answer[name] for answer in answers] == close_to(columns[name], 1e-12)
    return scored
