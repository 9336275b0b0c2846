"""Loads a stored object on a worker, and scores rows with it."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

import numpy as np
import pyarrow as pa

from ...artifacts.models import Scores
from ...environments import Environment
from ...environments.placement import prepare_step, restore_libraries
from ...errors import InvalidInput, OperatorError
from ...steps.libraries import COMMON, Seal, find_version, list_missing
from ...transforms.python_step import restore_type
from ..pyfunc.requirements import package_name
from .archive import Archive
from .calling import FORMS, Answers, build_input, describe_difference, list_rows, read_probabilities
from .host import Host
from .recorded import is_library_model
from .task import unwrap_cells


class StoredObject:
    def __init__(self, archive: Archive) -> None:
        self.manifest, self._content, self.rows = archive
        self.description = self.manifest["description"]
        self.meaning = self.description["meaning"]
        self.fitted: Any = None  # For explanations, if it is an estimator in this process.
        self.changed: list[str] = []  # These describe the libraries that it runs with in another version.
        self._imports = self.manifest.get("imports", {}) if self.manifest.get("runs_own_code") else {}
        self._types = {field.name: field.type for field in self.rows.schema}
        self._positions = {label: index for index, label in enumerate(self.meaning["labels"])}
        self._classes = np.array(self.meaning["classes"], object)

    def start(
        self, versions: dict[str, str] | None = None, seal: Seal | None = None, *, may_substitute: bool = False
    ) -> dict[str, Any]:
        """Loads the object with the versions that it was trained with. Returns the facts for `imported`.

        `versions` and `seal` are among the facts of its first start.
        """
        manifest = self.manifest
        requirements, versions = manifest["requirements"], manifest["versions"] or versions
        if not manifest["versions"]:
            named = set(map(package_name, requirements))
            pins = [pin for pin in list_missing(manifest["libraries"]) if package_name(pin) not in named]
            requirements = [*requirements, *pins]
        try:
            environment = prepare_step(requirements, versions) if requirements else None
        except OperatorError:
            # An upgraded worker may have no index. Its own versions will do if they give the recorded answers.
            if not may_substitute or manifest["requirements"] or not all(map(find_version, manifest["libraries"])):
                raise
            print(f"warning: {', '.join(requirements)} cannot be installed, so the model runs on other versions")
            environment = None
        is_substituted = bool(requirements) and environment is None
        installed = {"requirements": requirements, "versions": environment.versions} if environment else {}
        settled = {*COMMON, *(environment.versions if environment else ())}
        unsettled = {name: version for name, version in self._imports.items() if name not in settled}
        environment, self.changed = restore_libraries(
            environment, requirements if environment else [], seal or Seal(libraries=unsettled, dependencies={})
        )
        self._predict: Callable[[pa.Table], Answers | str]
        if isinstance(environment, Environment):
            remote = environment.start(f"{Host.__module__}:Host", manifest, self._content)
            self._predict = functools.partial(remote.call, "predict")
            take_seal: Callable[[list[str]], Seal] = functools.partial(remote.call, "take_seal")
        else:
            host = Host(manifest, self._content)
            self._predict, self.fitted = host.predict, host.model if is_library_model(host.model) else None
            take_seal = host.take_seal
        del self._content
        if is_substituted:
            self.require_own_answers()
        seal = seal or take_seal([*manifest["libraries"], *self._imports])
        return {
            "is_object": True,
            "answers": self.meaning["answers"],
            "libraries": manifest.get("imports", {}) | manifest["libraries"] | seal["libraries"],
            "seal": seal,
            "integers": [name for name, kind in self._types.items() if kind in (pa.int64(), pa.uint64())],
            **installed,
        }

    def require_own_answers(self) -> None:
        """Raises InvalidInput unless this copy answers as the object did where it was trained."""
        found = self._predict(self.rows)
        if isinstance(found, str):
            problem = f"fails ({found})"
        elif difference := describe_difference(self.description["expected"], list_rows(found)):
            problem = f"answers {difference}"
        else:
            return
        raise InvalidInput(
            f"once it is stored and loaded again, the model {problem}; keep all that it has learnt in its own "
            "attributes, and do not rely on global variables, files written in training, the clock or hash()"
        )

    def predict(self, rows: pa.Table) -> Scores:
        """Raises ValueError with the object's reason."""
        groups = self._group_rows(rows)
        if len(groups) < 2:
            return self._score(rows)
        parts, order = [self._score(rows.take(group)) for group in groups], np.argsort(np.concatenate(groups))
        chances = [part.probabilities for part in parts if part.probabilities is not None]
        labels = np.concatenate([part.labels for part in parts])[order]
        return Scores(labels, np.concatenate(chances)[order] if chances else None)

    def _group_rows(self, rows: pa.Table) -> list[Any]:
        """A gap or a fraction turns a column of integers into floats. That must not reach the other rows of a batch."""
        marks, noted = [], self.description["layout"]["notes"]["columns"]
        for name, kind in self._types.items():
            if pa.types.is_integer(kind) or pa.types.is_boolean(kind):
                if rows[name].null_count and not {"dtype", "parse"}.intersection(noted.get(name, {})):
                    marks.append(rows[name].is_null().to_numpy())
                if pa.types.is_floating(rows[name].type) and (is_fraction := rows[name].to_numpy() % 1 > 0).any():
                    marks.append(is_fraction)
        if not marks:
            return []
        codes = np.unique(np.column_stack(marks), axis=0, return_inverse=True)[1].reshape(-1)
        return [np.flatnonzero(codes == code) for code in range(codes.max() + 1)]

    def prepare(self, rows: pa.Table) -> Any:
        """The rows as `fitted` takes them."""
        layout = self.description["layout"]
        return FORMS[layout["form"]](build_input(layout, self._restore_types(rows)))

    def _restore_types(self, rows: pa.Table) -> pa.Table:
        if rows.schema.equals(self.rows.schema):
            return rows
        return pa.table({name: restore_type(rows[name], kind) for name, kind in self._types.items()})

    def _score(self, rows: pa.Table) -> Scores:
        found = self._predict(self._restore_types(rows))
        if isinstance(found, str):
            raise ValueError(found)
        (values, probabilities), meaning = found, self.meaning
        if meaning["task"] == "custom":
            return Scores(np.fromiter(values, object, len(values)), None)
        if meaning["task"] != "classification":
            return Scores(np.array(unwrap_cells(values), np.float64).reshape(len(values)), None)
        if meaning["predicts_probabilities"]:
            probabilities = read_probabilities(values, len(values))
            values = np.argmax(probabilities, axis=1).tolist()
        try:
            labels = self._classes[[self._positions[value] for value in unwrap_cells(values)]]
        except KeyError as unknown:
            raise ValueError(f"predict answered {unknown}, which is none of the model's classes") from None
        return Scores(labels, None if probabilities is None else np.array(probabilities))
