"""Rows of the real credit data, with the kinds of columns that it lacks made from those it has."""

from __future__ import annotations

import functools
from pathlib import Path

import pandas as pd
import pyarrow as pa

from workspace import Reference, Result, Workspace

STATUS = {-2: "No consumption", -1: "Paid in full", 0: "Revolving credit", 1: "One month late", 2: "Two months late"}


@functools.cache
def credit() -> pd.DataFrame:
    """`paid` and `school` have missing values. Callers do not change the frame."""
    raw = pd.read_csv(Path(__file__).parents[3] / "test" / "data" / "UCI_Credit_Card.csv.gz", nrows=400)
    months = raw[["PAY_0", "PAY_2", "PAY_3"]].to_numpy()
    columns = {
        "credit": raw.LIMIT_BAL.astype(float),
        "age": raw.AGE,
        "bill": raw.BILL_AMT1.astype(int),
        "paid": raw.PAY_AMT1.where(raw.PAY_AMT1 > 0),
        "school": raw.EDUCATION.map({1: "graduate", 2: "university", 3: "高中"}),
        "history": [", ".join(STATUS.get(month, "Very late") for month in row) for row in months],
        "opened": (pd.Timestamp("2004-12-25") + pd.to_timedelta(raw.ID * 7919 % 9001, "h")).astype("datetime64[us]"),
        "y": raw["default.payment.next.month"],
    }
    return pd.DataFrame(columns)


def parts() -> tuple[pd.DataFrame, pd.DataFrame]:
    """Training rows and held-out rows."""
    return credit()[:300], credit()[300:].reset_index(drop=True)


def stored(workspace: Workspace, frame: pd.DataFrame) -> Reference:
    return workspace.table(pa.Table.from_pandas(frame, preserve_index=False))


def assert_table(result: Result, expected: pd.DataFrame) -> None:
    found, expected = result.table().to_pandas(), expected.reset_index(drop=True)
    pd.testing.assert_frame_equal(found, expected, check_dtype=False, check_column_type=False, rtol=1e-9, atol=1e-9)
