"""Lists of allowed places, whose separator also occurs inside URIs."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from celeriac.data import permissions
from celeriac.errors import InvalidParams

CONTEXT = SimpleNamespace(artifact_root=None, params={}, invalid=lambda _, message: InvalidParams(message))


@pytest.mark.parametrize(
    "roots",
    [
        ["hdfs://nn:8020/data/public"],
        ["/srv/in", "hdfs://nn:8020/a", "s3://lake/raw", "file:///srv/b", "/c"],
        ["hdfs://nn:8020", "/srv/in"],
        ["hdfs://nn", "/srv/in"],
        ["s3://lake", "s3a://lake", "hdfs://nn:8020", "hdfs://other:8020/a"],
        ["hdfs://[fd00::1]:8020/a", "hdfs://[fd00::2]", "/b"],
        ["abfss://box@account:443/a", "sftp://user:word@host:22/a"],
        ["hdfs://nn:80x0/data"],
    ],
)
def test_a_list_is_split_between_its_entries_only(monkeypatch, roots):
    monkeypatch.setenv("CELERIAC_READ_ROOTS", ":".join(["", *roots, ""]))
    assert permissions._listed("CELERIAC_READ_ROOTS") == roots


def test_the_port_is_part_of_a_root(monkeypatch):
    monkeypatch.setenv("CELERIAC_READ_ROOTS", "hdfs://nn:8020/data/public")
    assert permissions.readable(CONTEXT, "hdfs://nn:8020/data/public/a.csv") == "hdfs://nn:8020/data/public/a.csv"
    assert permissions.readable(CONTEXT, "hdfs://nn:8020/data/public") == "hdfs://nn:8020/data/public"


@pytest.mark.parametrize(
    "uri",
    [
        "hdfs://nn/hr/a.csv",
        "hdfs://nn/data/public/a.csv",
        "hdfs://nn:8021/data/public/a.csv",
        "hdfs://nn:8020/data/public-not/a.csv",
        "hdfs://nn:8020/data/public/../hr/a.csv",
        "hdfs://nn:8020/data/public/%2E%2E/hr/a.csv",
        "hdfs://nn:8020/hr/a:b/c.csv",
        "/data/public/a.csv",
    ],
)
def test_nothing_beside_a_root_with_a_port_is_readable(monkeypatch, uri):
    monkeypatch.setenv("CELERIAC_READ_ROOTS", "hdfs://nn:8020/data/public")
    with pytest.raises(InvalidParams, match="is not below"):
        permissions.readable(CONTEXT, uri)


def test_a_root_with_a_colon_in_its_path_does_not_admit_its_beginning(monkeypatch):
    monkeypatch.setenv("CELERIAC_READ_ROOTS", "hdfs://nn:8020/data/at=10:30")
    with pytest.raises(InvalidParams, match="separated by colons, not 30"):
        permissions.readable(CONTEXT, "hdfs://nn:8020/data/at=10/a.csv")


def test_spark_may_write_only_inside_a_listed_root(monkeypatch):
    monkeypatch.setenv("CELERIAC_WRITE_ROOTS", "hdfs://nn:8020/out")
    assert permissions.writable_on_cluster(CONTEXT, "hdfs://nn:8020/out/a/") == "hdfs://nn:8020/out/a"
    for uri in ("hdfs://nn/out/a", "hdfs://nn:8020/out", "hdfs://nn:8020/out/./a", "hdfs://nn:8020/out/a.celeriac"):
        with pytest.raises(InvalidParams):
            permissions.writable_on_cluster(CONTEXT, uri)


@pytest.mark.parametrize("uri", ["/srv/in/a.csv", "s3://lake/raw/a.csv"])
def test_a_list_with_commas_is_refused_with_the_right_separator(monkeypatch, uri):
    roots = "s3://lake/raw,/srv/in" if uri.startswith("s3") else "/srv/in,/srv/out"
    monkeypatch.setenv("CELERIAC_READ_ROOTS", roots)
    with pytest.raises(InvalidParams, match="with colons, not commas"):
        permissions.readable(CONTEXT, uri)
