"""The cache, through `execute`: what hits, what must not, and that a run never depends on another."""

from __future__ import annotations

import errno
import hashlib
import json
import os
import shutil
import sys
import time
import zipfile
from pathlib import Path
from typing import Any

import pytest

from celeriac.execution.cache import code
from celeriac.manifests import registry
from celeriac.storage import uris
from workspace import Reference, Result, Workspace

ROWS = "x,z,y\n" + "".join(f"{n % 17},{n % 5},{int(n % 17 + n % 3 > 9)}\n" for n in range(60))
COLUMNS = {"x_cols": ["x", "z"], "y_col": "y"}


class Run:
    """Runs operators as one run of a DAG with `cache: true` does."""

    def __init__(self, workspace: Workspace, name: str, **task: Any) -> None:
        self.folder = workspace.root / "runs" / name
        self._workspace = workspace
        self._task = {"run_id": name, "cache": {"dag": "d", "refresh": False}, **task}

    def __call__(self, name: str, params: dict[str, Any], *inputs: Reference, **more: Any) -> Result:
        place = {"operator_id": name, "output_prefix": uris.from_path(self.folder / name / "1")}
        return self._workspace.run(f"algo_local_{name}", params, *inputs, **self._task | place | more)

    def read(self, **more: Any) -> Result:
        return self("read_file", {"data_id": "1"}, **more)

    def train(self, **params: Any) -> list[Result]:
        read = self.read()
        scaled = self("standardize", {"columns": ["x"]}, read.out())
        return [read, scaled, self("model_2c_l", COLUMNS | params, scaled.out())]


def kinds(*results: Result) -> list[str]:
    return [result.raw["reuse"]["kind"] for result in results]


def differing(result: Result) -> list[str]:
    return [change["field"] for change in result.raw["reuse"]["changes"]]


def upload(workspace: Workspace, content: str) -> None:
    workspace.datasets["1"] = workspace.datasets[workspace.dataset(f"{len(workspace.datasets)}.csv", content)]


