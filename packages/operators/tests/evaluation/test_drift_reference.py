"""New rows from the training population must look stable against the reference that deploy stores."""

from __future__ import annotations

from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from celeriac.serving.deployments import Deployment
from workspace import Result, Workspace

FOREST = {"y_col": "y", "n_estimators": 30}


def population(rows: int, seed: int) -> pa.Table:
    random = np.random.default_rng(seed)
    x = random.normal(size=(3, rows))
    return pa.table({"a": x[0], "b": x[1], "c": x[2], "y": (x[0] + 2 * random.normal(size=rows) > 0).astype(int)})


def measure_psi(deployed: Result, rows: pa.Table) -> float:
    histogram = deployed.sidecar()["score_histogram"]
    answers = Deployment.load(deployed.out()["uri"]).predict(rows.to_pylist())
    bins = np.searchsorted(histogram["edges"][1:-1], [answer[histogram["score"]] for answer in answers], side="right")
    served = np.maximum(np.bincount(bins, minlength=len(histogram["shares"])) / len(bins), 1e-4)
    return float(np.sum((served - histogram["shares"]) * np.log(served / histogram["shares"])))


@pytest.mark.parametrize(
    ("evaluated", "source", "rows"),
    [
        ("held out", "held_out", 210),
        ("training", "out_of_fold", 490),
        ("all", "out_of_fold", 490),
        (None, "out_of_fold", 490),
    ],
)
def test_an_overfitted_model_is_stable_on_new_rows(
    workspace: Workspace, evaluated: str | None, source: str, rows: int
) -> None:
    table = workspace.table(population(700, 0))
    split = workspace.run("algo_local_split_data", {"split_type": 1, "ext1": 0.7}, table)
    scaled = workspace.run("algo_local_standardize", {"exclude": ["y"]}, split.out(0))
    model, report = workspace.run("algo_local_model_forest", FOREST, scaled.out()).out(), None
    if evaluated is not None:
        # A copy has no lineage, so only its content shows that the model has seen it.
        scored = {"held out": split.out(1), "training": scaled.out(), "all": workspace.table(population(700, 0)[1:])}
        predicted = workspace.run("algo_local_model_predict", {}, scored[evaluated], model)
        report = workspace.run("algo_local_model_2c_eval", {"y_col": "y"}, predicted.out()).out()
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model, report)
    histogram, new = deployed.sidecar()["score_histogram"], population(1000, 1)
    assert (histogram["source"], histogram["rows"]) == (source, rows)
    assert measure_psi(deployed, new) < 0.1
    assert measure_psi(deployed, new.set_column(0, "a", pa.array(new["a"].to_numpy() + 2))) > 0.25


def test_a_model_with_few_distinct_scores_is_stable(workspace: Workspace) -> None:
    def flags(seed: int) -> pa.Table:
        rows = population(900, seed)
        return pa.table({"a": (rows["a"].to_numpy() > 0.5).astype(int), "y": rows["y"]})

    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, workspace.table(flags(0)))
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model.out())
    assert len(deployed.sidecar()["score_histogram"]["shares"]) == 2
    assert measure_psi(deployed, flags(1)) < 0.02


def test_oversampled_rows_stay_out_of_the_reference(workspace: Workspace) -> None:
    def rare(seed: int) -> pa.Table:
        rows = population(600, seed)
        return rows.set_column(3, "y", pa.array((rows["y"].to_numpy() * (np.arange(600) % 3 == 0)).astype(int)))

    params = {"method": "oversample", "stratify": "y"}
    sampled = workspace.run("algo_local_sample", params, workspace.table(rare(0)))
    model = workspace.run("algo_local_model_forest", FOREST, sampled.out())
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model.out())
    assert measure_psi(deployed, rare(1)) < 0.1
    assert deployed.sidecar()["input_histograms"][0]["rows"] == 600


def test_the_raw_inputs_are_described(workspace: Workspace) -> None:
    columns: dict[str, Any] = {
        "ratio": pa.array([0.6, 0.7, 0.7, None] * 25, pa.float32()),
        "city": ["Oslo"] * 60 + ["Rome"] * 38 + ["Bern"] * 2,
        "store": [1, 2] * 50,
        "y": [0, 0, 1, 1, 1] * 20,
    }
    filled = workspace.run("algo_local_fill_missing", {"columns": ["ratio"]}, workspace.table(pa.table(columns)))
    encoded = workspace.run("algo_local_one_hot", {"columns": ["city", "store"]}, filled.out())
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, encoded.out())
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model.out())
    found = {histogram["name"]: histogram for histogram in deployed.sidecar()["input_histograms"]}
    assert (found["ratio"]["cuts"], found["ratio"]["shares"]) == (pytest.approx([0.65]), [0.25, 0.5, 0, 0.25])
    assert [found["city"][key] for key in ("categories", "rare", "shares")] == [
        ["Oslo", "Rome"],
        ["Bern"],
        [0.6, 0.38, 0.02, 0],
    ]
    assert (found["store"]["categories"], found["store"]["rare"]) == ([1, 2], [])
    assert "input_histograms" not in deployed.raw["deployment"]
    assert deployed.raw["deployment"]["watched_inputs"] == 3


def test_the_rare_categories_of_a_view_are_those_of_its_rows(workspace: Workspace, monkeypatch: Any) -> None:
    monkeypatch.setenv("CELERIAC_LARGE_TABLE_ROWS", "1")
    monkeypatch.setattr("celeriac.drift.reference.ROWS", 40)
    cities = ["Oslo", "Bern", None, "Lima", *["Oslo", "Oslo", "Rome"] * 332]
    table = workspace.table({"city": cities, "n": list(range(1000)), "y": [0, 1] * 500})
    conditions = [{"column": "n", "op": "!=", "value": 3}]
    kept = workspace.run("algo_local_filter", {"conditions": conditions}, table, view_ports=[0])
    assert kept.out()["view"]
    encoded = workspace.run("algo_local_label_encode", {"columns": ["city"]}, kept.out(), view_ports=[0])
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y", "x_cols": ["city"]}, encoded.out())
    (city,) = workspace.run("algo_local_model_deploy", {"sample_rows": 2}, model.out()).sidecar()["input_histograms"]
    assert sorted(city["categories"] + city["rare"]) == ["Bern", "Oslo", "Rome"]
