"""The tests of checkpoints, with the artifact root on MinIO."""

import math

import pytest

from celeriac.execution.cache import code
from python_operators import test_checkpoints as on_disk
from python_operators.test_tracking import read_kept


def test_a_crash_at_any_step_loses_no_saved_epoch(on_s3, capsys):
    on_disk.test_a_crash_at_any_step_loses_no_saved_epoch_and_changes_no_result(on_s3, capsys, 3)


def test_a_step_with_requirements_resumes(on_s3, wheels):
    on_disk.test_a_point_that_was_recorded_after_the_save_is_kept_too(on_s3, wheels, 0, ["rates==2.0"])


@pytest.mark.parametrize("successor", [(2, 200), (1, 200)])
def test_a_zombie_cannot_replace_a_checkpoint(on_s3, tmp_path, successor):
    on_disk.test_a_zombie_cannot_replace_the_checkpoint_of_its_successor(on_s3, tmp_path, successor)


def test_a_cache_hit_has_the_record(on_s3, monkeypatch):
    monkeypatch.setattr(code, "_STARTED_AT", math.inf)
    params = {"code": on_disk.TRAIN, "outputs": on_disk.REPORT}
    _, hit = (on_s3.run("algo_local_python", params, cache={"dag": "d", "refresh": False}) for _ in range(2))
    assert (hit.raw["reuse"]["kind"], read_kept(hit)) == ("hit", on_disk.UNINTERRUPTED)
