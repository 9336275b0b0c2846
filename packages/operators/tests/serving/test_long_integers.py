"""An integer category beyond 2^53 scores as in training, or its row is refused."""

from __future__ import annotations

import io
import json

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from sklearn.compose import make_column_transformer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder

from celeriac.errors import InvalidInput, InvalidParams
from celeriac.serving.deployments import Deployment
from celeriac.storage import storage, uris
from serving.test_served_equals_trained import batch, scores_of
from uploads import imported

pytestmark = pytest.mark.usefixtures("no_drift_refit")

IDS = [2**60 + 1, 2**60 + 2, 7, -(2**53) - 1]
LABELS = [1, 0, 1, 0]
ONE_HOT = ("one_hot", {"columns": ["shop"]})


def deploy(workspace, steps, ids=IDS):
    table = workspace.table(pa.table({"shop": pa.concat_arrays([pa.array(ids)] * 10), "y": LABELS * 10}))
    for name, params in steps:
        table = workspace.run(f"algo_local_{name}", params, table).out()
    model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, table).out()
    trained = scores_of(workspace.run("algo_local_model_predict", {}, table, model))[:4]
    return workspace.run("algo_local_model_deploy", {}, model), pytest.approx(trained)


def ask(served, ids):
    return [answer["predict_probability"] for answer in served.predict([[each] for each in ids])]


def as_csv(workspace, ids):
    return workspace.dataset("shops.csv", "shop\n" + "".join(f"{each}\n" for each in ids))


def as_parquet(workspace, ids):
    file = io.BytesIO()
    pq.write_table(pa.table({"shop": ids}), file)
    return workspace.dataset("shops.parquet", file.getvalue())


@pytest.mark.parametrize(
    "steps",
    [
        [ONE_HOT],
        [("fill_missing", {"columns": ["shop"], "strategy": "mode"}), ("label_encode", {"columns": ["shop"]})],
        [("cast", {"types": {"shop": "string"}}), ONE_HOT],
    ],
    ids=["one_hot", "filled", "cast"],
)
def test_a_long_category_scores_as_in_training(workspace, steps):
    deployed, trained = deploy(workspace, steps)
    uri = deployed.out()["uri"]
    assert scores_of(batch(workspace, uri, as_parquet(workspace, IDS))) == trained
    assert scores_of(batch(workspace, uri, as_csv(workspace, IDS))) == trained
    assert ask(Deployment.load(uri), [str(IDS[0]), str(IDS[1]), 7, str(IDS[3])]) == trained
    assert deployed.raw["deployment"]["serving_check"]["status"] == "passed"
    assert deployed.raw["deployment"]["signature"]["inputs"][0]["long"] is True


def test_an_unsigned_category_scores_as_in_training(workspace):
    ids = pa.array([2**64 - 1, 2**64 - 2, 7, 2**60], pa.uint64())
    deployed, trained = deploy(workspace, [ONE_HOT], ids)
    assert ask(Deployment.load(deployed.out()["uri"]), map(str, ids.to_pylist())) == trained
    assert scores_of(batch(workspace, deployed.out()["uri"], as_csv(workspace, ids.to_pylist()))) == trained


def test_a_category_that_may_have_been_rounded_is_refused(workspace):
    uri = deploy(workspace, [ONE_HOT])[0].out()["uri"]
    with pytest.raises(InvalidParams, match=r"rows\[1\]\.shop: expected the digits as text"):
        ask(Deployment.load(uri), [7, IDS[0]])
    for wrong in ("x", str(2**63), 0.5, True):
        with pytest.raises(InvalidParams, match=r"rows\[0\]\.shop: expected integer"):
            ask(Deployment.load(uri), [wrong])
    with pytest.raises(InvalidInput, match=r"rows\[1\]\.shop: expected an integer with all its digits"):
        batch(workspace, uri, as_parquet(workspace, [7.0, float(IDS[0])]))


