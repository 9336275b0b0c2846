"""Saves a live object with the user's code, in the file format of a model that a step returns."""

from __future__ import annotations

import contextlib
import importlib.util
import pkgutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import IO, Any

import pandas as pd

from ..imported.objects.archive import Pickled, build_archive, pickle_model, write_archive
from ..imported.objects.description import examine
from ..imported.objects.recorded import is_library_model, read_recorded
from ..steps.models import DescribedModel
from ..steps.modules import PACKAGE
from ..steps.source import Source
from ..tabular.lists import spell_lists
from .capture.bundle import capture_code
from .capture.imports import collect_local_modules
from .capture.statements import Decoration
from .errors import CeleriacError, DagError
from .operators import Decorator, Operator, operator
from .secrets.variables import list_variable_secrets

_WORKER_PACKAGES = {"sklearn", "lightgbm", "xgboost"}


class LiveObject:
    """Raises UnusableModel if the object cannot be stored."""

    def __init__(self, given: DescribedModel) -> None:
        self._given = given
        self._definitions: list[Any] = []
        self._pickled = pickle_model(given.model, self._note_definition)
        self._modules: dict[str, Path] = {}
        for name in sorted(self._pickled.modules):
            if all(part.isidentifier() for part in name.split(".")):
                with contextlib.suppress(DagError):  # A compiled module must be installed on the workers.
                    collect_local_modules(f"import {name}", "", self._modules)

    @property
    def is_importable(self) -> bool:
        """Whether a plain pickle would load on a worker that has all of its modules."""
        return not (self._definitions or self._pickled.bytecode)

    @property
    def may_work_as_pickle(self) -> bool:
        """The importer passes a table to a plain pickle, and the user's modules may be installed on the workers."""
        try:
            return (
                self.is_importable
                and (is_library_model(self._given.model) or _is_estimator(self._given.model))
                and read_recorded(self._given.model).form not in ("series", "records")
            )
        except (AttributeError, ValueError):
            return self.is_importable  # The worker says that it was never fitted.

    @property
    def is_ordinary(self) -> bool:
        """Whether it is sent as a plain pickle. The packages of an estimator are expected on the workers."""
        model = self._given.model
        if type(model).__name__ == "Booster" and is_library_model(model):
            return True  # It has a format without code.
        return _is_estimator(model) and self.may_work_as_pickle and not self._modules

    def export(self, file: IO[bytes], requirements: Sequence[str]) -> pd.DataFrame | None:
        """Returns the features of the sample. Raises UnusableModel before it writes anything."""
        examined = examine(self._given, [])
        source, pickled = self._capture()
        _refuse_secrets([pickled.content.decode("latin-1"), *map(str, source["files"].values())])
        write_archive(file, build_archive(pickled, examined, source, list(requirements), {}))
        rows = spell_lists(examined.offer.rows.select(examined.rows.column_names))
        return None if self._given.sample is None else rows.to_pandas(integer_object_nulls=True)

    def _note_definition(self, value: Any) -> None:
        if value.__module__ == "__main__" and getattr(sys.modules["__main__"], value.__qualname__, None) is value:
            self._definitions.append(value)

    def _capture(self) -> tuple[Source, Pickled]:
        """Source text works on any Python. Definitions that cannot travel as text stay in the pickle, compiled."""
        source = Source(code="", file=None, function=None, files={}, params={})
        source["files"] |= {name: importlib.util.decode_source(f.read_bytes()) for name, f in self._modules.items()}
        if not self._definitions:
            return source, self._pickled
        decoration = Decoration(
            is_decorator=lambda value: value is operator or isinstance(value, Decorator),
            unwrap=lambda value: value.function if isinstance(value, Operator) else value,
        )
        with contextlib.suppress(DagError):
            bundle = capture_code(self._definitions[0], (), decoration, others=self._definitions[1:])
            module = f"{PACKAGE}.{bundle.entry.removesuffix('.py').replace('/', '.')}"
            # `pkgutil` resolves no name with a hyphen, and a script may have one.
            if all(part.isidentifier() for part in module.split(".")) and bundle.entry.count(".") == 1:
                names = {id(each): (pkgutil.resolve_name, (f"{module}:{each.__name__}",)) for each in self._definitions}
                pickled = pickle_model(self._given.model, lambda value: names.get(id(value)))
                # A class may name its training data, which must not be stored with the model.
                modules = {path: bundle.files[path] for path in sorted({bundle.entry, *bundle.origins})}
                source.update({"code": None, "file": bundle.entry, "files": source["files"] | modules})
                return source, pickled._replace(libraries=self._pickled.libraries)
        return source, self._pickled


def _is_estimator(model: Any) -> bool:
    return any(kind.__module__.partition(".")[0] in _WORKER_PACKAGES for kind in type(model).__mro__)


def _refuse_secrets(texts: list[str]) -> None:
    for each in list_variable_secrets():
        if each.is_strong and any(each.find(text) is not None for text in texts):
            raise CeleriacError(
                f"the model or its code holds the value of {each.variable}, and would be stored with it; "
                "read the variable inside predict, and set it on the workers"
            )