@pytest.fixture(autouse=True)
def started(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    upload(workspace, ROWS)
    monkeypatch.setattr(code, "_STARTED_AT", time.time() + 3600)
    monkeypatch.setenv("CELERIAC_ALGORITHMS_DIR", str(workspace.root))


def own_algorithm(workspace: Workspace, value: str, **manifest: Any) -> None:
    """Writes algo_local_own, whose one metric is the Python expression `value`."""
    base = registry.find("algo_local_pass_through").manifest | {"algo_name": "algo_local_own", "outputs": []}
    (workspace.root / "algo_local_own.json").write_text(json.dumps(base | manifest))
    (workspace.root / "algo_local_own.py").write_text(f"def run(ctx):\n    ctx.metric('value', {value})\n")
    registry._from_files.cache_clear()


def test_a_run_of_hits_deploys_and_feeds_the_cache_after_the_first_run_is_removed(workspace: Workspace) -> None:
    first, second = Run(workspace, "a"), Run(workspace, "b")
    computed, taken = first.train(), second.train()
    assert kinds(*computed, *taken) == ["miss"] * 3 + ["hit"] * 3
    assert taken[2].metrics == computed[2].metrics
    assert (second.folder / "read_file/1/0/table.parquet").samefile(first.folder / "read_file/1/0/table.parquet")
    shutil.rmtree(first.folder)
    assert not [path for path in second.folder.rglob("*.json") if "/runs/a/" in path.read_text()]
    deployed = second("model_deploy", {"name": "m"}, taken[2].out())
    assert kinds(deployed) == ["bypassed"]
    assert deployed.raw["deployment"]["data_hash"] == taken[1].sidecar()["data_hash"]
    assert taken[2].sidecar()["created_by"]["run_id"] == "a"
    assert Run(workspace, "c").train()[2].raw["reuse"] == {"kind": "hit", "run": "a"}


def test_a_returned_model_from_the_cache_predicts_after_the_first_run_is_removed(workspace: Workspace) -> None:
    source = "class Rule:\n    def predict(self, rows): return rows.x * 1.5\ndef run(inputs, params): return Rule()"
    params = {"code": source, "outputs": [{"name": "model", "type": "Model"}]}
    first, second = Run(workspace, "a"), Run(workspace, "b")
    computed, cached = (run("python", params, run.read().out()) for run in (first, second))
    assert kinds(computed, cached) == ["miss", "hit"]
    shutil.rmtree(first.folder)
    scored = second("model_predict", {}, workspace.table({"x": [2, 3]}), cached.out())
    assert scored.columns()["predict_result"] == [3, 4.5]


def test_a_dag_under_another_name_hits_and_still_explains_a_miss(workspace: Workspace) -> None:
    Run(workspace, "a").train(C=1)
    renamed = Run(workspace, "b", cache={"dag": "renamed", "refresh": False}).train(C=2)
    assert kinds(*renamed) == ["hit", "hit", "miss"]
    assert differing(renamed[-1]) == ["params.C"]


def test_a_miss_names_the_parameter_and_both_values_stay_cached(workspace: Workspace) -> None:
    Run(workspace, "a").train(C=1.5)
    change = {"field": "params.C", "was": "1.5", "is": "2.5"}
    assert Run(workspace, "b").train(C=2.5)[2].raw["reuse"] == {"kind": "miss", "run": "a", "changes": [change]}
    assert Run(workspace, "c").train(C=1.5)[2].raw["reuse"] == {"kind": "hit", "run": "a"}


def test_another_file_under_the_id_of_a_data_set_misses_all_the_way_down(workspace: Workspace) -> None:
    Run(workspace, "a").train()
    upload(workspace, ROWS + "3,3,1\n")
    fields = [differing(result) for result in Run(workspace, "b").train()]
    assert fields == [["dataset.1"], ["inputs.table"], ["inputs.table"]]


def test_a_file_outside_is_read_each_time_and_its_content_decides_downstream(workspace: Workspace) -> None:
    def after(name: str, content: str) -> list[str]:
        (workspace.root / "outside.csv").write_text(content)
        run = Run(workspace, name)
        read = run("read_file", {"uri": f"{workspace.uri}/outside.csv"})
        return kinds(read, run("describe", {}, read.out()))

    after("a", ROWS)
    assert after("b", ROWS) == ["bypassed", "hit"]
    assert after("c", ROWS + "1,1,1\n") == ["bypassed", "miss"]


def test_equal_rows_after_another_transform_do_not_share_a_model(workspace: Workspace) -> None:
    upload(workspace, "x,z,y\n" + "0,1,0\n2,1,1\n" * 10)
    first = Run(workspace, "a").train()
    upload(workspace, "x,z,y\n" + "10,1,0\n12,1,1\n" * 10)
    second = Run(workspace, "b").train()
    assert second[1].sidecar()["data_hash"] == first[1].sidecar()["data_hash"]
    assert kinds(second[2]) == ["miss"]


def test_cross_validation_repeats_steps_that_came_from_the_cache(workspace: Workspace) -> None:
    def validated(name: str, **more: Any) -> Result:
        run = Run(workspace, name)
        params = {"algorithm": "algo_local_model_2c_l", "folds": 2, **COLUMNS}
        return run("cross_validate", params, run.train()[1].out(), **more)

    first = validated("a")
    assert kinds(validated("b")) == ["hit"]
    shutil.rmtree(workspace.root / "runs" / "a")
    assert validated("c", cache=None).metrics == first.metrics


def test_a_refresh_computes_and_replaces_the_entry(workspace: Workspace) -> None:
    Run(workspace, "a").read()
    assert kinds(Run(workspace, "b").read(cache={"dag": "d", "refresh": True})) == ["bypassed"]
    assert Run(workspace, "c").read().raw["reuse"] == {"kind": "hit", "run": "b"}


def test_an_operator_that_does_not_ask_leaves_no_trace(workspace: Workspace) -> None:
    assert "reuse" not in Run(workspace, "a").read(cache=None).raw
    assert not list(workspace.root.rglob("*cache*"))


@pytest.mark.parametrize("name", ["0/table.parquet", "0/sidecar.json", "_cache.json"])
@pytest.mark.parametrize("damage", [Path.unlink, lambda path: path.write_text("[1]")])
def test_a_damaged_entry_is_a_miss(workspace: Workspace, name: str, damage: Any) -> None:
    Run(workspace, "a").read()
    damage(workspace.root / "runs/a/read_file/1" / name)
    again = Run(workspace, "b").read()
    assert (kinds(again), again.table().num_rows) == (["miss"], 60)


def test_a_cache_that_cannot_be_written_fails_nothing(workspace: Workspace) -> None:
    (workspace.root / "cache").write_text("")
    assert Run(workspace, "a").read().table().num_rows == 60


def test_files_are_copied_where_they_cannot_be_linked(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: Any) -> None:
        raise OSError(errno.EPERM, "no links here")

    monkeypatch.setattr(os, "link", refuse)
    first, second = Run(workspace, "a").read(), Run(workspace, "b").read()
    assert (kinds(second), second.table()) == (["hit"], first.table())


def test_an_edited_algorithm_runs_again(workspace: Workspace) -> None:
    own_algorithm(workspace, "1")
    assert kinds(Run(workspace, "a")("own", {}), Run(workspace, "b")("own", {})) == ["miss", "hit"]
    own_algorithm(workspace, "2")
    edited = Run(workspace, "c")("own", {})
    assert (differing(edited), edited.metrics) == (["code"], {"value": 2})


def test_an_algorithm_that_is_not_deterministic_always_runs(workspace: Workspace) -> None:
    own_algorithm(workspace, "1", deterministic=False)
    assert kinds(Run(workspace, "a")("own", {}), Run(workspace, "b")("own", {})) == ["bypassed"] * 2


def test_a_warm_process_stores_nothing_for_an_edited_module(workspace: Workspace, monkeypatch: Any) -> None:
    module = workspace.root / "cached_rates.py"
    module.write_text("RATE = 1")
    monkeypatch.syspath_prepend(workspace.root)
    own_algorithm(workspace, "__import__('cached_rates').RATE")
    Run(workspace, "a")("own", {})
    module.write_text("RATE = 22")
    with monkeypatch.context() as warm:
        warm.setattr(code, "_STARTED_AT", module.stat().st_ctime - 0.001)
        assert "restart the worker" in Run(workspace, "b")("own", {}).raw["reuse"]["why"]
    del sys.modules["cached_rates"]
    restarted = Run(workspace, "c")("own", {})
    del sys.modules["cached_rates"]
    assert (differing(restarted), restarted.metrics) == (["code.cached_rates.py"], {"value": 22})


def test_an_edited_helper_in_the_folder_of_an_algorithm_misses(workspace, monkeypatch):
    own_algorithm(workspace, "__import__('importlib').import_module('.rates', __package__).RATE")

    def run(name, rate):
        (workspace.root / "rates.py").write_text(f"RATE = {rate}")
        registry.forget_user_algorithms()  # On a worker, each attempt has a new process.
        try:
            return Run(workspace, name)("own", {})
        finally:
            registry.forget_user_algorithms()

    results = [run("a", 1), run("b", 22), run("c", 22)]
    assert [each.metrics["value"] for each in results] == [1, 22, 22]
    assert (kinds(*results), differing(results[1])) == (["miss", "miss", "hit"], ["code.rates.py"])


def test_another_version_of_a_library_misses(workspace: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    Run(workspace, "a").read()
    (workspace.root / "numpy-99.0.dist-info").mkdir()
    monkeypatch.setattr(code, "_SEARCHED", [workspace.root, *code._SEARCHED])
    assert "restart the worker" in Run(workspace, "b").read().raw["reuse"]["why"]
    monkeypatch.setattr(code, "_LIBRARIES_AT_START", code._libraries())
    assert differing(Run(workspace, "c").read()) == ["libraries.numpy"]


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("1", ["miss", "hit", "hit", "hit"]),
        ("ctx.parameters['n']", ["miss", "hit", "miss", "hit"]),
        ("ctx.due_at.day", ["miss", "miss", "miss", "hit"]),
    ],
)
def test_values_of_the_run_count_where_they_are_read(workspace: Workspace, value: str, expected: list[str]) -> None:
    own_algorithm(workspace, value)
    runs = [
        Run(workspace, name, context={"due_at": f"2026-01-0{day}T00:00:00.000Z", "parameters": {"n": n}})
        for name, day, n in [("a", 1, 1), ("b", 2, 1), ("c", 2, 2), ("d", 1, 1)]
    ]
    assert kinds(*(run("own", {}) for run in runs)) == expected