def test_a_version_without_the_flag_scores_batches_and_says_how_to_fix_requests(workspace):
    deployed, trained = deploy(workspace, [ONE_HOT])
    uri = deployed.out()["uri"]
    sidecar = json.loads(storage.read_bytes(uris.join(uri, "sidecar.json")))
    sidecar["signature"]["inputs"] = [{"name": "shop", "type": "number", "nullable": True}]
    storage.write_bytes(uris.join(uri, "sidecar.json"), json.dumps(sidecar).encode())
    with pytest.raises(InvalidParams, match="deploy the model again"):
        ask(Deployment.load(uri), IDS)
    assert scores_of(batch(workspace, uri, as_csv(workspace, IDS))) == trained


def test_a_long_quantity_is_still_rounded(workspace):
    times = [17 * 10**17 + step * 10**15 + 1 for step in range(4)]
    deployed, trained = deploy(workspace, [("standardize", {"columns": ["shop"]})], times)
    uri = deployed.out()["uri"]
    assert ask(Deployment.load(uri), times) == trained
    assert scores_of(batch(workspace, uri, as_csv(workspace, times))) == trained


@pytest.mark.parametrize("has_sample", [False, True])
def test_an_imported_model_gets_its_long_categories(workspace, has_sample):
    frame = pd.DataFrame({"shop": IDS})
    encoder = make_column_transformer((OneHotEncoder(handle_unknown="ignore"), ["shop"]))
    pipeline = make_pipeline(encoder, LogisticRegression()).fit(frame, LABELS)
    served = imported(workspace, pipeline, frame if has_sample else None)
    trained = pytest.approx(pipeline.predict_proba(frame)[:, 1].tolist())
    assert scores_of(batch(workspace, served.model.uri, as_parquet(workspace, IDS))) == trained
    assert ask(served, [*map(str, IDS), None])[:4] == trained
    assert served.signature[0]["long"] is True


def test_an_imported_model_answers_long_labels_as_text(workspace):
    frame = pd.DataFrame({"x": [0.0, 9.0] * 5})
    served = imported(workspace, LogisticRegression().fit(frame, IDS[:2] * 5))
    assert [answer["predict_result"] for answer in served.predict([[0], [9]])] == [str(IDS[0]), str(IDS[1])]


REMAINDERS = {
    "expression": ("derive", {"expressions": [{"name": "shop", "expression": "shop % 5"}]}),
    "python": ("python", {"code": "def run(i, p): return i[0].assign(shop=i[0].shop % 5)", "row_wise": True}),
}


@pytest.mark.parametrize("remainder", REMAINDERS.values(), ids=REMAINDERS)
def test_served_code_gets_every_digit_even_if_training_had_only_short_ids(workspace, remainder):
    filled = ("fill_missing", {"columns": ["shop"], "strategy": "mode"})
    deployed, trained = deploy(workspace, [filled, remainder], [11, 12, 13, 14])
    uri, ids = deployed.out()["uri"], [10**18 + 1, 10**18 + 2, 3, 10**18 + 4]
    served = Deployment.load(uri)
    assert ask(served, [str(ids[0]), ids[1], 3.0, str(ids[3]), None])[:4] == trained
    assert scores_of(batch(workspace, uri, as_parquet(workspace, ids))) == trained
    assert scores_of(batch(workspace, uri, as_csv(workspace, ids))) == trained
    assert scores_of(batch(workspace, uri, as_csv(workspace, [1.5]))) == pytest.approx(ask(served, [1.5]))
    with pytest.raises(InvalidInput, match=f'"shop" has {ids[0]}, which would lose digits'):
        ask(served, [1.5, ids[0]])
    with pytest.raises(InvalidInput, match=f"shop.*{ids[0]}"):
        batch(workspace, uri, as_csv(workspace, [1.5, ids[0]]))


def test_an_expression_over_long_ids_passes_the_serving_check(workspace):
    deployed, _ = deploy(workspace, [REMAINDERS["expression"]])
    assert deployed.raw["deployment"]["serving_check"]["status"] == "passed"
