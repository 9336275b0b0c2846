import io
from types import SimpleNamespace

import pytest

from celeriac.sdk.errors import ApiError
from celeriac.sdk.target import find_target
from celeriac.sdk.transport import Transport


def test_a_download_waits_for_a_view_beyond_its_usual_patience(monkeypatch):
    codes = ["TABLE_PREPARING", "TABLE_PREPARING", None, "EXECUTOR_UNAVAILABLE"]

    def answer(*_):
        if code := codes.pop(0):
            raise ApiError(503, {"code": code, "detail": code, "details": {"retry_after_s": 3600}})
        return SimpleNamespace(stream=lambda _: [b"rows"])

    transport, file = Transport(None), io.BytesIO()
    monkeypatch.setattr(transport, "_open", answer)
    transport.download("table", file)
    assert file.read() == b"rows"
    with pytest.raises(ApiError, match="EXECUTOR_UNAVAILABLE"):
        transport.download("table", file)


def test_a_user_id_without_a_home_folder_finds_its_server(monkeypatch):
    def refuse():
        raise RuntimeError("Could not determine home directory.")

    monkeypatch.setattr("pathlib.Path.home", refuse)
    monkeypatch.delenv("XDG_CONFIG_HOME", raising=False)
    target = find_target("http://127.0.0.1:1", "t", None, None)
    assert target.server == "http://127.0.0.1:1"
