"""Oracle's MySQL from conda-forge: the SQL tests that otherwise run on MariaDB, and what only this server has."""

from __future__ import annotations

import os
import re
import socket
import subprocess
import sys
import time
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pymysql
import pytest

from celeriac.errors import OperatorError
from sql_servers import URLS, connect, open_server, refusal, warnings_of

TESTS = Path(__file__).parents[1]
REPOSITORY = TESTS.parents[2]


@pytest.fixture(scope="module")
def oracle_url(tmp_path_factory):
    found = subprocess.check_output(["node", "scripts/conda-packages.mjs", "mysql"], cwd=REPOSITORY, text=True)
    folder = tmp_path_factory.mktemp("mysql")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [f"{found.splitlines()[-1]}/mysqld", "--no-defaults", f"--datadir={folder}/data"]
    command += ["--user=root"] if os.geteuid() == 0 else []
    subprocess.run([*command, "--initialize-insecure"], check=True)
    command += ["--bind-address=127.0.0.1", f"--port={port}", "--socket=socket", "--mysqlx=OFF"]
    url = f"mysql://root@127.0.0.1:{port}"
    with subprocess.Popen([*command, "--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0"]) as server:
        try:
            while not is_ready(url):
                assert server.poll() is None, "MySQL did not start"
                time.sleep(0.1)
            yield url
        finally:
            server.kill()


def is_ready(url):
    with suppress(pymysql.OperationalError), closing(connect("mysql", url)):
        return True
    return False


@pytest.fixture
def db(oracle_url, workspace, monkeypatch):
    monkeypatch.setitem(URLS, "mysql", oracle_url)
    with open_server("mysql", workspace.root) as server:
        server.reset(workspace)
        yield server


@contextmanager
def switched_on(db, variable):
    db.sql(f"SET GLOBAL {variable} = ON")
    try:
        yield
    finally:
        db.sql(f"SET GLOBAL {variable} = OFF", "SET GLOBAL read_only = OFF")


def test_the_sql_tests_pass(oracle_url):
    files = [file for file in TESTS.rglob("test_*.py") if re.search(r"def \w+\(db\b", file.read_text())]
    command = [sys.executable, "-m", "pytest", "-q", "-k", "mysql", *(f for f in files if "_slow" not in f.name)]
    assert subprocess.run(command, env=os.environ | {"TEST_MYSQL_URL": oracle_url}).returncode == 0


def test_a_server_that_requires_primary_keys_takes_upserts_and_names_the_table_to_create(db):
    with switched_on(db, "sql_require_primary_key"):
        for n in (1, 2):
            db.write({"id": [1], "n": [n]}, mode="upsert", keys=["id"])
        db.sql(refusal(db.write, {"n": [3]}, table="u").partition("such as: ")[2])
        db.write({"n": [3]}, table="u")
    assert db.sql("SELECT t.n, u.n FROM t, u") == [(2, 3)]


def test_a_write_to_a_demoted_server_can_be_retried(db):
    with switched_on(db, "super_read_only"), pytest.raises(OperatorError, match="read-only") as raised:
        db.write({"n": [1]})
    assert raised.value.retryable


def test_vectors_are_copied_as_bytes(db):
    db.sql("CREATE TABLE s (v vector(2))", "CREATE TABLE t (v vector(2))")
    db.sql("INSERT INTO s VALUES (STRING_TO_VECTOR('[1.5, -2]'))")
    db.write(db.read("SELECT * FROM s").out())
    assert db.sql("SELECT HEX(v) FROM t") == [("0000C03F000000C0",)]


def test_the_hour_that_a_time_zone_repeats_is_never_guessed(db):
    # The server has no time zone tables. Winter time is all that this test needs.
    db.sql(
        "INSERT INTO mysql.time_zone VALUES (1, 'N')", "INSERT INTO mysql.time_zone_name VALUES ('Europe/Berlin', 1)"
    )
    db.sql("INSERT INTO mysql.time_zone_transition_type VALUES (1, 0, 3600, 0, 'CET')")
    db.sql("CREATE TABLE t (at timestamp NULL)", "INSERT INTO t VALUES (FROM_UNIXTIME(1792891800))")
    url, at = f"{db.url}?time_zone=Europe/Berlin", "2026-10-25T01:30:00.000Z"
    assert "occurs twice" in refusal(db.write, {"at": [at]}, url=url)
    assert "occurs twice" in refusal(db.read, "SELECT at FROM t", url=url)
    assert "occurs twice" in warnings_of(db.read("SELECT 1 FROM t WHERE at < :at", {"at": at}, url=url))[0]


def test_a_first_login_needs_tls_or_names_the_missing_package(db, monkeypatch):
    # The lock has no cryptography, but a developer's environment may.
    monkeypatch.setattr("pymysql._auth._have_cryptography", False)
    db.sql("CREATE USER ann IDENTIFIED WITH caching_sha2_password BY 'open-sesame'", "GRANT SELECT ON *.* TO ann")
    with_tls = db.url.replace("root@", "ann:open-sesame@")
    without_tls = f"{with_tls}?ssl_mode=disabled"
    assert re.search("'cryptography' package.*or connect with TLS", refusal(db.read, "SELECT 1", url=without_tls))
    # The server caches a successful login, and then needs no encryption.
    for url in with_tls, without_tls:
        assert db.read("SELECT 1 AS n", url=url).columns() == {"n": [1]}
