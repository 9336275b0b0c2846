"""Which folders, tables and connections `spark_write` and `spark_read_table` refuse before they need Spark."""

from __future__ import annotations

import json
import sys
from types import SimpleNamespace

import pytest

from celeriac.errors import AlgorithmNotFound, InvalidInput, InvalidParams
from celeriac.execution.cache.key import obstacle
from celeriac.manifests import registry
from celeriac.preview.policy import why_not_run
from celeriac.spark.places import open_store, to_uri


@pytest.fixture(autouse=True)
def permissions(monkeypatch, tmp_path):
    monkeypatch.setitem(sys.modules, "pyspark.sql", None)
    file = tmp_path / "jdbc.json"
    file.touch(0o600)
    connections = {
        "reader": {"url": "jdbc:postgresql:shop"},
        "unsure": {"url": "jdbc:postgresql:shop", "writable": "false"},
        "derby": {"url": "jdbc:derby:memory:a", "writable": True},
    }
    file.write_text(json.dumps(connections))
    monkeypatch.setenv("CELERIAC_JDBC_FILE", str(file))
    monkeypatch.setenv("CELERIAC_READ_TABLES", "Sales.*, hr.rooms,lake.raw.*")
    monkeypatch.setenv("CELERIAC_WRITE_TABLES", "ml.scores,lake.raw.*")
    monkeypatch.delenv("CELERIAC_WRITE_ROOTS", raising=False)


@pytest.mark.parametrize(
    ("params", "message"),
    [
        ({}, "give either path, or table"),
        ({"path": "/srv/a", "connection": "reader"}, "give either path, or table"),
        ({"path": "/srv/a"}, "CELERIAC_WRITE_ROOTS"),
        ({"path": "hdfs://nn:8020/a"}, "CELERIAC_WRITE_ROOTS"),
        ({"path": "/srv/a", "mode": "replace_partitions"}, "partition_by: is needed"),
        ({"table": "sales.orders"}, "not listed in CELERIAC_WRITE_TABLES"),
        ({"table": "lake.raw.t"}, "only tables of the Hive catalog"),
        ({"table": "t", "connection": "reader"}, 'is read-only.*"writable": true'),
        ({"table": "t", "connection": "unsure"}, "is read-only"),
        ({"table": "t", "connection": "derby"}, "only to PostgreSQL"),
    ],
)
def test_writing_is_denied_unless_it_is_allowed_and_safe(workspace, params, message):
    with pytest.raises(InvalidParams, match=message):
        workspace.run("algo_dc_write", params, workspace.table({"a": [1]}))


@pytest.mark.parametrize(
    "table", ["hr.salaries", "sales2.t", "sales.a.b", "orders", "sales.`a`", "sales.a; x", "sales.*"]
)
def test_a_table_that_is_not_listed_is_not_read(workspace, table):
    with pytest.raises(InvalidParams, match=r"not listed in CELERIAC_READ_TABLES|must be database\.table"):
        workspace.run("algo_dc_read_table", {"table": table})


@pytest.mark.parametrize("table", ["sales.Orders", "hr.rooms", "lake.raw.clicks"])
def test_a_listed_table_goes_on_to_spark(workspace, table):
    with pytest.raises(AlgorithmNotFound, match="need PySpark"):
        workspace.run("algo_dc_read_table", {"table": table})


@pytest.mark.parametrize("name", ["write", "read_table"])
def test_without_a_metastore_the_error_names_the_setting(workspace, monkeypatch, name):
    conf = SimpleNamespace(get=lambda *_: "in-memory", set=lambda *_: None)
    spark = SimpleNamespace(conf=conf, catalog=SimpleNamespace(tableExists=lambda _: False))
    monkeypatch.setattr("celeriac.context.Context.hold", lambda *_: spark)
    monkeypatch.setattr("celeriac.algorithms.algo_dc_write.read_table", lambda _: None)
    monkeypatch.setenv("CELERIAC_READ_TABLES", "ml.*")
    inputs = [workspace.table({"a": [1]})] if name == "write" else []
    with pytest.raises(InvalidParams, match=r'set "spark\.sql\.catalogImplementation": "hive"'):
        workspace.run(f"algo_dc_{name}", {"table": "ml.scores"}, *inputs)


@pytest.mark.parametrize("name", ["algo_dc_write", "algo_dc_read_table"])
def test_neither_is_cached_or_previewed(name):
    manifest = registry.find(name).manifest
    assert obstacle(manifest, {"table": "ml.scores"}) is not None
    assert why_not_run(SimpleNamespace(algo_name=name), manifest, runs_code=True) == "side_effect"


def test_locations_of_the_catalog_are_understood_or_refused():
    assert to_uri("file:/ware house/100%/") == "file:///ware%20house/100%25"
    assert to_uri("s3a://lake/ware house/t") == "s3://lake/ware%20house/t"
    with pytest.raises(InvalidInput, match="could take effect twice"):
        open_store(None, to_uri("gs://lake/t"))
