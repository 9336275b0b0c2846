"""A `python_function` model on a worker: its unpacked files, and the process that has loaded them."""

from __future__ import annotations

import os
import shutil
import tempfile
import weakref
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd

from ... import environments
from ...artifacts.models import Scores
from ..mlflow_directory import MlflowDirectory
from .requirements import read_requirements
from .signature import read_layout

_PREFIX = "celeriac-pyfunc-"


class Pyfunc:
    """Takes over the directory. The files and the process go when this object does."""

    def __init__(self, directory: MlflowDirectory) -> None:
        is_type_hint = directory.facts.get("is_signature_from_type_hint") is True
        self.layout = read_layout(directory.signature("inputs"), is_type_hint=is_type_hint)
        self.outputs = directory.signature("outputs")
        self.params = {spec["name"]: spec["default"] for spec in directory.signature("params")}
        self.requirements, self.constraints = read_requirements(directory.path, directory.facts.get("mlflow_version"))
        home = _make_home()
        weakref.finalize(self, shutil.rmtree, home, ignore_errors=True)
        self._path = directory.path.rename(home / "model")

    def start(self, requirements: list[str], versions: dict[str, str]) -> None:
        """Loads the model with exactly these versions, and installs them first if this worker lacks them."""
        environment = environments.prepare(requirements, versions=versions)
        self._host = environment.start(f"{__package__}.host:Host", str(self._path))

    def read_example(self) -> dict[str, list[Any]] | None:
        example: dict[str, list[Any]] | None = self._host.call("read_example")
        return example

    def predict(self, frame: pd.DataFrame) -> Scores:
        """Raises ValueError with the model's reason."""
        answers = self._host.call("predict", self.layout.build_request(frame))
        if isinstance(answers, str):
            raise ValueError(answers)
        return Scores(np.fromiter(answers, object, len(answers)), None)


def _make_home() -> Path:
    """Also removes the copies of processes that were killed. A model that keeps hanging would fill the disk."""
    scratch = os.environ.get("CELERIAC_SCRATCH_DIR")
    for home in Path(scratch).glob(f"{_PREFIX}*") if scratch else ():
        try:
            os.kill(int(home.name.removeprefix(_PREFIX).partition("-")[0]), 0)
        except (ProcessLookupError, PermissionError):
            shutil.rmtree(home, ignore_errors=True)
    return Path(tempfile.mkdtemp(prefix=f"{_PREFIX}{os.getpid()}-", dir=scratch))
