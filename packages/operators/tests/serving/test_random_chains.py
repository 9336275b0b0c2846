"""Through the operators equals the library called directly, and served equals trained.

TEST_CHAINS=200 draws more chains.
"""

from __future__ import annotations

import os

import pytest

from celeriac.errors import InvalidInput
from celeriac.serving.deployments import Deployment
from credit_rows import credit, stored
from random_chains import DATA_ID, TRAINERS, Chain, raw_rows
from workspace import Result, Workspace


@pytest.mark.parametrize("seed", range(int(os.environ.get("TEST_CHAINS", len(TRAINERS)))))
def test_a_chain_answers_as_the_library_does(workspace: Workspace, seed: int) -> None:
    chain = Chain(seed)
    workspace.dataset(str(DATA_ID), raw_rows().to_csv(index=False))
    results: dict[str, Result] = {}
    for operator, (details, inputs) in chain.operators.items():
        wired = [results[source].out(port) for source, port in inputs]
        results[operator] = workspace.run(details["algo_name"], details["params"], *wired)
    *_, predicted, deployed = results.values()
    trained = predicted.columns()["predict_probability"]
    assert len(set(trained)) > 1
    assert trained == pytest.approx(chain.expected, abs=1e-9)
    model = next(result for operator, result in results.items() if result.out()["type"] == "Model")
    raw = workspace.run("algo_local_model_predict", {}, results[chain.raw_held_out[0]].out(), model.out())
    assert raw.columns()["predict_probability"] == trained
    served = Deployment.load(deployed.out()["uri"])
    answers = served.predict(chain.rows[:1]) + served.predict(chain.rows[1:])
    assert [answer["predict_probability"] for answer in answers] == pytest.approx(trained, abs=1e-12)


@pytest.mark.parametrize("sample_rows", [1, 10])
def test_rows_that_a_filter_kept_from_training_do_not_stop_a_deployment(workspace: Workspace, sample_rows: int) -> None:
    params = {"expressions": [{"name": "x", "expression": "ln(age - 24)"}]}
    derived = workspace.run("algo_local_derive", params, stored(workspace, credit()[:20]))
    kept = workspace.run("algo_local_filter", {"expression": "x IS NOT NULL"}, derived.out())
    model = workspace.run("algo_local_model_2c_l", {"x_cols": ["x"], "y_col": "y"}, kept.out())
    deployed = workspace.run("algo_local_model_deploy", {"sample_rows": sample_rows}, model.out())
    assert min(row["input"]["age"] for row in deployed.json("sample.json")["rows"]) > 24
    assert deployed.sidecar()["scorer"] == {"file": None, "reason": "the transform derive has no native form"}
    with pytest.raises(InvalidInput, match='feature "x"'):
        Deployment.load(deployed.out()["uri"]).predict([{"age": 24}])