@pytest.mark.parametrize("way", ["beside the algorithm", "on the path", "in a zip"])
def test_a_module_counts_by_content_when_each_release_has_its_own_folder(workspace: Workspace, way: str) -> None:
    extend = "__import__('sys').path.append(__file__.rpartition('/')[0]) or " * (way == "beside the algorithm")
    own_algorithm(workspace, extend + "__import__('cached_firm.rates').rates.RATE")

    def released(name: str, rate: int) -> Result:
        folder = workspace.root / name
        with zipfile.ZipFile(f"{folder}.zip", "w") as archive:
            archive.writestr(zipfile.ZipInfo("cached_firm/__init__.py"), "")
            archive.writestr(zipfile.ZipInfo("cached_firm/rates.py"), f"RATE = {rate}")
            archive.extractall(folder)
        with pytest.MonkeyPatch.context() as process:
            process.setattr(sys, "path", [*sys.path])
            if extend:
                process.setenv("CELERIAC_ALGORITHMS_DIR", str(folder))
                for file in workspace.root.glob("algo_*"):
                    shutil.copy(file, folder)
            else:
                sys.path.append(f"{folder}.zip" if way == "in a zip" else str(folder))
            result = Run(workspace, name)("own", {})
        for module in ("cached_firm", "cached_firm.rates"):
            sys.modules.pop(module, None)
        return result

    assert [released("a", 1).metrics, released("b", 2).metrics] == [{"value": 1}, {"value": 2}]
    shutil.rmtree(workspace.root / "b")
    assert kinds(released("c", 2)) == ["hit"]


