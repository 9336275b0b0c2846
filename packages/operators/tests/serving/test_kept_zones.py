"""Times that had offsets leave Celeriac with a zone, and local times without one."""

import pytest

from celeriac.runner.operator_task import execute
from celeriac.storage import storage
from returned_models import deploy, train

TEXT = "seen,local,x\n2025-03-01T04:00:00+01:00,2025-03-01 04:00:00,1\n"


def read(workspace, text=TEXT):
    return workspace.run("algo_local_read_file", {"data_id": workspace.dataset("times", text)}).out()


def test_an_export_has_the_offset(workspace, tmp_path):
    query = {"kind": "export", "format": "csv", "target": (tmp_path / "out.csv").as_uri()}
    asked = {"source": {"uri": read(workspace)["uri"]}, "query": query, "answer_file": str(tmp_path / "answer")}
    execute(workspace.task("algo_local_read_file", {}) | {"table_query": asked})
    assert "2025-03-01 03:00:00+00,2025-03-01 04:00:00,1" in (tmp_path / "out.csv").read_text()


@pytest.mark.usefixtures("check_in_process")
def test_batch_predictions_have_the_offset(workspace):
    version = deploy(workspace, train(workspace, "Own(lambda f: f.x * 2.0)", workspace.table({"x": [1, 2, 3]})))
    params = {"deployment": version.out()["uri"], "data_id": workspace.dataset("batch", TEXT), "output_format": "csv"}
    scored = workspace.run("algo_local_model_batch_predict", params).out()
    assert b"03:00:00.000000Z,2025-03-01 04:00:00.000000," in storage.read_bytes(f"{scored['uri']}/table.csv")


@pytest.mark.parametrize(
    ("path", "params"), [("a.csv", {}), ("a.jsonl", {}), ("a/", {"format": "parquet", "partition_by": ["x"]})]
)
def test_a_written_file_is_read_back_with_its_zone(workspace, tmp_path_factory, monkeypatch, path, params):
    folder = tmp_path_factory.mktemp("out")
    for name in ("CELERIAC_WRITE_ROOTS", "CELERIAC_READ_ROOTS"):
        monkeypatch.setenv(name, str(folder))
    workspace.run("algo_local_write_file", {"path": f"{folder}/{path}", **params}, read(workspace))
    assert workspace.run("algo_local_read_file", {"uri": (folder / path).as_uri()}).sidecar()["utc_columns"] == ["seen"]
