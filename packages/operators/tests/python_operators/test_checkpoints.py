"""Checkpoints under crashes, zombies and reruns. `test_s3_checkpoints_slow.py` repeats these tests on S3."""

import contextlib
import itertools

import pytest

from celeriac.errors import OperatorError
from celeriac.python_operator import tracked
from celeriac.storage import storage, uris
from celeriac.tracking.checkpoint_store import CheckpointStore, Execution
from celeriac.tracking.record import Record
from python_operators.test_tracking import REPORT, list_warnings, read_kept

TRAIN = """
import os
from pathlib import Path

def run(inputs, params, ctx):
    epochs, weights = Path("state/epochs"), Path("state/deep/weights")
    if not ctx.checkpoint.restore("state"):
        weights.parent.mkdir(parents=True)
        epochs.write_text("0")
        weights.write_text("")
    first = int(epochs.read_text())
    for epoch in range(first, 2):
        weights.write_text(weights.read_text() + str(epoch))
        epochs.write_text(str(epoch + 1))
        ctx.metric("loss", len(weights.read_text()), step=epoch)
        ctx.file(weights)
        ctx.checkpoint.save("state")
        print("epoch saved")
        if params.get("late"):
            ctx.metric("late", epoch, step=epoch)
        assert os.environ.get("FAIL_AFTER") != str(epoch)
    return {"first": first}
"""
UNINTERRUPTED = {"curves": {"loss": {0: 1, 1: 2}}, "files": {"weights": b"01"}, "links": {}}


class Crash(BaseException):
    pass


def train(workspace, attempt, *inputs, name="train", **params):
    params = {"code": TRAIN, "outputs": REPORT} | params
    return workspace.run("algo_local_python", params, *inputs, operator_id=name, attempt=attempt)


def fail_after(epoch, *arguments, **params):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("FAIL_AFTER", str(epoch))
        with pytest.raises(OperatorError, match="AssertionError"):
            train(*arguments, **params)


def list_checkpoints(workspace, name="train"):
    folder = uris.join(uris.parent(workspace.prefix(name)), "checkpoints")
    store, key = storage.locate(folder)
    return [uris.join(folder, file) for file in store.list(key)]


@contextlib.contextmanager
def crash_at(workspace, step):
    """From the given change on, nothing reaches the store, not even a cleanup."""
    driver, changes = type(storage.locate(workspace.uri)[0]), itertools.count()

    def guard(change):
        def guarded(*arguments, **options):
            if next(changes) >= step:
                raise Crash
            return change(*arguments, **options)

        return guarded

    with pytest.MonkeyPatch.context() as patch, contextlib.suppress(Crash):
        patch.setattr(tracked, "FIRST_PAUSE_S", 3600)
        for name in ("open_write", "put", "create", "copy", "move", "delete", "delete_prefix"):
            patch.setattr(driver, name, guard(getattr(driver, name)))
        yield


@pytest.mark.parametrize("next_attempt", [2, 3], ids=["redelivered", "retried"])
def test_a_crash_at_any_step_loses_no_saved_epoch_and_changes_no_result(workspace, capsys, next_attempt):
    for step in itertools.count():
        name = f"train-{step}"
        fail_after(0, workspace, 1, name=name)
        with crash_at(workspace, step):
            train(workspace, 2, name=name)
            break
        saved = capsys.readouterr().out.count("epoch saved")
        has_committed = storage.exists(uris.join(workspace.prefix(name, 2), "_committed.json"))
        result = train(workspace, next_attempt, name=name)
        capsys.readouterr()
        assert (read_kept(result), result.metrics["loss"], list_warnings(result)) == (UNINTERRUPTED, 2, []), step
        if has_committed:  # A redelivery gets the stored result, and a rerun starts over.
            assert result.metrics["first"] == (1 if next_attempt == 2 else 0)
        else:
            assert result.metrics["first"] >= saved
            assert list_checkpoints(workspace, name) == []
    assert step > 15


@pytest.mark.parametrize(("epoch", "requirements"), [(0, ["rates==2.0"]), (1, [])])
def test_a_point_that_was_recorded_after_the_save_is_kept_too(workspace, wheels, epoch, requirements):
    params = {"params": {"late": True}, "requirements": requirements}
    fail_after(epoch, workspace, 1, **params)
    result = train(workspace, 2, **params)
    assert result.metrics == {"first": epoch + 1, "loss": 2, "late": 1}
    assert read_kept(result)["curves"]["late"] == {0: 0, 1: 1}


@pytest.mark.parametrize("change", [{"code": f"{TRAIN}\n"}, {"params": {"rate": 2}}, {"name": "train.1"}, None])
def test_other_code_parameters_items_or_inputs_start_over(workspace, change):
    fail_after(0, workspace, 1, table := workspace.table({"a": [1]}))
    assert train(workspace, 2, table if change else workspace.table({"a": [2]}), **change or {}).metrics["first"] == 0


def test_a_damaged_checkpoint_is_reported_and_not_used(workspace):
    fail_after(0, workspace, 1)
    (content,) = [uri for uri in list_checkpoints(workspace) if uri.endswith("/content")]
    storage.write_bytes(content, storage.read_bytes(content)[:-1])
    result = train(workspace, 2)
    assert (result.metrics["first"], read_kept(result)) == (0, UNINTERRUPTED)
    assert "attempt 1 is damaged" in list_warnings(result)[0]


@pytest.mark.parametrize("successor", [(2, 200), (2, 50), (1, 200)], ids=["retry", "slow clock", "redelivery"])
def test_a_zombie_cannot_replace_the_checkpoint_of_its_successor(workspace, tmp_path, successor):
    for order in sorted(set(itertools.permutations("zzss"))):
        operator = uris.parent(workspace.prefix("".join(order)))
        starts = {"z": (1, 100), "s": successor, "reader": (3, 300)}
        stores = {who: CheckpointStore(operator, Execution(*at, "0" * 8), "same", print) for who, at in starts.items()}
        for turn, who in enumerate(order):
            (tmp_path / "state").write_text(str(turn))
            stores[who].save(tmp_path / "state", Record().encode(), operator)
        assert stores["reader"].restore(tmp_path).path.read_text() == str("".join(order).rindex("s"))


def test_a_resume_says_what_it_has_undone(workspace):
    code = """
def run(inputs, params, ctx):
    if not ctx.checkpoint.restore("best.txt"):
        for best in (8, 9):
            open("best.txt", "w").close()
            ctx.checkpoint.save("best.txt")
            ctx.file("best.txt")
            ctx.metric("best", best)
        assert False
    return {}
"""
    fail_after(0, workspace, 1, code=code)
    (warning,) = list_warnings(train(workspace, 2, code=code))
    assert 'the file "best.txt", the metric "best"; record before' in warning
