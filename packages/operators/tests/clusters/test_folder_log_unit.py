"""The log that makes `spark_write` change a folder once. The staged files stand for those that Spark writes."""

from __future__ import annotations

import functools
import itertools
from pathlib import Path

import pytest

from celeriac.errors import Cancelled, InvalidInput, OperatorError
from celeriac.spark.writing.folder_log import FolderLog, plan_change
from celeriac.spark.writing.once import Receipt
from celeriac.storage.disk_store import DiskStore

OLD, NEW = {"k=a/1": "old a", "k=b/2": "old b"}, {"k=b/3": "new b", "k=c/4": "new c"}
RESULTS = {
    "append": ["new b", "new c", "old a", "old b"],
    "replace": ["new b", "new c"],
    "replace_partitions": ["new b", "new c", "old a"],
}


class Killed(BaseException):
    pass


class Steps(DiskStore):
    """Calls `interrupt` before the operation of this number. With a disk's lock off, it behaves like S3 or HDFS."""

    def __init__(self, number=-1, interrupt=None):
        super().__init__("/")
        self.left = number

        def step(action, *arguments, **options):
            self.left -= 1
            if self.left == -1 and interrupt:
                interrupt()
            return action(*arguments, **options)

        plain = DiskStore("/")
        for name in ("get", "list", "exists", "put", "create", "move", "delete", "delete_prefix"):
            setattr(self, name, functools.partial(step, getattr(plain, name)))


def kill():
    raise Killed


def write(root, run, mode, files, *, is_disk, store=None):
    key = str(root).lstrip("/")
    log = FolderLog(store or Steps(), f"{key}/t", f"{key}/.t", is_disk=is_disk)
    receipt = Receipt(run, 1, "content", len(files))
    if log.find(run) is None:
        stage = receipt.name_stage()
        for name, content in files.items():
            Steps().put(f"{key}/.t/stages/{stage}/new/{name}-{stage}", content.encode(), durable=False)
        log.commit(receipt, stage, functools.partial(plan_change, mode, stage))
    log.clean(receipt)


def read(root):
    return sorted(path.read_text() for path in (root / "t").glob("k=*/*"))


def each_step(tmp_path: Path, is_disk: bool):
    for number in itertools.count():
        write(tmp_path / str(number), "first", "create", OLD, is_disk=is_disk)
        yield number, tmp_path / str(number)


@pytest.mark.parametrize("is_disk", [True, False])
@pytest.mark.parametrize("mode", RESULTS)
def test_a_write_that_is_killed_at_any_step_and_repeated_takes_effect_once(tmp_path, mode, is_disk):
    for number, root in each_step(tmp_path, is_disk):
        try:
            write(root, "second", mode, NEW, is_disk=is_disk, store=Steps(number, kill))
            break
        except Killed:
            is_whole = read(root) in (sorted(OLD.values()), RESULTS[mode])
        assert is_whole or ((root / "t/_celeriac_writing").exists() and not (is_disk and mode == "replace"))
        write(root, "second", mode, NEW, is_disk=is_disk)
        assert read(root) == RESULTS[mode]
        assert [path.name for path in (root / "t").glob("_*")] == ["_SUCCESS"]
        assert not list(root.glob(".t/stages/*/*/*/*"))
    assert number > 15


@pytest.mark.parametrize("mode", RESULTS)
def test_an_execution_that_wakes_up_at_any_step_undoes_nothing(tmp_path, mode):
    def overtake(root):
        write(root, "second", mode, NEW, is_disk=False)
        assert read(root) == RESULTS[mode]
        write(root, "third", "replace", {"k=b/5": "newest"}, is_disk=False)

    for number, root in each_step(tmp_path, False):
        store = Steps(number, functools.partial(overtake, root))
        try:
            write(root, "second", mode, NEW, is_disk=False, store=store)
        except OperatorError as error:  # The winner has deleted this stage. `write_once` then finds its receipt.
            assert "cannot be found" in error.message
        if store.left >= 0:
            break
        assert read(root) == ["newest"]
        assert [path.name for path in (root / "t").glob("_*")] == ["_SUCCESS"]


def test_two_runs_that_append_at_once_both_count(tmp_path):
    for number, root in each_step(tmp_path, False):
        store = Steps(number, functools.partial(write, root, "other", "append", {"k=b/5": "other"}, is_disk=False))
        write(root, "second", "append", NEW, is_disk=False, store=store)
        if store.left >= 0:
            break
        assert read(root) == [*RESULTS["append"], "other"]


def test_a_cancel_leaves_all_rows_or_none(tmp_path):
    def cancel():
        raise Cancelled

    for number, root in each_step(tmp_path, True):
        try:
            write(root, "second", "append", NEW, is_disk=True, store=Steps(number, cancel))
            break
        except Cancelled:
            assert read(root) in (sorted(OLD.values()), RESULTS["append"])


def test_a_folder_that_was_moved_aside_on_nfs_is_replaced_by_the_next_attempt(tmp_path, monkeypatch):
    def die_between_renames(new, old):
        old.rename(new.with_name("old"))
        raise Killed

    write(tmp_path, "first", "create", OLD, is_disk=True)
    monkeypatch.setattr("celeriac.runtime.system.exchange_paths", die_between_renames)
    with pytest.raises(Killed):
        write(tmp_path, "second", "replace", NEW, is_disk=True)
    write(tmp_path, "second", "replace", NEW, is_disk=True)
    assert read(tmp_path) == RESULTS["replace"]


def test_a_committed_write_whose_files_were_deleted_is_not_called_done(tmp_path):
    store = Steps()
    store.move = lambda *_: kill()
    with pytest.raises(Killed):
        write(tmp_path, "first", "append", NEW, is_disk=False, store=store)
    next(tmp_path.glob(".t/stages/*/new/k=c/*")).unlink()
    with pytest.raises(InvalidInput, match=r"cannot be finished.*0000000001\.json"):
        write(tmp_path, "first", "append", NEW, is_disk=False)
