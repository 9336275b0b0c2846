"""The data of the training benchmark, and its peer: the same steps by pandas and scikit-learn in one process.

python training_peer.py make FILE ROWS
python training_peer.py train FILE MODEL
"""

import json
import re
import sys
import time
from pathlib import Path

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.csv
from sklearn.ensemble import HistGradientBoostingClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import roc_auc_score
from sklearn.preprocessing import StandardScaler

REGIONS = ["centre", "east", "north", "south", "west"]


def make(path: str, rows: int) -> None:
    """Six columns of decimals, one of them with gaps, two of whole numbers, one of text, and a label."""
    random = np.random.default_rng(0)
    columns = {f"x{index}": random.normal(0, 10, rows).round(5) for index in range(6)}
    age, region = random.integers(18, 90, rows), random.integers(0, len(REGIONS), rows)
    log_odds = (columns["x0"] - columns["x1"] + age - 60) / 15 + region / 4
    columns |= {
        "x5": pa.array(columns["x5"], mask=random.random(rows) < 0.02),
        "age": age,
        "income": random.integers(10_000, 200_000, rows),
        "region": pa.array(REGIONS).take(region),
        "label": (random.logistic(size=rows) < log_odds).astype(np.int8),
    }
    pyarrow.csv.write_csv(pa.table(columns), path, pyarrow.csv.WriteOptions(quoting_style="none"))


def train(path: str, model: str) -> dict[str, float]:
    started = time.process_time()
    x = pd.read_csv(path)
    y = x.pop("label")
    x["region"] = x["region"].astype("category")
    # These are the rows that the platform's split draws, so the two AUCs can be compared.
    fits = np.zeros(len(x), dtype=bool)
    fits[np.random.default_rng(0).permutation(len(x))[: round(0.8 * len(x))]] = True
    if model == "boosting":
        estimator = HistGradientBoostingClassifier(early_stopping=False, random_state=0)
    else:
        x["region"] = x["region"].cat.codes
        x = x.fillna(x[fits].mean())
        x = StandardScaler().fit(x[fits]).transform(x)
        estimator = LogisticRegression(solver=model)
    scores = estimator.fit(x[fits], y[fits]).predict_proba(x[~fits])[:, 1]
    return {
        "auc": roc_auc_score(y[~fits], scores),
        "cpu_s": round(time.process_time() - started, 2),
        "peak_mib": int(re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[0]) // 1024,
    }


if __name__ == "__main__":
    command, file, argument = sys.argv[1:]
    if command == "make":
        make(file, int(argument))
    else:
        print(json.dumps(train(file, argument)))
