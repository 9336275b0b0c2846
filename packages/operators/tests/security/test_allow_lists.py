import contextlib
import json
from pathlib import Path

import pytest

from celeriac.connections import load_connection
from celeriac.context import Context
from celeriac.data.permissions import writable_on_cluster
from celeriac.errors import InvalidParams
from celeriac.execution.attempt import run_attempt
from celeriac.spark import jdbc

SHARED = json.loads((Path(__file__).parents[4] / "test/data/allow-lists.json").read_text())
CASES = [
    *SHARED["cases"],
    *({"list": each, "owner": None, "refusal": "lists of names"} for each in SHARED["malformed"]),
]


def context(owner):
    return Context({"owner": owner}, {"algo_name": "test", "inputs": [], "outputs": []}, {})


def outcome(refusal):
    return pytest.raises(InvalidParams, match=refusal) if refusal else contextlib.nullcontext()


@pytest.mark.parametrize("case", CASES)
def test_connections_and_write_roots_are_only_for_the_runs_that_their_lists_allow(case, monkeypatch, tmp_path):
    ctx = context(case["owner"])
    monkeypatch.setenv("CELERIAC_CONNECTION_BANK", json.dumps({"secret": "dummy", **case["list"]}))
    with outcome(case["refusal"]):
        assert load_connection(ctx, "connection", "bank").value == "dummy"

    file = tmp_path / "jdbc.json"
    file.write_text(json.dumps({"bank": {"url": "jdbc:postgresql://db/bank", **case["list"]}}))
    file.chmod(0o600)
    monkeypatch.setenv("CELERIAC_JDBC_FILE", str(file))
    with outcome(case["refusal"]):
        assert jdbc.connection(ctx, "bank") == {"url": "jdbc:postgresql://db/bank"}

    for root in (str(tmp_path), "s3://bucket/data", "hdfs://cluster/data"):
        monkeypatch.setenv("CELERIAC_WRITE_ROOTS", json.dumps({root: case["list"]}))
        with outcome(case["refusal"]):
            assert writable_on_cluster(ctx, f"{root}/out.csv").endswith(f"{root}/out.csv")


@pytest.mark.parametrize("path", ["teams/risk/a.csv", "teams/risk", "teams/", "link/a.csv", "x/../teams/risk/a.csv"])
def test_an_open_root_does_not_open_a_reserved_one_inside_it(path, monkeypatch, tmp_path):
    (tmp_path / "link").symlink_to(tmp_path / "teams/risk")
    roots = {str(tmp_path): {}, f"{tmp_path}/teams/risk/": {"teams": ["risk"]}}
    monkeypatch.setenv("CELERIAC_WRITE_ROOTS", json.dumps(roots))
    assert writable_on_cluster(context({"team": "growth"}), f"{tmp_path}/teams/risky/a.csv")
    with outcome("reserved for the team risk"):
        writable_on_cluster(context({"team": "growth"}), f"{tmp_path}/{path}")


@pytest.mark.parametrize("text", ['{"/data": {"team": ["risk"]}}', '{"/data": ["risk"]}', '{"/data"'])
def test_mistyped_write_roots_allow_nothing(text, monkeypatch):
    monkeypatch.setenv("CELERIAC_WRITE_ROOTS", text)
    with outcome("must be JSON such as"):
        writable_on_cluster(context({"team": "risk"}), "/data/a.csv")


def test_a_cache_hit_needs_the_right_to_the_connection(monkeypatch, tmp_path):
    monkeypatch.setenv("CELERIAC_CONNECTION_BANK", json.dumps({"secret": "dummy", "teams": ["risk"]}))

    def run(run_id, team):
        task = {
            "run_id": run_id,
            "operator_id": "rows",
            "algo_name": "algo_local_python",
            "params": {"code": "import pandas\ndef run(inputs, params, ctx): return pandas.DataFrame({'n': [1]})"},
        }
        places = {"artifact_root": tmp_path.as_uri(), "output_prefix": f"{tmp_path.as_uri()}/runs/{run_id}/rows/1"}
        rights = {"connection_names": ["bank"], "owner": {"team": team, "dag": "rows"}}
        return run_attempt({**task, **places, **rights, "cache": {"dag": "rows", "refresh": False}})

    assert [run(run_id, "risk")["reuse"]["kind"] for run_id in "ab"] == ["miss", "hit"]
    with outcome("reserved for the team risk"):
        run("c", "growth")
