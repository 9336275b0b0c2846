"""SQL operators in the SDK."""

import runpy

import pandas as pd
import pytest

from celeriac import CeleriacError, DagError, RunFailed, StepContext, dag, operator, ops, wait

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

    @dag(edition=2027)
    def load():
        ops.write_sql(ops.sql(query="SELECT 1 AS n"), connection="shop", table="t")
        ops.execute_sql(connection="shop", sql="CREATE TABLE u (n int)")

    load.test(inputs={"execute_sql": {}})
    with pytest.raises(CeleriacError, match="connections="):
        load.test()
    assert not (tmp_path / "shop.db").exists()


@operator(connections=["shop"])
def fetch(ctx: StepContext) -> pd.DataFrame:
    return pd.DataFrame({"n": [1]})


@pytest.mark.parametrize("settings", [{}, {"edition": 2027}])
@pytest.mark.parametrize("other_use", ["python", "replaced", None])
def test_a_connection_that_an_older_test_may_have_supplied_is_not_written(shop, tmp_path, settings, other_use):
    @dag(**settings)
    def load():
        rows = fetch() if other_use == "python" else ops.sql(query="SELECT 1 AS n")
        ops.write_sql(rows, connection="shop", table="t")
        if other_use == "replaced":
            ops.execute_sql(connection="shop", sql="DROP TABLE nothing")

    load.test(connections=shop, inputs={"execute_sql": {}} if other_use == "replaced" else {})
    assert (tmp_path / "shop.db").exists() == bool(settings)


def test_a_check_does_not_pass_on_rows_that_were_not_written(shop):
    @dag
    def load():
        written = ops.write_sql(ops.sql(query="SELECT 1 AS n"), connection="shop", table="t")
        ops.check_sql(connection="shop", query="SELECT * FROM t").after(written)

    with pytest.raises(CeleriacError, match="edition=2027"):
        load.test(connections=shop)
