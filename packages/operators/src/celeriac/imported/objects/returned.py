"""Runs in a step's process, and writes what the step has returned for a Model output into one file."""

from __future__ import annotations

import contextlib
import os
import shutil
import sys
import tarfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

from ...errors import InvalidInput, InvalidParams
from ...steps.failures import format_user_traceback
from ...steps.models import DescribedModel, Model, UnusableModel
from ...steps.modules import PACKAGE, UserModules
from ...steps.source import Source
from ...storage.folders import Limits, list_entries
from ..archives import MOST_BYTES, MOST_ENTRIES
from ..pyfunc.values import plain
from .archive import build_archive, pickle_model, write_archive
from .changed_features import Doubt, compare_variables
from .description import examine, require_predict
from .features import Offer


class Request(NamedTuple):
    file: str
    offers: list[Offer]
    target: str | None
    source: Source
    requirements: list[str]
    versions: dict[str, str]
    is_script: bool
    list_answers: bool = False


class Returned(NamedTuple):
    place: str
    given: DescribedModel  # Without the object.
    offer: Offer | None  # None for a saved model.
    warnings: dict[str, str]
    change: Doubt | None = None

    @contextlib.contextmanager
    def locating_errors(self) -> Iterator[None]:
        try:
            yield
        except (InvalidInput, InvalidParams) as error:
            located = InvalidParams(f"{self.place}: {error.message}")
            located.user_traceback = error.user_traceback or ""
            raise located from None


def store_returned(value: Any, place: str, modules: UserModules, request: Request, variables: Any) -> Returned:
    """`place` is the user's line that has returned `value`. A refused object is left in the file as a plain pickle."""
    given = value if isinstance(value, DescribedModel) else DescribedModel(value)
    given = replace(given, target=given.target or request.target)
    portable = replace(given, model=None, sample=None, classes=plain(given.classes), positive=plain(given.positive))
    if given.list_answers is None:
        given = replace(given, list_answers=request.list_answers)
    returned = Returned(place, portable, None, {})
    with returned.locating_errors():
        if isinstance(given.model, (str, os.PathLike)):
            is_file = os.path.isfile(given.model)  # noqa: PTH113  pathlib raises for a long text
            (shutil.copyfile if is_file else _pack_folder)(Path(given.model), request.file)
            return returned
        if isinstance(given.model, Model):
            raise UnusableModel("a Model input cannot be returned as it is; return model.unwrap()")
        try:
            require_predict(given.model)
            # This comes first, because `predict` may open what cannot be stored.
            pickled = pickle_model(given.model)
            examined = examine(given, request.offers)
        except UnusableModel as error:
            _write_pickle(given.model, request.file)
            error.user_traceback = format_user_traceback(error.__cause__, modules.name_file) if error.__cause__ else ""
            raise
    archive = build_archive(
        pickled, examined, request.source, request.requirements, request.versions, modules.list_loaded()
    )
    archive.manifest["imports_entry"] = not request.is_script
    with Path(request.file).open("wb") as file:
        write_archive(file, archive)
    warnings = {code: f"{place}: {text}" for code, text in examined.warnings.items()}
    change = compare_variables(given.model, examined, variables)
    return returned._replace(offer=examined.offer, warnings=warnings, change=change)


def _write_pickle(model: Any, file: str) -> None:
    """The user's classes are stored with their code, because their module has a name that only a step knows."""
    import cloudpickle

    own = [module for name, module in list(sys.modules.items()) if name.partition(".")[0] == PACKAGE]
    with contextlib.suppress(Exception), contextlib.ExitStack() as stack:
        for module in own:
            cloudpickle.register_pickle_by_value(module)
            stack.callback(cloudpickle.unregister_pickle_by_value, module)
        if model is not None:
            Path(file).write_bytes(cloudpickle.dumps(model))


def _pack_folder(folder: Path, file: str) -> None:
    if not os.path.isfile(folder / "MLmodel"):  # noqa: PTH113  pathlib raises for a long text
        raise UnusableModel(
            f'"{str(folder)[:200]}" is not a folder with a file named MLmodel; return an object with predict, a model '
            "file, or the folder of an MLflow model"
        )
    with tarfile.open(file, "w", dereference=True) as archive:
        for entry in list_entries(folder, Limits(MOST_ENTRIES, MOST_BYTES)):
            archive.add(entry.path, entry.name or ".", recursive=False)
