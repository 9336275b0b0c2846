"""Holds a stored object with its code, in the worker's Python or in the environment of its requirements."""

from __future__ import annotations

import contextlib
import weakref
from collections.abc import Iterator
from typing import Any

import pyarrow as pa

from ...errors import InvalidInput, OperatorError
from ...steps.devices import load_pickle
from ...steps.failures import with_user_errors
from ...steps.libraries import Seal, find_version, list_missing, take_seal
from ...steps.modules import UserModules
from .archive import Manifest, name_python
from .calling import Answers, ask


class Host:
    def __init__(self, manifest: Manifest, content: bytes) -> None:
        """Raises InvalidInput if the object cannot be loaded."""
        source, self._description = manifest["source"], manifest["description"]
        if manifest["bytecode"] not in (None, name_python()):
            raise InvalidInput(
                f"the model holds a lambda or a nested definition that was compiled by Python {manifest['bytecode']}, "
                f"and this is Python {name_python()}; define it at the top level of its file, and train again"
            )
        self._modules = UserModules(source)
        weakref.finalize(self, self._modules.close)
        try:
            with self._running():
                if manifest["imports_entry"]:
                    self._modules.import_entry()
                self.model = load_pickle(content)
        except OperatorError as error:
            advice = "".join(
                f"; it was saved with {name} {saved} and this is {own}, so add {name}=={saved} to requirements"
                for name, saved in manifest["saved_with"].items()
                if (own := find_version(name)) != saved
            )
            failure = InvalidInput(f"the stored model cannot be loaded: {error.message}{advice}")
            failure.user_traceback = error.user_traceback
            raise failure from None

    def predict(self, rows: pa.Table) -> Answers | str:
        """The answers, or the reason why there are none."""
        try:
            with self._running():
                return ask(self.model, self._description["layout"], rows)
        except OperatorError as error:
            return error.message

    def take_seal(self, names: list[str]) -> Seal:
        return take_seal(names)

    @contextlib.contextmanager
    def _running(self) -> Iterator[None]:
        with self._modules.active(), with_user_errors(self._modules.name_file, self._description["algorithm"]):
            yield


def open_here(manifest: Manifest, content: bytes) -> Any:
    """A Host in the process of a later step, which has its own requirements."""
    if missing := list_missing(manifest["libraries"]):
        raise InvalidInput(f"the model's object needs {', '.join(missing)}; add that to this step's requirements")
    return Host(manifest, content)
