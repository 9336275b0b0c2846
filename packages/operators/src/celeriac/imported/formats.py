"""Tells the format of a model file by its content, and reads it if its sender was allowed to bring that format."""

from __future__ import annotations

import os
import platform
import re
import tarfile
import tempfile
import zipfile
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from ..errors import AlgorithmNotFound, InvalidInput, OperatorError
from ..runtime.extras import missing_module
from ..storage import storage
from .archives import unpack
from .boosters import limit_rounds, read_lightgbm, read_xgboost
from .estimators import read_joblib, read_skops
from .mlflow_directory import PYFUNC, PYFUNC_HINT, MlflowDirectory
from .object_reader import read_object
from .objects.archive import MANIFEST_FILE
from .onnx_graphs import read_onnx
from .predictor import Predictor
from .pyfunc.model import Pyfunc
from .reasons import reason_of


class Format(NamedTuple):
    title: str
    read: Callable[[Path], Predictor]
    runs_code: bool


# The keys are the endings of the files. `tar` and `zip` are the other two, and hold one of these.
_FORMATS = {
    "joblib": Format("joblib or pickle", read_joblib, runs_code=True),
    "skops": Format("skops", read_skops, runs_code=True),
    "object.zip": Format("Python object", read_object, runs_code=True),
    "onnx": Format("ONNX", read_onnx, runs_code=False),
    "json": Format("XGBoost", read_xgboost, runs_code=False),
    "ubj": Format("XGBoost", read_xgboost, runs_code=False),
    "txt": Format("LightGBM", read_lightgbm, runs_code=False),
}
_BEGINNINGS = {
    "zip": rb"PK\x03\x04",
    "json": rb'\s*\{\s*"learner"',
    "ubj": rb"\{.{2,9}learner",
    "txt": rb"tree\r?\n",
    "onnx": rb"\x08[\x01-\x7f]",
    # A pickle, or what joblib compresses one with: zlib, gzip, bz2, xz, lzma or lz4.
    "joblib": rb"\x80[\x02-\x05]|\x78[\x01\x5e\x9c\xda]|\x1f\x8b|BZh|\xfd7zXZ|\x5d\x00|\x04\x22\x4d\x18",
}


def read_model(
    uri: str, *, may_run_code: bool, flavor: str | None = None, may_limit_rounds: bool = True
) -> tuple[Predictor, str]:
    """The model and the ending that suits its file. Raises InvalidInput, or AlgorithmNotFound for a missing library."""
    # An ONNX graph may name files beside it, so the model is read in a directory that holds nothing else.
    with tempfile.TemporaryDirectory(prefix="celeriac-model-", dir=os.environ.get("CELERIAC_SCRATCH_DIR")) as scratch:
        path = Path(scratch, "model")
        with path.open("wb") as copy:
            storage.download(uri, copy)
        title, packed = "an archive", {}
        try:
            ending = inner = _ending_of(path)
            if ending in ("tar", "zip"):
                title = "an MLflow model"
                links = unpack(path, Path(scratch, "files"), is_zip=ending == "zip")
                directory = MlflowDirectory(Path(scratch, "files"))
                if flavor == PYFUNC or directory.is_only_pyfunc:
                    return _read_pyfunc(directory, links, may_run_code), ending
                path, packed = directory.model_file(), {"declared": directory.columns(), "example": directory.example()}
                inner = _ending_of(path)
            elif flavor is not None:
                raise InvalidInput("a flavor was given, but the file is not an MLflow model directory")
            title, read, _ = _allowed_format(inner, may_run_code)
            predictor = _apply_settings(read(path), directory, may_limit_rounds) if packed else read(path)
            return replace(predictor, **packed), ending
        except ModuleNotFoundError as problem:
            missing = missing_module(problem.name or "")
            raise (AlgorithmNotFound(missing.message + PYFUNC_HINT) if packed else missing) from None
        except Exception as problem:
            if isinstance(problem, (OperatorError, MemoryError)) or getattr(problem, "errno", None):
                raise
            reason = reason_of(problem).replace(f"{scratch}/", "")
            raise InvalidInput(f"the file cannot be read as {title} ({reason}); save the model again") from problem


def _apply_settings(predictor: Predictor, directory: MlflowDirectory, may_limit_rounds: bool) -> Predictor:
    settings = directory.read_predict_settings()
    if may_limit_rounds and "xgboost" in directory.facts["flavors"]:
        predictor = limit_rounds(predictor, settings.get("iteration_range"))
    if predictor.iteration_range:
        del settings["iteration_range"]
    if settings.get("predict_fn") == "predict_proba" and predictor.has_probabilities:
        predictor = replace(predictor, predict_fn=settings.pop("predict_fn"))
    return replace(predictor, ignored_settings=[f"{name}={value}" for name, value in settings.items()])


def _read_pyfunc(directory: MlflowDirectory, links: list[str], may_run_code: bool) -> Predictor:
    if PYFUNC not in directory.facts["flavors"]:
        raise InvalidInput(f"the MLflow model has no {PYFUNC} flavor; leave out --flavor")
    if not may_run_code:
        raise InvalidInput(f"a {PYFUNC} model runs its own code, so only an admin may register it; ask one")
    if links:
        raise InvalidInput(f'"{links[0]}" in the archive is a link or a special file; pack the file itself (tar -h)')
    return read_pyfunc(directory)


def _allowed_format(ending: str, may_run_code: bool) -> Format:
    found = _FORMATS.get(ending)
    if found is None:
        raise InvalidInput(
            "the file is not a model in a known format; send skops, joblib, ONNX, "
            "XGBoost's JSON or UBJSON, LightGBM's text, or an MLflow model directory"
        )
    if found.runs_code and not may_run_code:
        raise InvalidInput(
            f"loading a {found.title} file can run code, so only an admin may register it; ask one, or save the "
            "model as ONNX or in the native format of XGBoost or LightGBM"
        )
    return found


def _ending_of(path: Path) -> str:
    with path.open("rb") as file:
        head = file.read(64)
    ending = next((name for name, pattern in _BEGINNINGS.items() if re.match(pattern, head, re.DOTALL)), "")
    if ending == "zip":
        with zipfile.ZipFile(path) as archive:
            names = archive.namelist()
        if MANIFEST_FILE in names:
            return "object.zip"
        return "skops" if "schema.json" in names and "MLmodel" not in names else "zip"
    return "tar" if ending in ("", "joblib") and tarfile.is_tarfile(path) else ending


def read_pyfunc(directory: MlflowDirectory) -> Predictor:
    """Runs none of the model's code and installs nothing: `Pyfunc.start` does."""
    model = Pyfunc(directory)
    saved, own = str(directory.facts["flavors"][PYFUNC].get("python_version") or ""), platform.python_version()
    return Predictor(
        library="Python",
        version=own,
        algorithm=f"MLflow {PYFUNC}",
        task="custom",
        columns=model.layout.columns,
        is_named=model.layout.is_named,
        predict=model.predict,
        other_version=saved if saved and saved.split(".")[:2] != own.split(".")[:2] else None,
        pyfunc=model,
    )
