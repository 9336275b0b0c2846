"""Model artifacts: `sidecar.json` beside one or both of these files.

model.joblib  The fitted scikit-learn estimator. It is a pickle: only artifacts that this system committed are read.
model.json    {"format": 1, "model", "classes"}: a `PlainModel`. A model of spark.ml has this file alone. One of
              scikit-learn has it where it converts exactly, for clusters that have no scikit-learn.
"""

from __future__ import annotations

import contextlib
import importlib.util
import io
import json
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..errors import ArtifactNotFound, InvalidInput
from ..runtime import user_code
from ..runtime.compat import zip
from ..runtime.extras import missing_module
from ..steps.libraries import describe_change, drop_build, find_any_build
from ..storage import commit, storage, strict_json, uris
from ..tabular.features import feature_matrix
from .plain_model import NotNative, PlainModel, chosen_classes
from .tables import SIDECAR_FILE, read_sidecar

MODEL_FILE = "model.joblib"
PLAIN_FILE = "model.json"
SCORER_LIMIT_BYTES = 32 * 1024 * 1024
_PICKLING_LIBRARIES = ("scikit-learn", "lightgbm", "xgboost")
_FLOAT32_MODULES = ("sklearn.tree.", "xgboost.")
_FLOAT32_ENSEMBLES = ("RandomForest", "ExtraTrees", "GradientBoosting", "IsolationForest")


class Scores(NamedTuple):
    """Answers of a model for n rows."""

    labels: np.ndarray  # (n,) predicted label, cluster, or (float64) value of a regression
    probabilities: np.ndarray | None  # (n, len(classes)); None for cluster models and regressions


