"""Deploys models in the directory of the first argument, and scores seeded messy rows with batch predict.

It prints one JSON line per model: its sidecar, the rows, the faults that were put into them, and the run's warnings.
"""

import contextlib
import json
import random
import sys
from pathlib import Path

import pandas as pd

sys.path.insert(0, str(Path(__file__).parents[3] / "operators" / "tests"))

from workspace import Workspace

CITIES = ["Oslo"] * 6 + ["Lima"] * 4 + ["Pune", "Graz"]
FAULTS = [
    *(("city", value, "unknown_category") for value in ("oslo", "Li ma", "7", "北京")),
    *((name, None, "missing_input") for name in ("city", "size")),
    ("gappy", None, None),
    *(("size", value, "out_of_range") for value in (1e9, 273.4, -4)),
    ("size", 1.5, None),
]


def score(workspace, seed, count, encoder):
    rng = random.Random(seed)

    def draw(n):
        return {
            "city": CITIES[n % len(CITIES)],
            "size": rng.random(),
            "gappy": n % 5 or None,
            "y": n % 2,
        }

    def upload(name, rows):
        return workspace.dataset(
            f"{name}{seed}.csv", pd.DataFrame(rows).to_csv(index=False)
        )

    raw = table = workspace.run(
        "algo_local_read_file", {"data_id": upload("old", map(draw, range(count)))}
    ).out()
    if encoder:
        table = workspace.run("algo_local_one_hot", encoder, raw).out()
    params = {"y_col": "y", "n_estimators": 2, "max_categories": 2}
    model = workspace.run("algo_local_model_hist_gbdt", params, table).out()
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model)
    rows, faults = [draw(n) for n in range(120)], []
    for index, row in enumerate(rows):
        name, value, code = rng.choice(FAULTS)
        row[name] = value
        code = None if code == "out_of_range" and count < 30 else code
        faults += [f"{index} {code} {name}"] if code else []
    params = {"deployment": deployed.out()["uri"], "data_id": upload("new", rows)}
    return {
        "sidecar": deployed.sidecar(),
        "rows": rows,
        "faults": faults,
        "warnings": workspace.run("algo_local_model_batch_predict", params).raw[
            "warnings"
        ],
        "ownRowMetrics": workspace.run(
            "algo_local_model_predict", {}, raw, model
        ).metrics,
    }


if __name__ == "__main__":
    space = Workspace(Path(sys.argv[1]))
    # 24 rows are too few for drift histograms.
    cases = [(60, {"keep_frequent": True, "max_values": 2}), (60, None), (24, None)]
    with contextlib.redirect_stdout(sys.stderr):
        lines = [
            json.dumps(score(space, seed, *case)) for seed, case in enumerate(cases)
        ]
    print("\n".join(lines))
