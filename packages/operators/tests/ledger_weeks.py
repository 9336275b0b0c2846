"""Twelve weekly exports of a public table, of which four are spoilt. As a program, it writes them to a folder."""

from __future__ import annotations

import json
import pickle
import sys
from pathlib import Path
from typing import NamedTuple

import numpy as np
import pandas as pd

from planted_faults import ESTIMATORS, TRAIN
from public_tables import SET_ASIDE, TABLES, load_table

NAMES = ("credit", "red_wine", "election", "digits", "affairs", "repayments", "weather", "co2")
# No rule or threshold may be chosen on these.
NAMES_SET_ASIDE = ("titanic", "diamonds", "temperatures", "housing")
assert set(NAMES_SET_ASIDE) <= set(SET_ASIDE)

WEEKS, MOST_ROWS, FIRST_SHARE = 12, 3_000, 0.45
FAULTS = ("label_unit", "input_unit", "shuffled", "default_label", "zeroed", "renamed", "leaking", "half")


class Week(NamedTuple):
    kind: str  # A fault, or one of growth, drift and season.
    rows: pd.DataFrame
    probe: pd.DataFrame  # True rows of that time, which are in no export.

    @property
    def is_spoilt(self):
        return self.kind.split()[0] in FAULTS


def find_main_column(frame):
    """The numeric column that says most about the label, or else the first column."""
    labels = frame.y if frame.y.dtype.kind in "if" else pd.Series(pd.factorize(frame.y)[0], frame.index)
    numbers = frame.drop(columns="y").select_dtypes("number")
    if numbers.empty:
        return frame.columns[0]
    return numbers.loc[:, numbers.nunique() > 1].corrwith(labels).abs().idxmax()


def order_rows(name, kind, random):
    table, frame = TABLES[name], load_table(name, MOST_ROWS)
    if kind == "season":
        return frame.sort_values("when", kind="stable").reset_index(drop=True)
    frame = frame.sample(frac=1, random_state=random).reset_index(drop=True)
    if kind == "growth":
        return frame
    if table.is_regression:  # Prices rise by a sixth over the twelve weeks.
        return frame.assign(y=(frame.y * (1 + 0.3 * np.maximum(frame.index / len(frame) - FIRST_SHARE, 0))).round(3))
    rank = frame[find_main_column(frame)].rank(pct=True).fillna(0.5)
    return frame.iloc[np.argsort(rank + random.normal(0, 1, len(frame)))].reset_index(drop=True)


def spoil(rows, fault, is_hit, random, *, is_regression):
    rows, column = rows.copy(), find_main_column(rows)
    is_text = rows[column].dtype.kind not in "if"
    if fault.endswith("unit"):
        column = "y" if is_regression and (fault == "label_unit" or is_text) else column
        is_hit = is_hit & (random.random(len(rows)) < random.choice([0.3, 1]))
        rows[column] = rows[column].where(~is_hit, rows[column] * random.choice([0.001, 100, 100_000]))
    elif fault == "shuffled":
        rows.loc[is_hit, "y"] = random.permutation(rows.y[is_hit].to_numpy())
    elif fault == "default_label":
        rows.loc[is_hit, "y"] = 0 if is_regression else rows.y.mode()[0]
    elif fault == "zeroed":
        rows.loc[is_hit, column] = "0" if is_text else 0
    elif fault == "renamed":
        rows = rows.rename(columns={column: f"{column}_new"})
    elif fault == "leaking":
        labels = rows.y if is_regression else pd.factorize(rows.y)[0]
        rows[column if random.random() < 0.5 else "outcome"] = labels + random.normal(0, 0.01 * labels.std(), len(rows))
    else:
        rows = rows.head(len(rows) // 2)
    return rows


def list_weeks(name, seed):
    """An odd seed keeps a moving window instead of all rows. A fault is gone from the next export."""
    table, random = TABLES[name], np.random.default_rng([seed, list(TABLES).index(name)])
    honest = "season" if table.kind == "timed" else ("growth", "drift")[seed // 2 % 2]
    frame = order_rows(name, honest, random)
    is_probe = random.random(len(frame)) < 0.2
    ends = np.linspace(FIRST_SHARE * len(frame), len(frame), WEEKS).astype(int)
    faults = dict(zip(random.choice(range(1, WEEKS - 1), 4, False), random.choice(FAULTS, 4, False), strict=True))
    weeks = []
    for number, end in enumerate(ends):
        is_known = (frame.index < end) & (frame.index >= (end - ends[0] if seed % 2 else 0))
        rows, kind = frame[is_known & ~is_probe], honest
        if fault := faults.get(number):
            is_whole = random.random() < 0.4
            is_hit = rows.index >= (0 if is_whole else ends[number - 1])
            rows = spoil(rows, fault, is_hit, random, is_regression=table.is_regression)
            kind = f"{fault} in {'all' if is_whole else 'new'} rows"
        probe = frame[is_probe & (is_known if honest == "season" else True)]
        weeks.append(Week(kind, rows, probe))
    return weeks


def write_weeks(folder, name, seed, *, with_models):
    table, described = TABLES[name], []
    code = TRAIN.format(ESTIMATORS["forest", table.is_regression])
    for number, week in enumerate(list_weeks(name, seed)):
        week.rows.to_csv(folder / f"{number}.csv", index=False)
        if with_models:
            scope = {}
            exec(code, scope)
            (folder / f"{number}.pkl").write_bytes(pickle.dumps(scope["train"](week.rows)))
        probe = json.loads(week.probe.drop(columns="when", errors="ignore").to_json(orient="records"))
        described.append({"kind": week.kind, "isSpoilt": week.is_spoilt, "probe": probe})
    facts = {"isRegression": table.is_regression, "isTimed": table.kind == "timed", "code": code, "weeks": described}
    (folder / "weeks.json").write_text(json.dumps(facts))


if __name__ == "__main__":
    write_weeks(Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]), with_models=sys.argv[4] == "import")
