"""`ctx.checkpoint`, in the step's process."""

from __future__ import annotations

import os
import shutil
import tempfile
from pathlib import Path

from ..errors import InvalidParams
from .recorder import Recorder


class Checkpoint:
    """Lets the next attempt continue where this one stopped, on any worker.

    In a unit test, call the function again with the same `ctx` to see it resume.
    """

    def __init__(self, recorder: Recorder) -> None:
        self._recorder = recorder

    def save(self, path: str | os.PathLike[str]) -> None:
        """Stores a folder or file in place of the last checkpoint. After a crash, one of the two is whole."""
        recorder, source = self._recorder, Path(path).resolve()
        if not source.exists():
            raise recorder.refuse(f'ctx.checkpoint.save found nothing at "{path}"; write the state there first')
        recorder.mark_kept(source)
        if not recorder.is_in_run:
            shutil.rmtree(self._test_copy.parent, ignore_errors=True)
            _copy(source, self._test_copy)
            return
        try:
            recorder.ask("save", str(source))
        except InvalidParams as problem:
            raise recorder.refuse(f"ctx.checkpoint.save: {problem}") from None

    def restore(self, path: str | os.PathLike[str]) -> bool:
        """Writes the last checkpoint to `path`. Returns False, and writes nothing, if there is none."""
        recorder, target = self._recorder, Path(path).resolve()
        with tempfile.TemporaryDirectory(dir=recorder.folder) as scratch:
            if recorder.is_in_run:
                found = recorder.ask("restore", scratch)
            else:
                found = _copy(self._test_copy, Path(scratch, "saved")) if self._test_copy.exists() else None
            if found is None:
                return False
            if target.exists() and target.is_dir() != Path(found).is_dir():
                kind = "folder" if Path(found).is_dir() else "file"
                raise recorder.refuse(f'the checkpoint is a {kind}, and "{path}" is not; pass the path that you save')
            target.parent.mkdir(parents=True, exist_ok=True)
            if target.is_dir():
                shutil.copytree(found, target, copy_function=shutil.move, dirs_exist_ok=True)
            else:
                shutil.move(found, target)
        recorder.mark_kept(target)
        return True

    @property
    def _test_copy(self) -> Path:
        return self._recorder.folder / "checkpoint" / "saved"


def _copy(source: Path, target: Path) -> Path:
    target.parent.mkdir(exist_ok=True)
    return Path(shutil.copytree(source, target) if source.is_dir() else shutil.copy(source, target))
