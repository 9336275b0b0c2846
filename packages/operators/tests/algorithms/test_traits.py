"""An algorithm that consists of its two files is treated as the traits in its manifest say."""

import json
import shutil
from pathlib import Path

import pytest

from algorithms.test_preview import Step, read_sorted
from celeriac.manifests import registry
from celeriac.serving.check import steps
from serving.test_serving_check import RAW, deploy, outcome

EXAMPLE = Path(__file__).parents[4] / "test/support/algorithm-with-traits"


@pytest.fixture
def manifest(tmp_path, monkeypatch):
    folder = shutil.copytree(EXAMPLE, tmp_path / "algorithms")
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(folder))
    return folder / "algo_local_trim.json"


@pytest.mark.parametrize(
    ("traits", "has_exact_columns", "has_every_town", "is_real_failure"),
    [
        ([], False, False, False),
        (["keeps_columns"], True, False, False),
        (["by_value"], False, False, True),
        (["keeps_columns", "by_value"], True, True, True),
        (["keeps_columns", "by_value", "mixes_rows"], True, True, False),
        (["keeps_columns", "by_value", "draws_rows"], True, False, True),
    ],
)
def test_a_preview_is_as_certain_as_the_traits_allow(
    workspace, manifest, traits, has_exact_columns, has_every_town, is_real_failure
):
    manifest.write_text(json.dumps({"traits": traits}))
    read = read_sorted(workspace)
    assert Step(workspace, "trim", {}, read).skipped == "needs_code"
    trimmed = Step(workspace, "trim", {}, read, runs_code=True)
    assert (trimmed.names, trimmed.table["is_exact"]) == (read.names, has_exact_columns)
    assert Step(workspace, "one_hot", {"columns": ["town"]}, trimmed).table["is_exact"] == has_every_town
    trained = Step(workspace, "model_2c_l", {"y_col": "y", "x_cols": ["size"]}, trimmed)
    assert trained.failure["is_real"] == is_real_failure


def test_a_table_that_is_too_large_to_compare_passes_only_with_the_trait(workspace, manifest, monkeypatch):
    monkeypatch.setattr(steps, "is_too_large", lambda _: True)
    table = workspace.run("algo_local_trim", {}, workspace.table(RAW), operator_id="trim").out()
    assert outcome(deploy(workspace, table)) == ("passed", "champion", [])
    manifest.write_text("{}")
    assert outcome(deploy(workspace, table))[2] == [("trim", "unchecked", ["income", "flag"])]


def test_no_other_trait_excuses_a_rewritten_feature(workspace, manifest):
    manifest.write_text(json.dumps({"traits": ["keeps_columns", "by_value"]}))
    manifest.with_suffix(".py").write_text("def run(ctx): ctx.write_table(0, ctx.frame(0).eval('flag = 1 - flag'))")
    table = workspace.run("algo_local_trim", {}, workspace.table(RAW), operator_id="trim").out()
    assert outcome(deploy(workspace, table)) == ("mismatch", None, [("trim", "rewrites", ["flag"])])


def test_traits_are_read_without_running_code_and_a_broken_or_missing_manifest_has_none(manifest):
    manifest.with_suffix(".py").write_text("raise SystemExit")
    assert "only_selects" in registry.find_traits(manifest.stem)
    manifest.write_text("{")
    assert registry.find_traits(manifest.stem) == registry.find_traits("algo_local_absent") == set()
