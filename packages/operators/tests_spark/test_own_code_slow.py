"""SQL, Python and databases, where the administrator allows them."""

from __future__ import annotations

import json
import uuid

import pytest

from celeriac.errors import OperatorError, describe
from spark_workspace import SparkWorkspace

PROGRAM = """
from __future__ import annotations
import dataclasses
from pyspark.sql import functions as F

@dataclasses.dataclass
class Scale:
    factor: int

def scaled(value, factor):
    return value * Scale(factor).factor

def run(spark, inputs, params):
    times = F.udf(scaled, "long", useArrow=False)
    return inputs[1].select(times("x", F.lit(params["factor"])).alias("y")), spark.range(len(inputs))
"""
FILL_DATABASE = """
def run(spark, inputs, params):
    inputs[0].write.jdbc(params["url"] + ";create=true", "orders")
"""


@pytest.fixture(autouse=True)
def allowed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CELERIAC_SPARK_ALLOW", "sql, python")


def test_a_query_sees_the_wired_tables_and_its_text_stays_text(workspace: SparkWorkspace) -> None:
    first = workspace.table({"k": [1, 1, 2], "a.b": [1, 2, 4]}, transforms=["file:///fitted"])
    query = "WITH j AS (SELECT * FROM T1 JOIN t3 USING (K))\nSELECT sum(`a.b`) AS s, '${x} {y}' AS t FROM j; -- all"
    result = workspace.run("algo_dc_sql", {"query": query}, first, None, workspace.table({"k": [1]}))
    assert result.columns() == {"s": [3], "t": ["${x} {y}"]}
    assert result.sidecar()["transforms"] == []


@pytest.mark.parametrize(
    ("query", "message"),
    [
        ("SELECT 1,\n  agee FROM t1", r"`agee` cannot be resolved.*`age`.*line 2 pos 2$"),
        ("DROP VIEW t1", "it must be one query"),
        ("SELECT * FROM parquet.`{uri}/table.parquet`", "cannot be found"),
        ("SELECT array(age) AS ages FROM t1", 'column "ages" is array<bigint>'),
        ("SELECT row_number() OVER () FROM t1", "window to be ordered"),
        ("SELECT * FROM t1 TABLESAMPLE (200 PERCENT)", r"must be on interval \[0, 1\]"),
        ("SELECT 1 / age FROM t1", r"^Spark: \[DIVIDE_BY_ZERO\]"),
    ],
)
def test_a_faulty_query_fails_for_good_with_one_message(workspace: SparkWorkspace, query: str, message: str) -> None:
    table = workspace.table({"age": [0]})
    with pytest.raises(OperatorError, match=message) as caught:
        workspace.run("algo_dc_sql", {"query": query.format(**table)}, table)
    assert not caught.value.retryable
    assert "org.apache" not in caught.value.message


def test_a_file_runs_with_its_own_functions_on_the_executors(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("CELERIAC_SPARK_ALLOW")
    monkeypatch.setenv("CELERIAC_CODE_ROOTS", str(workspace.root))
    (file := workspace.root / "scale.py").write_text(PROGRAM)
    result = workspace.run(
        "algo_dc_python", {"file": str(file), "params": {"factor": 3}}, None, workspace.table({"x": [1, 2]})
    )
    assert (result.columns(0), result.columns(1)) == ({"y": [3, 6]}, {"id": [0, 1]})


@pytest.mark.parametrize(
    ("code", "message"),
    [
        ("x = 1", r"must define run\(spark, inputs, params\)"),
        ("def run(spark, inputs, params):\n    return params['k']", "<code>, line 2: KeyError: 'k'"),
        ("def run(spark, inputs, params):\n    return 3", "got builtins.int"),
    ],
)
def test_faulty_code_is_explained(workspace: SparkWorkspace, code: str, message: str) -> None:
    with pytest.raises(OperatorError, match=message):
        workspace.run("algo_dc_python", {"code": code})


def test_a_database_is_read_by_the_name_of_its_connection(
    workspace: SparkWorkspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    url, orders = f"jdbc:derby:memory:{uuid.uuid4().hex}", {"ID": [1, 5, 9, None], "CITY": ["京", "b", None, "d"]}
    for _ in range(2):  # The redelivery would fail if it made the table again.
        workspace.run(
            "algo_dc_python",
            {"code": FILL_DATABASE, "params": {"url": url}},
            workspace.table(orders),
            operator_id="fill",
        )
    file, password = workspace.root / "jdbc.json", uuid.uuid4().hex
    file.touch(0o600)
    # Derby repeats the name of a database that it does not find, which here is the password too.
    file.write_text(
        json.dumps(
            {
                "shop": {"url": url, "password": password},
                "gone": {"url": f"jdbc:derby:memory:{password}", "password": password},
            }
        )
    )
    monkeypatch.setenv("CELERIAC_JDBC_FILE", str(file))

    whole = workspace.run(
        "algo_dc_read_jdbc", {"connection": "shop", "table": "app.orders", "partition_column": "ID", "partitions": 2}
    )
    assert whole.table().sort_by("ID").to_pydict() == orders
    assert len(whole.sidecar()["files"]) == 2
    assert password not in json.dumps(whole.sidecar())
    query = {"connection": "shop", "query": "SELECT * FROM orders WHERE id > 5;", "columns": ["ID"]}
    assert workspace.run("algo_dc_read_jdbc", query).columns() == {"ID": [9]}
    with pytest.raises(OperatorError, match=r"\*\*\*' not found") as caught:
        workspace.run("algo_dc_read_jdbc", {"connection": "gone", "table": "orders"})
    assert password not in json.dumps(describe(caught.value))
