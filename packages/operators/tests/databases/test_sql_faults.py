"""read_sql and write_sql when processes die, attempts overlap, and servers refuse or are cancelled."""

from __future__ import annotations

import json
import os
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from urllib.parse import urlsplit

import pymysql
import pytest

from celeriac.errors import Cancelled, OperatorError, describe
from celeriac.runner.operator_task import execute
from sql_servers import connect, only, refusal

ROWS = {"n": list(range(10))}


def attempt(db, number):
    return db.write_task(ROWS, task={"operator_id": "store", "attempt": number, "work_key": "1.0.500"})


def written(db):
    return [n for (n,) in db.sql("SELECT n FROM t ORDER BY n")]


def wait_for(find):
    deadline = time.monotonic() + 60
    while not (found := find()):
        assert time.monotonic() < deadline
        time.sleep(0.01)
    return found


def running(db, word):
    """The ids of other sessions whose running statement has the word."""
    if db.kind == "postgresql":
        sessions = db.sql(f"SELECT pid, query FROM pg_stat_activity WHERE datname = '{db.name}' AND state = 'active'")
    else:
        sessions = db.sql(f"SELECT id, info FROM information_schema.processlist WHERE db = '{db.name}'")
    return [number for number, sql in sessions if word in (sql or "")]


@contextmanager
def cancelled_by(number):
    def cancel(*_):
        raise Cancelled

    before = signal.signal(number, cancel)
    try:
        with pytest.raises(Cancelled):
            yield
    finally:
        signal.signal(number, before)


@contextmanager
def cancelled_during(db, word):
    def watch():
        wait_for(lambda: running(db, word))
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

    with cancelled_by(signal.SIGUSR1), ThreadPoolExecutor() as pool:
        pool.submit(watch)
        yield
    wait_for(lambda: not running(db, word))


@pytest.mark.parametrize("moment", ["during the write", "after the commit"])
def test_each_row_is_there_once_after_a_kill(db, moment):
    task = attempt(db, 1)
    if (pid := os.fork()) == 0:
        try:
            fatal = "rows" if moment == "during the write" else "10 rows written"
            execute(task, lambda _done, _total, message: message == fatal and os.kill(os.getpid(), signal.SIGKILL))
        finally:
            os._exit(1)
    assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == -signal.SIGKILL
    if moment == "after the commit":
        assert written(db) == ROWS["n"]
    execute(attempt(db, 2))
    assert written(db) == ROWS["n"]


def test_an_attempt_that_overlaps_another_writes_nothing(db):
    first, second, is_waiting, started = attempt(db, 1), attempt(db, 2), threading.Event(), []

    def start_second(_done, _total, message):
        if message == "rows":
            started.append(pool.submit(execute, second, lambda *_: is_waiting.set()))
            assert is_waiting.wait(60)
            if db.kind != "sqlite":
                wait_for(lambda: running(db, "GET_LOCK" if db.kind == "mysql" else "pg_advisory"))

    with ThreadPoolExecutor() as pool:
        execute(first, start_second)
        assert started[0].result()["metrics"] == {"rows": 10}
    assert written(db) == ROWS["n"]


@only("postgresql", "mysql")
def test_a_cancel_stops_the_query_on_the_server(db):
    endless = {"postgresql": "SELECT 1 AS endless FROM pg_sleep(600)", "mysql": "SELECT BENCHMARK(1e11, 1) AS endless"}
    with cancelled_during(db, "endless" if db.kind == "mysql" else "COPY"):
        db.read(endless[db.kind])


@only("mysql")
def test_a_cancel_just_after_the_query_was_sent_stops_it(db, monkeypatch):
    send = pymysql.Connection._write_bytes

    def send_and_cancel(session, data):
        send(session, data)
        if b"endless" in data:
            wait_for(lambda: running(db, "endless"))
            raise Cancelled

    monkeypatch.setattr(pymysql.Connection, "_write_bytes", send_and_cancel)
    with pytest.raises(Cancelled):
        db.read("SELECT BENCHMARK(1e11, 1) AS endless")
    wait_for(lambda: not running(db, "endless"))


@only("sqlite")
def test_a_cancel_stops_an_sqlite_query(db):
    with cancelled_by(signal.SIGVTALRM):
        signal.setitimer(signal.ITIMER_VIRTUAL, 0.3)
        db.read("WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT max(n) FROM r")


@only("postgresql", "mysql")
def test_a_cancel_ends_a_write_that_waits_for_a_lock(db):
    db.sql("CREATE TABLE t (n int PRIMARY KEY)")
    with closing(connect(db.kind, db.url)) as other:
        other.cursor().execute("BEGIN")
        other.cursor().execute("INSERT INTO t VALUES (5)")
        with cancelled_during(db, "INSERT INTO `" if db.kind == "mysql" else "COPY"):
            db.write(ROWS)
    assert written(db) == []


@only("postgresql", "mysql")
def test_a_lost_connection_can_be_retried(db):
    sleep, word, kill = {
        "postgresql": ("pg_sleep", "COPY", "SELECT pg_terminate_backend({})"),
        "mysql": ("SLEEP", "SLEEP", "KILL {}"),
    }[db.kind]
    with ThreadPoolExecutor() as pool:
        reading = pool.submit(db.read, f"SELECT {sleep}(60)")
        db.sql(kill.format(wait_for(lambda: running(db, word))[0]))
        assert isinstance(reading.exception(), OperatorError)
        assert reading.exception().retryable


@only("postgresql", "mysql")
def test_a_refused_login_is_final_and_an_unreachable_server_is_not(db):
    parts = urlsplit(db.url)
    login = "nobody_here:s3cret-密码@"
    with pytest.raises(OperatorError) as refused:
        db.read("SELECT 1", url=parts._replace(netloc=login + parts.netloc.rpartition("@")[2]).geturl())
    with socket.socket() as closed, pytest.raises(OperatorError) as unreachable:
        closed.bind(("127.0.0.1", 0))
        db.read("SELECT 1", url=parts._replace(netloc=f"{login}127.0.0.1:{closed.getsockname()[1]}").geturl())
    assert (refused.value.retryable, unreachable.value.retryable) == (False, True)
    assert "nobody_here" in str(refused.value)
    for error in (refused.value, unreachable.value):
        assert str(error).startswith('connection "shop": ')
        assert "s3cret" not in json.dumps(describe(error))
    assert "sslmod" in refusal(db.read, "SELECT 1", url=parts._replace(query="sslmod=require").geturl())


@only("sqlite")
def test_a_missing_or_foreign_file_is_named(db, tmp_path):
    assert "shop.db does not exist" in refusal(db.read, "SELECT 1", url=f"sqlite:///{tmp_path}/shop.db")
    (tmp_path / "shop.db").write_text("id,name\n" * 100)
    assert "not a database" in refusal(db.write, ROWS, url=f"sqlite:///{tmp_path}/shop.db")
