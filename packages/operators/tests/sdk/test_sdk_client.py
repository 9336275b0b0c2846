import datetime

import pytest

from celeriac import CeleriacError, Client
from celeriac.sdk.errors import ApiError
from celeriac.sdk.transport import Transport


@pytest.mark.parametrize(("method", "field"), [("register", "version"), ("run", "dag_version")])
def test_publishing_an_edit_names_the_version_that_its_schedules_run(monkeypatch, capsys, method, field):
    answer = {"id": "1", field: 2, "changed_schedules": ["nightly"]}
    monkeypatch.setattr(Transport, "send", lambda *_, **__: answer)
    getattr(Client("http://127.0.0.1:1", token="t"), method)("dag: {}\n")
    printed = capsys.readouterr().err
    assert "schedule nightly runs version 2 from now on" in printed
    assert ("draft=True" in printed) == (method == "run")


def test_a_wait_without_progress_still_prints_warnings(monkeypatch, capsys):
    operators = [{"id": "tidy", "state": "succeeded", "warnings": [{"message": "no rows"}]}]
    monkeypatch.setattr(Transport, "send", lambda *_, **__: {"id": "1", "state": "succeeded", "operators": operators})
    run = Client("http://127.0.0.1:1", token="t").get_run("1").wait(progress=False)
    assert capsys.readouterr() == ("", "warning: tidy: no rows\n")
    assert run.warnings == ["tidy: no rows"]


def test_a_run_takes_a_due_date_but_no_datetime_without_a_time_zone(monkeypatch):
    sent = []
    monkeypatch.setattr(Transport, "send", lambda _self, _method, _path, body, **_: sent.append(body) or {"id": "1"})
    client = Client("http://127.0.0.1:1", token="t")
    client.run("sales", due_at=datetime.date(2026, 1, 31))
    assert sent == [{"due_at": "2026-01-31"}]
    with pytest.raises(CeleriacError, match="time zone"):
        client.run("sales", due_at=datetime.datetime.fromisoformat("2026-01-31T02:00"))


def test_a_model_version_is_named_by_a_keyword_or_in_the_reference():
    client = Client("http://127.0.0.1:1", token="unused")
    assert client.model("price", version=3).version == client.model("price/3").version == 3
    with pytest.raises(CeleriacError, match="already names a version"):
        client.model("price@champion", version=3)


def test_a_replacement_warns_of_lost_columns_and_names_their_readers(monkeypatch, capsys, tmp_path):
    changes = {
        "removed": ["age"],
        "retyped": [{"name": "fee", "from": "integer", "to": "string"}],
        "readers": {"dags": ["renew"], "schedules": []},
    }
    view = {"id": 1, "name": "members", "rows": 1, "columns": [], "column_changes": changes}
    monkeypatch.setattr(Transport, "send", lambda *_, **__: view)
    (tmp_path / "members.csv").write_text("fee\nlow\n")
    Client("http://127.0.0.1:1", token="t").upload(tmp_path / "members.csv", replace=True)
    assert capsys.readouterr().err == (
        "warning: the column age disappears; the column fee changes from integer to string; "
        "DAGs that read the data set: renew\n"
    )


def test_the_file_of_a_training_never_replaces_a_data_set(tmp_path, monkeypatch):
    stored = {"members": "an upload"}

    def send(_self, _method, path, body, query=None, **_):
        if path != "datasets":
            return {"run_id": "r", "task_id": "r", "warnings": []}
        if query["name"] in stored and query.get("unique_name"):
            raise ApiError(409, {"code": "CONFLICT_DATASET_EXISTS"})
        stored[query["name"]] = body.read()
        return {"id": len(stored), "name": query["name"], "rows": 1, "columns": []}

    monkeypatch.setattr(Transport, "send", send)
    (tmp_path / "members.csv").write_text("fee\n1\n")
    Client("http://127.0.0.1:1", token="t").train("kmeans", str(tmp_path / "members.csv"))
    assert list(stored.values()) == ["an upload", b"fee\n1\n"]
