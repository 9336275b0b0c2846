"""Stand-ins for servers that speak PostgreSQL's protocol, but lack what the SQL operators need."""

from __future__ import annotations

import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from celeriac.errors import OperatorError
from sql_servers import Server, refusal

# The parameters from which Amazon's ODBC driver and psycopg.crdb read these products' versions.
REDSHIFT = {"server_version": "8.0.2", "padb_version": "1.0.51304"}
COCKROACH = {"server_version": "13.0.0", "crdb_version": "CockroachDB CCL v23.1.11"}
NO_SETTING = ("42704", 'unrecognized configuration parameter "standard_conforming_strings"')
NO_FUNCTION = ("42883", "unknown function: pg_advisory_xact_lock(): function undefined")


def message(kind, *texts):
    body = "".join(f"{text}\0" for text in texts).encode()
    return kind + struct.pack("!I", len(body) + 4) + body


@contextmanager
def stand_in(workspace, parameters, state, text):
    """Accepts one login, and answers every statement with the given error."""
    logged_in, ready = b"R" + struct.pack("!II", 8, 0), b"Z" + struct.pack("!I", 5) + b"I"

    def serve(listener):
        with listener.accept()[0] as client, client.makefile("rb") as stream:
            client.settimeout(10)
            stream.read(int.from_bytes(stream.read(4)) - 4)
            reported = (message(b"S", *each) for each in (parameters | {"client_encoding": "UTF8"}).items())
            client.sendall(logged_in + b"".join(reported) + ready)
            while (kind := stream.read(1)) not in (b"", b"X"):
                stream.read(int.from_bytes(stream.read(4)) - 4)
                if kind in (b"Q", b"S"):
                    client.sendall(message(b"E", "SERROR", f"C{state}", f"M{text}", "") + ready)

    with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
        listener.settimeout(60)
        serving = pool.submit(serve, listener)
        url = f"postgresql://ann@127.0.0.1:{listener.getsockname()[1]}/shop?sslmode=disable&gssencmode=disable"
        server = Server("postgresql", "shop", url, None)
        server.workspace = workspace
        yield server
        serving.result()


@pytest.mark.parametrize("is_writing", [False, True])
@pytest.mark.parametrize(
    ("product", "parameters", "error"), [("Redshift", REDSHIFT, NO_SETTING), ("CockroachDB", COCKROACH, NO_FUNCTION)]
)
def test_an_unsupported_server_is_named_beside_its_error(workspace, product, parameters, error, is_writing):
    with stand_in(workspace, parameters, *error) as server:
        text = refusal(server.write, {"n": [1]}) if is_writing else refusal(server.read, "SELECT 1")
        assert f"{error[1]}; the server is {product}, which is not supported" in text


def test_postgresql_itself_is_not_blamed(workspace):
    with stand_in(workspace, {"server_version": "18.1"}, *NO_FUNCTION) as server:
        assert refusal(server.read, "SELECT 1").endswith(NO_FUNCTION[1])


def test_a_conflict_on_an_unsupported_server_can_still_be_retried(workspace):
    conflicting = stand_in(workspace, COCKROACH, "40001", "restart transaction")
    with conflicting as server, pytest.raises(OperatorError, match=r"restart transaction$") as raised:
        server.read("SELECT 1")
    assert raised.value.retryable
