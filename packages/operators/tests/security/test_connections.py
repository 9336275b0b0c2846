import json
import socket
import threading
import traceback
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest

from celeriac.connection_check import check_all
from celeriac.connections import DATABASE_KINDS, Connection, find_connection
from celeriac.context import Context
from celeriac.errors import InvalidParams

CASES = json.loads((Path(__file__).parents[4] / "test/data/connection-urls.json").read_text(encoding="utf-8"))


def find(name, kinds=(*DATABASE_KINDS, "http"), **task):
    return find_connection(Context(task, {"algo_name": "algo_x"}, {"connection": name}), "connection", kinds)


@pytest.mark.parametrize("case", CASES["accepted"], ids=lambda case: case["given"])
def test_urls_are_read_as_the_worker_reads_them(case, monkeypatch):
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", case["given"])
    fields = {key: value for key, value in case.items() if key != "given"}
    fields["url"] = case["url"].replace("CWD", str(Path.cwd()))
    assert find("Shop", [case["kind"]]) == Connection("shop", **fields)


@pytest.mark.parametrize("case", CASES["refused"], ids=lambda case: case["given"])
def test_a_bad_url_is_refused_without_quoting_it(case, monkeypatch):
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", case["given"])
    with pytest.raises(InvalidParams, match=f"CELERIAC_CONNECTION_SHOP .*{case['message']}") as raised:
        find("shop")
    assert "SECRET" not in "".join(traceback.format_exception(raised.value))


def test_a_secret_file_is_read_and_its_password_is_hidden(monkeypatch, tmp_path):
    (tmp_path / "url").write_text("mariadb://me:it's@SECRET@db/shop?charset=utf8\n")
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP_FILE", str(tmp_path / "url"))
    shop = find("shop")
    assert (shop.user, shop.password, shop.options) == ("me", "it's@SECRET", {"charset": "utf8"})
    assert shop.redact(f"{shop.password} {shop.url}") == "*** mysql://me:***@db/shop?charset=utf8"
    assert "SECRET" not in repr(shop)


def test_an_unknown_name_or_another_kind_is_explained(monkeypatch):
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", "https://shop")
    with pytest.raises(InvalidParams, match='set CELERIAC_CONNECTION_SHPO on it; did you mean "shop"'):
        find("shpo")
    with pytest.raises(InvalidParams, match='"shop" is http; this operator needs mysql or sqlite'):
        find("shop", ["mysql", "sqlite"])
    with pytest.raises(InvalidParams, match='no connection "shop"'):
        find("shop", connections={})


def test_http_checks_send_the_credentials_follow_no_redirect_and_time_out():
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            is_known = self.headers["Authorization"] == "Basic dTpwQHc="
            self.send_response(int(self.path[1:]) if is_known else 401)
            self.send_header("Location", "/500")
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server, socket.create_server(("127.0.0.1", 0)) as mute:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        host = f"127.0.0.1:{server.server_port}"
        urls = [*(f"http://u:p%40w@{host}/{status}" for status in (200, 302, 404, 503)), f"http://u:wrong@{host}/200"]
        try:
            results = check_all([Connection("api", "http", url) for url in urls], 60)
        finally:
            server.shutdown()
        [silent] = check_all([Connection("api", "http", f"http://127.0.0.1:{mute.getsockname()[1]}")], 0.1)
    assert [(result["ok"], result["message"][:8]) for result in results] == [
        (True, "HTTP 200"),
        (True, "HTTP 302"),
        (True, "HTTP 404"),
        (False, "HTTP 503"),
        (False, "HTTP 401"),
    ]
    assert silent == {"name": "api", "ok": False, "message": "no answer within 0.1 s"}
