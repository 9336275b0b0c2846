"""A store that was moved to another path, and references that are relative to its root."""

import json
import time
import uuid

import pytest

from celeriac.artifacts import lineage
from celeriac.artifacts.tables import read_sidecar
from celeriac.errors import InvalidParams
from celeriac.execution.cache import code
from celeriac.storage import commit, references, uris
from workspace import Workspace

ROWS = "x,z,y\n" + "".join(f"{n % 17},{n % 5},{int(n % 17 + n % 3 > 9)}\n" for n in range(60))
COLUMNS = {"x_cols": ["x", "z"], "y_col": "y"}
FIRST, SECOND = (str(uuid.UUID(int=n)) for n in (1, 2))
DATA = f"{'a' * 64}/data.csv"


def run(workspace, run_id, name, params, *inputs):
    place = uris.join(workspace.uri, "runs", run_id, f"步 {name}", "1")
    task = {"run_id": run_id, "operator_id": name, "output_prefix": place, "cache": {"dag": "d", "refresh": False}}
    return workspace.run(f"algo_local_{name}", params, *inputs, **task)


def train(workspace, run_id):
    read = run(workspace, run_id, "read_file", {"data_id": "1"})
    scaled = run(workspace, run_id, "standardize", {"columns": ["x"]}, read.out())
    return read, scaled, run(workspace, run_id, "model_2c_l", COLUMNS, scaled.out())


@pytest.fixture
def old(tmp_path, monkeypatch):
    monkeypatch.setattr(code, "_STARTED_AT", time.time() + 3600)
    workspace = Workspace(tmp_path / "old")
    workspace.datasets["1"] = workspace.datasets.pop(workspace.dataset(DATA, ROWS))
    return workspace


def move(old):
    """The data set's pin still names the former root, as the rows of a restored database do."""
    new = Workspace(old.root.rename(old.root.with_name("new place")))
    new.datasets = old.datasets
    return new


def test_old_references_deploy_score_and_validate_after_a_move(old):
    read, scaled, model = train(old, FIRST)
    deployed = run(old, FIRST, "model_deploy", {"name": "m"}, model.out())
    expected = run(old, FIRST, "model_predict", {}, read.out(), model.out()).columns()
    rows = lineage.rows_of(read.sidecar())
    new = move(old)
    assert new.run("algo_local_model_predict", {}, read.out(), model.out()).columns() == expected
    again = run(new, SECOND, "model_deploy", {"name": "m"}, model.out())
    assert "/old/" not in json.dumps(again.raw)
    batch = {"data_id": "1", "deployment": deployed.out()["uri"]}
    assert new.run("algo_local_model_batch_predict", batch).out()["rows"] == 60
    assert new.run("algo_local_read_file", {"uri": old.datasets["1"]["uri"]}).out()["rows"] == 60
    table, raw = (references.resolve(each.out()["uri"], new.uri) for each in (scaled, read))
    assert commit.stored_task(table)["inputs"]["0"][0]["uri"] == commit.stored_inputs(table)[0]["uri"] == raw
    assert commit.stored_result(uris.parent(table))["outputs"]["0"]["uri"] == table
    assert lineage.rows_of(read_sidecar(raw)) == rows


def test_the_cache_hits_after_a_move_and_points_into_the_new_run(old):
    train(old, FIRST)
    assert {path.read_text().split("/")[0] for path in (old.root / "cache/v2").iterdir()} == {"runs"}
    results = train(move(old), SECOND)
    assert [result.raw["reuse"] for result in results] == [{"kind": "hit", "run": FIRST}] * 3
    assert results[2].sidecar()["fitted_on"] == results[1].out()["uri"]
    assert results[2].sidecar()["transforms"] == [results[1].out(1)["uri"]]


def test_relative_references_are_read_but_released_readers_never_meet_one(old):
    read, scaled, model = train(old, FIRST)
    written = model.sidecar()
    assert written["fitted_on"] == scaled.out()["uri"]
    assert not [path for path in (old.root / "runs").rglob("*.json") if '"runs/' in path.read_text()]
    for path in (old.root / "runs").rglob("*.json"):
        path.write_text(path.read_text().replace(f"{old.uri}/runs/", "runs/"))
    assert read_sidecar(model.out()["uri"]) == written
    inputs = [each.out() | {"uri": references.make_relative(each.out()["uri"], old.uri)} for each in (read, model)]
    assert old.run("algo_local_model_predict", {}, *inputs).out()["rows"] == 60


@pytest.mark.parametrize(
    "text",
    [
        f"file:///elsewhere/runs/{SECOND}/op/1/0",
        f"s3://bucket/runs/{SECOND}/op/1",
        f"gs://bucket/runs/{FIRST}/op/1",
        f"file:///elsewhere/runs/{FIRST}/op/1/../1",
        f"runs/{FIRST}/op/1/%2e%2e/%2E%2E",
        f"runs/{FIRST}/op%2F1/1",
        "runs/detect/train/1",
    ],
)
def test_text_that_names_nothing_in_this_store_is_unchanged(workspace, text):
    (workspace.root / "runs" / FIRST / "op" / "1").mkdir(parents=True)
    assert references.resolve(text, workspace.uri) == text


def test_a_value_that_looks_like_a_relative_reference_stays_data(workspace):
    value = {"classes": [f"runs/{FIRST}/op/1"]}
    assert references.resolve_all(value, workspace.uri) == value


def test_a_former_root_grants_no_access_to_its_files(old, tmp_path):
    with pytest.raises(InvalidParams, match="is not below the artifact root"):
        Workspace(tmp_path / "other").run("algo_local_read_file", {"uri": old.datasets["1"]["uri"]})