class ModelArtifact:
    """A committed model. The sidecar is read at once, the estimator when first used."""

    def __init__(self, uri: str, sidecar: dict[str, Any] | None = None) -> None:
        self.uri = uri
        self.sidecar = sidecar or read_sidecar(uri)
        self._estimator: Any = None

    @property
    def features(self) -> list[str]:
        return [feature["name"] for feature in self.sidecar["features"]]

    @property
    def classes(self) -> list[Any]:
        """Labels in the order of the probabilities; empty for cluster models and regressions."""
        return self.sidecar.get("classes") or []

    @property
    def positive(self) -> Any:
        return self.sidecar.get("positive")

    @property
    def is_clustering(self) -> bool:
        return self.sidecar["task"] == "clustering"

    @property
    def is_regression(self) -> bool:
        return self.sidecar["task"] == "regression"

    @property
    def is_custom(self) -> bool:
        """Whether an answer may be any JSON value, as those of MLflow's python_function models are."""
        return self.sidecar["task"] == "custom"

    @property
    def is_object(self) -> bool:
        """Whether it is a user's Python object, which is stored with its code."""
        return bool(self.sidecar.get("imported", {}).get("is_object"))

    @property
    def is_uploaded(self) -> bool:
        """Such a model has no training table, and no other artifact than its deployment."""
        return "imported" in self.sidecar and not self.sidecar["imported"].get("is_from_step")

    def result_columns(self, name: str, labels: np.ndarray) -> dict[str, pa.Array]:
        return {name: label_array(labels)}

    @property
    def takes_float32(self) -> bool:
        """Whether the estimator compares float32, as trees do: greater numbers are refused by it."""
        if isinstance(self.estimator, PlainModel):
            return self.estimator.has_trees
        kind = type(getattr(self.estimator, "wrapped", self.estimator))
        if kind.__module__.startswith("sklearn.ensemble."):
            return kind.__name__.startswith(_FLOAT32_ENSEMBLES)
        return kind.__module__.startswith(_FLOAT32_MODULES)

    @property
    def file(self) -> str:
        """The name of the file that this process reads the estimator from."""
        files = self.sidecar.get("files") or []
        if PLAIN_FILE in files and (MODEL_FILE not in files or not importlib.util.find_spec("sklearn")):
            return PLAIN_FILE
        return MODEL_FILE

    @property
    def estimator(self) -> Any:
        """The fitted scikit-learn estimator, or a PlainModel."""
        if self._estimator is None:
            try:
                self._estimator = load_estimator(uris.join(self.uri, self.file))
            except (AttributeError, ImportError, LookupError, TypeError, ValueError) as problem:
                if changes := self.list_library_changes():
                    raise build_library_error(f"does not load ({problem})", changes) from problem
                raise
        return self._estimator

    @property
    def is_plain_pickle(self) -> bool:
        """Whether it is a pickle that runs on the worker's libraries, and not in an environment of its own."""
        is_pickle = self.file.endswith((".joblib", ".skops"))
        return is_pickle and not self.is_object and self.sidecar.get("library") in _PICKLING_LIBRARIES

    def list_library_changes(self) -> list[str]:
        """Describes the library that wrote the pickle, if this process has another version of it."""
        if not self.is_plain_pickle or not self.sidecar.get("library_version"):
            return []
        name, recorded = self.sidecar["library"], drop_build(self.sidecar["library_version"])
        found = find_any_build(name)
        return [] if found == recorded else [describe_change(name, recorded, found)]

    def portable(self) -> ModelArtifact:
        """This model as plain numbers if it has them: they mean the same whatever libraries a machine has."""
        if PLAIN_FILE not in (self.sidecar.get("files") or []):
            return self
        return ModelArtifact(self.uri, self.sidecar | {"files": [PLAIN_FILE]})

    def matrix(self, table: pa.Table) -> np.ndarray:
        """The features of a table as `score` takes them. Raises InvalidInput."""
        return feature_matrix(table, self.sidecar["features"])

    @property
    def has_points(self) -> bool:
        return hasattr(self.estimator, "scorecard_points")

    def points(self, probabilities: np.ndarray) -> np.ndarray | None:
        """The points that a scorecard gives to rows of these probabilities; None for other models."""
        return self.estimator.scorecard_points(probabilities) if self.has_points else None

    def threshold(self, given: float | None) -> float | None:
        """The given threshold, else that of the model version, else one that was learnt, as by an anomaly detector."""
        chosen = self.sidecar.get("threshold") if given is None else given
        return getattr(self.estimator, "positive_from_", None) if chosen is None else chosen

    @property
    def has_probabilities(self) -> bool:
        return bool(self.classes)

    def find_threshold_problem(self) -> str | None:
        """Why this model cannot have a decision threshold; None if it can."""
        if len(self.classes) != 2:
            found = f"has {len(self.classes)}" if self.classes else f"is a {self.sidecar['task']} model"
            return f"needs a model with two classes, and this one {found}"
        return None if self.has_probabilities else "needs probabilities, and this model gives only labels"

    def score(self, features: np.ndarray, threshold: float | None = None) -> Scores:
        """Labels (of a regression: values) and probabilities for a matrix of shape (n, features).

        `threshold`: with two classes, the positive label from this probability on; None: the model's own rule.
        """
        if self.is_clustering:
            return Scores(self.estimator.predict(features).astype(np.int64), None)
        if self.is_regression:
            return Scores(np.asarray(self.estimator.predict(features), dtype=np.float64), None)
        probabilities = self.estimator.predict_proba(features)
        chosen = chosen_classes(probabilities, self.threshold(threshold), self.positive_index)
        return Scores(self.estimator.classes_[chosen], probabilities)

    @property
    def positive_index(self) -> int | None:
        """Index of the positive label in `classes`; None when the model has none."""
        positive = self.positive
        return None if positive is None else self.classes.index(positive)


def build_library_error(fault: str, changes: list[str]) -> InvalidInput:
    return InvalidInput(
        f"the model {fault}, because {'; '.join(changes)}. Run it on workers with the versions that it was saved with"
    )


