"""algo_local_read_file on an HTTP connection, against servers on loopback."""

from __future__ import annotations

import gzip
import socket
import threading
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from celeriac.errors import InvalidParams, OperatorError

ROWS = b"n\n1\n2\n"
SECRET = "hunter2-hunter2"


def answer(body=ROWS, status=200, **headers):
    lines = {"Content_Length": len(body), **headers}
    head = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in lines.items() if value is not None)
    return f"HTTP/1.1 {status} X\r\n{head}\r\n".encode() + body


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append((self.path, self.headers["Authorization"], self.headers["X-Api-Key"]))
        self.wfile.write(self.server.answers.pop(0))


def serve():
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.requests, server.answers, server.url = [], [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.005,)).start()
        yield server
        server.shutdown()


home, other = pytest.fixture(serve, name="home"), pytest.fixture(serve, name="other")


@pytest.fixture
def read(workspace, home, monkeypatch):
    monkeypatch.setenv("no_proxy", "*")

    def read(path, *answers, url=home.url, cache=None, **params):
        home.answers += answers
        headers = {"Authorization": f"Bearer {SECRET}", "X-Api-Key": SECRET}
        connections = {"api": {"kind": "http", "url": f"{url}/v2?sig={SECRET}", "headers": headers}}
        params = {"connection": "api", "uri": path, **params}
        return workspace.run("algo_local_read_file", params, connections=connections, cache=cache)

    return read


def test_a_path_is_requested_below_the_base_url_with_the_credentials(read, home):
    result = read("/März 100%/a%20b#1.csv?day=1", answer(Content_Type="text/html"))
    assert result.columns() == {"n": [1, 2]}
    assert home.requests == [(f"/v2/M%C3%A4rz%20100%25/a%20b%231.csv?sig={SECRET}&day=1", f"Bearer {SECRET}", SECRET)]
    assert SECRET not in str(result.sidecar())


@pytest.mark.parametrize(
    "path",
    ["../x", "a/../../x", "%2e%2e/x", "%252e%252e%252fx", "..;/x", "..\\x", "a\r\nX: 1", "{0}/x", "//{1}/x", "x?sig=1"],
)
def test_a_path_cannot_leave_the_base_url(read, home, other, path):
    with pytest.raises(InvalidParams, match='connection "api"'):
        read(path.format(other.url, other.url.removeprefix("http://")))
    assert home.requests == other.requests == []


def test_credentials_follow_a_redirect_only_within_the_origin(read, home, other):
    other.answers.append(answer(b"", 302, Location=f"{home.url}/back"))
    away = answer(b"", 307, Location=f"{other.url}/b?sig={SECRET}&signed=1")
    assert read("a", answer(b"", 301, Location="/moved"), away, answer()).columns() == {"n": [1, 2]}
    assert home.requests[1:] == [(f"/moved?sig={SECRET}", f"Bearer {SECRET}", SECRET), ("/back", None, None)]
    assert other.requests == [("/b?signed=1", None, None)]


def test_gzip_is_unpacked_as_a_file_as_an_encoding_and_as_both(read):
    once = gzip.compress(ROWS)
    for sent in (
        answer(once),
        answer(once, Content_Encoding="gzip"),
        answer(gzip.compress(once), Content_Encoding="gzip"),
    ):
        assert read("a.csv.gz", sent).columns() == {"n": [1, 2]}


@pytest.mark.parametrize(
    ("answers", "message", "is_retryable"),
    [
        ([answer(Content_Length=99)], "cut off after 6 of 99 bytes", True),
        ([answer(b"6\r\n" + ROWS + b"\r\n", Content_Length=None, Transfer_Encoding="chunked")], "cut off", True),
        ([answer(gzip.compress(ROWS)[:-4], Content_Length=None, Content_Encoding="gzip")], "cut off", True),
        ([b""], "the request failed", True),
        ([answer(status=503)], "HTTP 503", True),
        ([answer(status=429)], "HTTP 429", True),
        ([answer(status=404)], "HTTP 404", True),
        ([answer(status=401)], "HTTP 401 Unauthorized; check the connection's credentials", False),
        ([answer(status=400)], "HTTP 400", False),
        ([answer(status=206)], "HTTP 206", False),
        ([answer(b"")], "empty body", False),
        ([answer(b"\n<!DOCTYPE html>\n<p>Sign in</p>")], "login or error page", False),
        ([answer(b"<center>Sign in</center>", Content_Type="text/html")], "login or error page", False),
        ([answer(b'{"error": "expired"}')], "the content is JSON", False),
        ([answer(Content_Encoding="br")], "only gzip", False),
        ([answer(b"", 302, Location="/again")] * 6, "more than 5 times", False),
        ([answer(b"", 302, Location="file:///nowhere.csv")], "from http to file is refused", False),
    ],
    ids=range(17),
)
def test_a_bad_answer_is_named_and_retried_only_if_that_can_help(read, answers, message, is_retryable):
    with pytest.raises(OperatorError, match=message) as caught:
        read("a.csv", *answers)
    assert "a.csv" in caught.value.message
    assert caught.value.retryable is is_retryable
    assert SECRET not in "".join(traceback.format_exception(caught.value))


def test_a_silent_server_times_out(read):
    with socket.create_server(("127.0.0.1", 0)) as silent, pytest.raises(OperatorError, match="nothing for") as caught:
        read("a.csv", url=f"http://127.0.0.1:{silent.getsockname()[1]}", http_timeout=0.05)
    assert caught.value.retryable


def test_a_download_never_comes_from_the_cache(read):
    cache = {"dag": "d", "refresh": False}
    assert [read("a", answer(body), cache=cache).columns()["n"] for body in (b"n\n1\n", b"n\n2\n")] == [[1], [2]]
