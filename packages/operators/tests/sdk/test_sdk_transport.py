import io
import socket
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


def test_the_running_installation_above_is_found_unless_another_user_owns_it(monkeypatch, tmp_path):
    data_dir, below = tmp_path / ".celeriac", tmp_path / "notebooks"
    data_dir.mkdir()
    below.mkdir()
    monkeypatch.chdir(below)
    monkeypatch.setattr("os.environ", {"XDG_CONFIG_HOME": str(tmp_path)})
    (data_dir / "token").write_text("admin")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"http://127.0.0.1:{listener.getsockname()[1]}"
        (data_dir / "token.server").write_text(address)
        target = find_target(None, None, None, None)
        assert (target.server, target.load_token()) == (address, "admin")
        monkeypatch.setattr("os.geteuid", lambda: data_dir.stat().st_uid + 1)
        assert find_target(None, None, None, None).data_dir == below / ".celeriac"


def test_a_user_id_without_a_home_folder_finds_its_server(monkeypatch):
    def refuse():
        raise RuntimeError("Could not determine home directory.")

    monkeypatch.setattr("pathlib.Path.home", refuse)
    monkeypatch.delenv("XDG_CONFIG_HOME", raising=False)
    target = find_target("http://127.0.0.1:1", "t", None, None)
    assert target.server == "http://127.0.0.1:1"