def test_a_library_that_is_installed_again_from_a_folder_misses(workspace: Workspace, monkeypatch: Any) -> None:
    installed = workspace.root / "firm-0.1.dist-info"
    installed.mkdir()
    (installed / "direct_url.json").write_text("{}")
    monkeypatch.setattr(code, "_SEARCHED", [workspace.root])
    for name in "ab":
        (installed / "RECORD").write_text(f"firm.py,sha256={name},1")
        monkeypatch.setattr(code, "_LIBRARIES_AT_START", code._libraries())
        read = Run(workspace, name).read()
    assert differing(read) == ["libraries.firm"]


def test_an_algorithm_that_gives_nothing_runs_for_its_effect(workspace: Workspace) -> None:
    own_algorithm(workspace, "1")
    (workspace.root / "algo_local_own.py").write_text("def run(ctx): print('exported')")
    assert kinds(Run(workspace, "a")("own", {}), Run(workspace, "b")("own", {})) == ["bypassed"] * 2


@pytest.mark.parametrize(
    ("model", "step", "trainer", "expected"),
    [
        ("model_2c_l", "standardize", "own", "bypassed"),
        ("standardize", "own", "model_2c_l", "bypassed"),
        ("select_columns", "own", "model_2c_l", "hit"),
    ],
)
def test_cross_validation_always_runs_if_it_repeats_an_own_algorithm(
    workspace: Workspace, model: str, step: str, trainer: str, expected: str
) -> None:
    own_algorithm(workspace, "1", **registry.find(f"algo_local_{model}").manifest | {"algo_name": "algo_local_own"})
    (workspace.root / "algo_local_own.py").write_text(f"from celeriac.algorithms.algo_local_{model} import run")
    params = {"include": ["x", "z", "y"]} if model == "select_columns" else {"columns": ["x"]}
    for run in (Run(workspace, "a"), Run(workspace, "b")):
        table = run(step, params, run.read().out()).out()
        validated = run("cross_validate", {"algorithm": f"algo_local_{trainer}", "folds": 2, **COLUMNS}, table)
    assert kinds(validated) == [expected]


def test_isolated_teams_neither_take_nor_quote_the_entries_of_others(workspace: Workspace) -> None:
    def read(run: str, team: str, **owner: bool) -> dict[str, Any]:
        return Run(workspace, run, owner={"team": team, **owner}).read().raw["reuse"]

    assert [read("a", "risk")["kind"], read("b", "growth")["kind"]] == ["miss", "hit"]
    assert read("c", "risk", isolated=True) == {"kind": "miss"}
    assert read("d", "growth", isolated=True) == {"kind": "miss"}
    assert read("e", "risk", isolated=True) == {"kind": "hit", "run": "c"}


def test_a_python_operator_that_only_moves_to_other_lines_keeps_its_results(workspace: Workspace) -> None:
    def run(name: str, padding: str, text: str) -> Result:
        source = f"{padding}import pandas\n{padding}def run():\n    return pandas.DataFrame({{'a': ['''{text}''']}})\n"
        content = json.dumps({"files": {"step.py": source}}).encode()
        bundle = hashlib.sha256(content).hexdigest()
        (workspace.root / "bundles").mkdir(exist_ok=True)
        (workspace.root / "bundles" / f"{bundle}.json").write_bytes(content)
        return Run(workspace, name)("python", {"file": "step.py", "bundle": bundle, "function": "run", "inputs": []})

    results = run("first", "", "a\nb"), run("moved", "\n# note\n", "a\nb"), run("edited", "", "a\n\nb")
    assert kinds(*results) == ["miss", "hit", "miss"]
