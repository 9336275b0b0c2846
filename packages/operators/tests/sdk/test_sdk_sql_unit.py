"""SQL operators in the SDK."""

import runpy
import socket

import pytest

from celeriac import CeleriacError, DagError, RunFailed, dag, ops, wait

SOURCE = """
from celeriac import dag, ops

@dag
def nightly(schema: str = 'a"b'):
    ops.execute_sql(connection="shop", file="load.sql")
"""


def test_a_file_beside_the_code_is_read_and_a_test_sees_its_names_and_values(tmp_path):
    sql = 'DELETE FROM "${{ parameters.schema }}".t_${{ parameters.schema }} WHERE a = ${{ parameters.schema }}'
    (tmp_path / "load.sql").write_text(sql, encoding="utf-8-sig")
    (tmp_path / "nightly.py").write_text(SOURCE)
    seen = []
    nightly = runpy.run_path(str(tmp_path / "nightly.py"))["nightly"]
    nightly.test(inputs={"execute_sql": lambda params: seen.append(params["sql"]) or {}})
    assert seen == ['DELETE FROM "a""b"."t_a""b" WHERE a =  \'a"b\' ']


def test_a_missing_file_is_named():
    @dag
    def nightly():
        ops.check_sql(connection="shop", file="nowhere.sql")

    with pytest.raises(DagError, match=r"nowhere\.sql"):
        nightly.compile()


@pytest.fixture
def shop(tmp_path):
    return {"shop": f"sqlite:///{tmp_path}/shop.db"}


def test_sql_operators_run_on_the_connection_of_the_test_each_time(shop):
    @dag
    def load(word: str = "it's :a", key: str = "w"):
        made = ops.execute_sql(connection="shop", sql="CREATE TABLE IF NOT EXISTS t (w text)")
        rows = ops.read_sql(connection="shop", query=f"SELECT {word} AS w").after(made)
        ops.write_sql(rows, connection="shop", table="u", mode="upsert", keys=[key])
        written = ops.write_sql(rows, connection="shop", table="t")
        ready = wait.sql("SELECT count(*) FROM t", connection="shop").after(written)
        ops.check_sql(connection="shop", query="SELECT * FROM t WHERE w = 'bad'").after(ready)
        ops.read_sql(connection="shop", query="SELECT * FROM t", id="stored").after(ready)

    for count in (1, 2):
        assert list(load.test(connections=shop).output("stored").to_pandas()["w"]) == ["it's :a"] * count
    with pytest.raises(RunFailed, match="unknown"):
        load.test({"key": "unknown"}, connections=shop)
    with pytest.raises(RunFailed, match="check_sql"):
        load.test({"word": "bad"}, connections=shop)


def test_sql_operators_never_use_a_connection_from_the_environment(shop, tmp_path, monkeypatch):
    monkeypatch.setenv("CELERIAC_CONNECTION_SHOP", shop["shop"])

    @dag
    def load():
        ops.write_sql(ops.sql(query="SELECT 1 AS n"), connection="shop", table="t")
        ops.execute_sql(connection="shop", sql="CREATE TABLE u (n int)")

    load.test(inputs={"execute_sql": {}})
    with pytest.raises(CeleriacError, match="connections="):
        load.test()
    assert not (tmp_path / "shop.db").exists()


@dag
def store():
    written = ops.write_sql(ops.sql(query="SELECT 1 AS n"), connection="shop", table="t")
    ops.read_sql(connection="shop", query="SELECT n FROM t").after(written)


def test_a_test_writes_to_sqlite(shop):
    assert list(store.test(connections=shop).output("read_sql").to_pandas()["n"]) == [1]


@pytest.mark.parametrize("form", [str, lambda url: {"url": url}])
def test_a_test_writes_to_another_database_only_if_it_names_it_as_writable(form):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        connections = {"Shop": form(f"postgresql://me@127.0.0.1:{closed.getsockname()[1]}/shop")}
        with pytest.raises(CeleriacError, match=r'not SQLite .* test\(writable=\["shop"\]\)'):
            store.test(connections=connections, writable=["other"])
        with pytest.raises(RunFailed, match="write_sql"):
            store.test(connections=connections, writable=["Shop"])
