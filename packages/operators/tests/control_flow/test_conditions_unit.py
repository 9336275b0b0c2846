"""Conditions, and what an algorithm knows of its run."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from celeriac.errors import InvalidInput, InvalidParams
from celeriac.manifests import registry
from workspace import Workspace

VALUES = {
    "parameters.region": {"type": "string", "value": "x' OR true --"},
    "parameters.force": {"type": "boolean", "value": False},
    "run.due_date": {"type": "date", "value": "2026-02-01"},
    "run.due_at": {"type": "datetime", "value": "2026-01-31T23:00:00.000Z"},
}
METRICS = {"evaluate": {"auc": 0.71, "rows": 10}, "read": {"rows": 50}, "broken": None}


def decide(workspace: Workspace, expression: str) -> dict[str, Any]:
    return workspace.run("algo_local_condition", {"expression": expression, "values": VALUES, "metrics": METRICS}).raw


@pytest.mark.parametrize(
    ("expression", "runs"),
    [
        ("true", True),
        ("auc > 0.7 AND NOT force", True),
        ('"evaluate.auc" >= 0.71', True),
        ("region = 'x'", False),
        ('isodow("run.due_date") = 7 AND hour("run.due_at") = 23', True),
        ('"broken.auc" > 0', False),
        ('"broken.auc" IS NULL', True),
    ],
)
def test_only_a_true_condition_succeeds(workspace: Workspace, expression: str, runs: bool) -> None:
    assert ("skipped" not in decide(workspace, expression)) == runs


def test_a_skip_tells_the_numbers(workspace: Workspace) -> None:
    assert decide(workspace, "auc > 0.75")["skipped"] == "`auc > 0.75` is false, with auc = 0.71"


@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ('"evaluate.acu" > 0', "did you mean.*evaluate.auc"),
        ("rows > 0", "evaluate.rows or read.rows"),
        ("auc", "must be true or false"),
        ("auc >", "syntax error"),
        ("(SELECT true)", "subquery"),
    ],
)
def test_a_mistake_fails_instead_of_skipping(workspace: Workspace, expression: str, message: str) -> None:
    with pytest.raises((InvalidParams, InvalidInput), match=message):
        decide(workspace, expression)


SKIPPING = """
import pyarrow as pa

def run(ctx):
    ctx.write_table(0, pa.table({"a": [1]}))
    start, end = ctx.interval
    try:
        ctx.skip(f"nothing in {ctx.parameters['region']} for {end - start} before {ctx.due_at:%H:%M %Z}")
    except Exception:
        pass
"""


def test_an_algorithm_reads_its_run_and_skips_itself(
    workspace: Workspace, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    manifest = registry.find("algo_local_pass_through").manifest | {"algo_name": "algo_local_mine"}
    (tmp_path / "algo_local_mine.json").write_text(json.dumps(manifest))
    (tmp_path / "algo_local_mine.py").write_text(SKIPPING)
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(tmp_path))
    start, end = "2026-01-31T01:00:00.000Z", "2026-01-31T02:00:00.000Z"
    context = {"parameters": {"region": "eu"}, "due_at": end, "interval_start": start, "interval_end": end}
    result = workspace.run("algo_local_mine", {}, context=context).raw
    assert (result["skipped"], result["outputs"]) == ("nothing in eu for 1:00:00 before 02:00 UTC", {})
    assert list(Path(workspace.uri.removeprefix("file://")).rglob("*.parquet")) == []


@pytest.mark.parametrize("number", [2**53 + 1, 2**63 - 1])
def test_a_long_integer_is_compared_with_all_its_digits(workspace, number):
    values = {"parameters.id": {"type": "number", "value": number}}
    params = {"expression": f"id = {number} AND id <> {number - 1}", "values": values, "metrics": {}}
    assert "skipped" not in workspace.run("algo_local_condition", params).raw


def test_an_integer_beyond_64_bits_is_rounded_with_a_warning(workspace):
    params = {"expression": "id > 1", "values": {"parameters.id": {"type": "integer", "value": 2**64}}, "metrics": {}}
    assert workspace.run("algo_local_condition", params).raw["warnings"][0]["code"] == "value_rounded"