def load_estimator(uri: str) -> Any:
    """Reads a stored estimator. Raises ArtifactNotFound, and InvalidInput where its library is not installed."""
    try:
        content = storage.read_bytes(uri)
    except FileNotFoundError as problem:
        raise ArtifactNotFound(f"{uri} does not exist", uri=uri) from problem
    if uri.endswith(PLAIN_FILE):
        stored = json.loads(content)
        return PlainModel(stored["model"], stored["classes"])
    try:
        import joblib
    except ModuleNotFoundError as problem:
        raise InvalidInput(
            f"the model {uri} needs scikit-learn, which this Python lacks; install it here, or use the local operator"
        ) from problem
    try:
        with user_code.watch_pickles():
            return joblib.load(io.BytesIO(content))
    except ModuleNotFoundError as problem:
        raise missing_module(problem.name or "of the model") from problem


def numbers_of(estimator: Any, limit_bytes: int) -> dict[str, Any]:
    """The estimator as plain numbers. Raises NotNative."""
    if isinstance(estimator, PlainModel):
        return estimator.numbers
    from .scorer_models import describe_estimator

    return describe_estimator(estimator, limit_bytes)


def write_model(place: str, estimator: Any, facts: dict[str, Any]) -> dict[str, Any]:
    """Writes the estimator and its sidecar into the directory `place`; returns the sidecar.

    `facts`: algorithm, task, params, compat, features, target, positive, classes, fitted_on, transforms, metrics,
    summary, created_by.
    """
    files = _model_files(estimator)
    for name, content in files.items():
        storage.write_bytes(uris.join(place, name), content)
    return write_model_sidecar(place, {name: len(content) for name, content in files.items()}, facts)


def write_model_sidecar(place: str, sizes: dict[str, int], facts: dict[str, Any]) -> dict[str, Any]:
    sidecar = {
        "format": 1,
        "type": "Model",
        "files": list(sizes),
        "bytes": sum(sizes.values()),
        "created_at": commit.utc_now(),
        **facts,
    }
    storage.write_bytes(uris.join(place, SIDECAR_FILE), strict_json.dumps(sidecar))
    return sidecar


def copy_model(place: str, model: ModelArtifact, facts: dict[str, Any]) -> None:
    """Copies a model into the directory `place`, and adds `facts` to the copy's sidecar."""
    for name in model.sidecar["files"]:
        storage.write_bytes(uris.join(place, name), storage.read_bytes(uris.join(model.uri, name)))
    storage.write_bytes(uris.join(place, SIDECAR_FILE), strict_json.dumps(model.sidecar | facts))


def _model_files(estimator: Any) -> dict[str, bytes]:
    if isinstance(estimator, PlainModel):
        return {PLAIN_FILE: _plain_json(estimator)}
    import joblib

    buffer = io.BytesIO()
    joblib.dump(estimator, buffer)
    files = {MODEL_FILE: buffer.getvalue()}
    # An algorithm of the user's may store any object, and the pickle alone is a whole model.
    with contextlib.suppress(NotNative, AttributeError, TypeError, ValueError):
        files[PLAIN_FILE] = _plain_json(estimator)
    return files


def _plain_json(estimator: Any) -> bytes:
    numbers = numbers_of(estimator, SCORER_LIMIT_BYTES)
    return strict_json.dumps({"format": 1, "model": numbers, "classes": getattr(estimator, "classes_", [])})


def label_array(values: np.ndarray) -> pa.Array:
    """Predicted labels as an Arrow array: text stays text, whatever numpy calls it."""
    return pa.array(values.tolist(), pa.string()) if values.dtype == object else pa.array(values)


def feature_categories(model: ModelArtifact) -> dict[str, list[Any]]:
    """The known categories of each feature that the model encodes itself."""
    if model.is_uploaded or ("imported" in model.sidecar and not model.is_object):
        own = zip(model.features, model.estimator.columns, strict=False)
        return {name: list(column.categories) for name, column in own if len(column.categories)}
    return {each["name"]: each["categories"] for each in model.sidecar["features"] if "categories" in each}
