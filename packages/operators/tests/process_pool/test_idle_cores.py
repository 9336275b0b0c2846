"""How many cores an attempt may use unasked, and that its results do not depend on them."""

import contextvars
import hashlib
import io
import os
import threading

import numpy as np
import pyarrow as pa
import pytest

from celeriac.artifacts import partial_reads
from celeriac.artifacts.tables import TableArtifact
from celeriac.errors import InvalidInput
from celeriac.runner.host import Host
from celeriac.runtime import heap, limits, processors
from celeriac.runtime.processors import arrow_threads, read_ahead, read_quota, share_cores, spare_cores
from celeriac.storage.hashed_file import HashedFile
from celeriac.tabular import batches
from celeriac.tabular.features import plain_feature
from machine import needs_linux


@pytest.fixture(autouse=True)
def machine(monkeypatch, tmp_path):
    """A machine of 12 cores, whose cgroup is `tmp_path`."""
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(12)), raising=False)
    monkeypatch.setattr(os, "environ", dict(os.environ))
    monkeypatch.setattr(processors, "CGROUP", tmp_path)


@pytest.mark.parametrize(
    ("milli_cpu", "taken", "declared", "quota", "expected"),
    [
        (0, 0, None, "max 100000", 8),
        (0, 9, None, "max 100000", 3),
        (0, 20, None, "max 100000", 1),
        (0, 1, 4, "max 100000", 3),
        (0, 1, None, "350000 100000", 2),
        (0, 0, None, "50000 100000", 1),
        (2_500, 11, None, "max 100000", 3),
        (1_000, 0, None, "max 100000", 1),
        (6_000, 0, None, "200000 100000", 2),
    ],
)
def test_an_attempt_gets_its_reservation_or_the_idle_cores(tmp_path, milli_cpu, taken, declared, quota, expected):
    (tmp_path / "cpu.max").write_text(f"{quota}\n")
    task = {"grant": {"milli_cpu": milli_cpu, "gpus": []}}
    host = {"shares_gpus": False, "copies": None, "cpus": declared}
    assert Host({"task": task, "host": host, "taken_cores": taken}).run(spare_cores) == expected
    assert spare_cores() == 1


@pytest.mark.parametrize(("quota", "expected"), [("300000", 3), ("-1", None)])
def test_the_quota_of_cgroup_v1_is_read(tmp_path, quota, expected):
    (tmp_path / "cpu").mkdir()
    (tmp_path / "cpu/cpu.cfs_quota_us").write_text(f"{quota}\n")
    (tmp_path / "cpu/cpu.cfs_period_us").write_text("100000\n")
    assert read_quota(tmp_path) == expected


@needs_linux
def test_a_fork_has_one_core_and_a_memory_limit_takes_none():
    with share_cores(reserved=4, taken=0):
        with limits.memory(1 << 30):
            assert spare_cores() == 4
        if (pid := os.fork()) == 0:
            os._exit(spare_cores())
        assert (os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), spare_cores()) == (1, 4)


def test_arrow_has_the_cores_only_within_the_block():
    before = pa.cpu_count()
    with share_cores(reserved=8, taken=0), arrow_threads() as use_threads:
        assert (use_threads, pa.cpu_count()) == (True, max(8, before))
    with arrow_threads() as use_threads:
        assert (use_threads, pa.cpu_count()) == (False, before)


def test_reading_ahead_keeps_the_order_the_context_and_the_error():
    variable = contextvars.ContextVar("variable")
    variable.set("set")

    def items():
        yield from ((number, variable.get(), threading.get_ident()) for number in range(3))
        raise OSError("unreadable")

    seen, threads = [], threading.active_count()
    with share_cores(reserved=2, taken=0), pytest.raises(OSError, match="unreadable"):
        seen.extend(read_ahead(items()))
    assert [each[:2] for each in seen] == [(0, "set"), (1, "set"), (2, "set")]
    assert threading.get_ident() not in {each[2] for each in seen}
    assert threading.active_count() == threads


@pytest.mark.parametrize("cores", [1, 2])
def test_features_read_by_rows_are_those_read_by_columns(workspace, monkeypatch, cores):
    columns = {"a": np.random.default_rng(0).random(500), "b": np.arange(500), "gaps": [*range(498), None, None]}
    source = TableArtifact(workspace.table(pa.table(columns))["uri"])
    features, x = partial_reads.read_features(source, ["b", "a"], plain_feature)
    monkeypatch.setattr(partial_reads, "GROUP_CELLS", 100)
    monkeypatch.setattr(batches, "MOST_BATCH_ROWS", 64)
    monkeypatch.setattr("celeriac.tabular.columns.STRETCH_ROWS", 10)
    with share_cores(reserved=cores, taken=0):
        found = partial_reads.read_features(source, ["b", "a"], plain_feature)
        with pytest.raises(InvalidInput, match="2 missing or infinite values, the first in row 498"):
            partial_reads.read_features(source, ["a", "gaps"], plain_feature)
    assert found[0] == features
    assert found[1].tolist() == x.tolist() == np.column_stack([columns["b"], columns["a"]]).tolist()


def test_a_model_and_its_scores_do_not_depend_on_the_cores(workspace, monkeypatch):
    monkeypatch.setattr("celeriac.evaluation.regression_metrics.BATCH_ROWS", 64)
    monkeypatch.setattr("celeriac.algorithms.algo_local_model_predict.READ_ROWS", 64)
    x = np.random.default_rng(0).normal(size=(2, 500))
    raw = workspace.table(pa.table({"a": x[0], "y": np.where(x[0] > x[1], 7, -3)}))
    scaled = workspace.run("algo_local_standardize", {"columns": ["a"]}, raw).out()
    found = []
    for cores in (1, 3):
        with share_cores(reserved=cores, taken=0):
            model = workspace.run("algo_local_model_2c_l", {"y_col": "y"}, scaled)
            scored = workspace.run("algo_local_model_predict", {"batch_rows": 50}, raw, model.out()).table()
        assert scored["predict_result"].type == pa.int64()
        assert model.metrics["train_accuracy"] == np.mean(np.equal(scored["predict_result"], scored["y"]))
        found.append(scored)
    assert found[0] == found[1]


@pytest.mark.parametrize("cores", [1, 2])
def test_a_long_file_gets_its_hash_although_the_writer_reuses_its_buffer(cores):
    threads, buffer, stored = threading.active_count(), bytearray(700_001), io.BytesIO()
    with share_cores(reserved=cores, taken=0), HashedFile(stored) as file:
        for number in range(20):
            buffer[0] = number
            file.write(buffer if number % 3 else bytes(buffer))
        expected = hashlib.sha256(stored.getvalue()).hexdigest()
    assert threading.active_count() == threads
    assert file.digest.hexdigest() == expected


@pytest.mark.parametrize(("limit_mib", "is_reusing"), [(3584, True), (128, False)])
def test_a_large_fit_keeps_freed_memory_unless_its_limit_is_tight(monkeypatch, limit_mib, is_reusing):
    calls = []
    monkeypatch.setattr("celeriac.runtime.system.call_linux", lambda *call: calls.append(call))
    with limits.memory(limit_mib << 20), heap.reuse_freed_memory(heap.LARGE_ROWS):
        assert bool(calls) == is_reusing
