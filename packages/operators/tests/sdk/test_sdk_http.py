import io
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from celeriac import ApiError, Client


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.server.paths.append(self.path)
        if self.path.endswith("cut") and len(self.server.paths) == 1:
            self.answer(200, b"half", length=100)
            self.close_connection = True
        else:
            self.answer(200, json.dumps({"port": self.client_address[1]}).encode())
            self.close_connection = self.path.endswith("last")

    def do_POST(self):
        self.server.paths.append(self.path)
        if self.path.endswith("upload"):
            self.answer(413, b'{"code": "TOO_LARGE", "detail": "too large"}')
        elif self.path.endswith("kept"):
            self.answer(200, b"{}")
        self.close_connection = True

    def answer(self, status, body, length=None):
        self.send_response(status)
        self.send_header("content-length", str(length or len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    def close_request(self, request):
        super().close_request(request)
        self.closed.set()


@pytest.fixture
def server():
    with Server(("127.0.0.1", 0), Handler) as server:
        server.paths, server.closed = [], threading.Event()
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        server.transport = Client(f"http://127.0.0.1:{server.server_port}/base", token="t")._transport
        yield server
        server.shutdown()


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_a_connection_is_used_again_but_not_by_a_forked_child(server):
    port = server.transport.get("a")["port"]
    if (pid := os.fork()) == 0:
        try:
            os._exit(int(server.transport.get("b")["port"] == port))
        finally:
            os._exit(2)
    assert os.waitpid(pid, 0)[1] == 0
    assert server.transport.get("c")["port"] == port
    assert server.paths == ["/base/api/v1/a", "/base/api/v1/b", "/base/api/v1/c"]


def test_a_connection_that_the_server_has_closed_costs_no_request(server):
    server.transport.get("last")
    assert server.closed.wait(60)
    assert server.transport.send("POST", "kept") == {}


def test_a_download_that_ends_early_is_repeated(server):
    file = io.BytesIO()
    server.transport.download("cut", file)
    assert "port" in json.load(file)


def test_a_request_without_an_answer_is_not_repeated_unless_that_is_safe(server):
    with pytest.raises(ApiError, match="NETWORK"):
        server.transport.send("POST", "lost")
    assert len(server.paths) == 1


def test_the_refusal_of_an_unread_upload_is_reported(server):
    with pytest.raises(ApiError, match="TOO_LARGE"):
        server.transport.send("POST", "upload", io.BytesIO(bytes(30_000_000)))
