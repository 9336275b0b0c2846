"""The data of the training benchmark, and its peers: pandas with scikit-learn in one process, and DuckDB.

python training_peer.py make FILE ROWS
python training_peer.py train FILE MODEL
python training_peer.py convert FILE THREADS
"""

import json
import re
import sys
import time
from collections.abc import Callable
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
CHUNK_ROWS = 5_000_000


def draw_rows(random: np.random.Generator, rows: int) -> pa.Table:
    """Six columns of decimals, one of them with gaps, two of whole numbers, one of text, and a label."""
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
    return pa.table(columns)


def make(path: str, rows: int) -> None:
    random = np.random.default_rng(0)
    with open(path, "wb") as file:
        for start in range(0, rows, CHUNK_ROWS):
            options = pyarrow.csv.WriteOptions(
                include_header=start == 0, quoting_style="none"
            )
            pyarrow.csv.write_csv(
                draw_rows(random, min(CHUNK_ROWS, rows - start)), file, options
            )


def start_clocks() -> Callable[[], dict[str, float]]:
    """The returned function gives the seconds since this call."""
    cpu, wall = time.process_time(), time.perf_counter()
    return lambda: {
        "cpu_s": time.process_time() - cpu,
        "wall_s": time.perf_counter() - wall,
    }


def convert(path: str, threads: int) -> dict[str, float]:
    # Imported here, so that the library does not count in the memory of the other peer.
    import duckdb

    connection = duckdb.connect(config={"threads": threads})
    connection.execute("SET enable_progress_bar = false")
    target = Path(path).with_suffix(".parquet")
    read_clocks = start_clocks()
    connection.read_csv(path).write_parquet(str(target))
    figures = read_clocks()
    target.unlink()
    return figures


def train(path: str, model: str) -> dict[str, float]:
    read_clocks = start_clocks()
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
        **read_clocks(),
        "peak_mib": int(
            re.findall(r"VmHWM:\s+(\d+)", Path("/proc/self/status").read_text())[0]
        )
        // 1024,
    }


if __name__ == "__main__":
    command, file, argument = sys.argv[1:]
    if command == "make":
        make(file, int(argument))
    elif command == "convert":
        print(json.dumps(convert(file, int(argument))))
    else:
        print(json.dumps(train(file, argument)))
