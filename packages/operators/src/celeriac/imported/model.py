"""An imported model behind the interface of trained ones, so that serving and batch scoring treat both alike."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from functools import cached_property
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa

from ..artifacts.long_integers import integer_type
from ..artifacts.model_signature import arrow_type, input_type
from ..artifacts.models import ModelArtifact, Scores, feature_categories
from ..artifacts.plain_model import chosen_classes
from ..errors import ArtifactNotFound, InvalidInput, OperatorError
from ..runtime.compat import zip
from ..storage import uris
from ..tabular.columns import decoded, logical_type
from ..tabular.lists import read_lists
from .formats import read_model
from .objects.recorded import read_params
from .predictor import Predictor
from .pyfunc.answers import answer_columns
from .reasons import reason_of


class RowRefused(InvalidInput):
    """The model's library raised an error for this row."""

    def __init__(self, row: int, reason: str, batch_reason: str | None = None) -> None:
        problem = {"path": f"rows[{row}]", "expected": "a row that the model takes", "got": reason}
        super().__init__(f"the model refuses rows[{row}]: {reason}", details=[problem])
        # The batch's error may quote other callers' rows, so it stays out of the message.
        self.row, self.reason = row, reason if batch_reason is None else f"{reason} ({batch_reason})"


class ImportedModel(ModelArtifact):
    """The sidecar has `imported` ({"file", "may_run_code", "zeros"}), and `features` in the order of the model.

    For MLflow's python_function, `imported` also has "flavor", "requirements", "versions" and "answers". A Python
    object has the facts of `StoredObject.start`. The output of a step has "is_from_step".
    """

    def __init__(self, uri: str, sidecar: dict[str, Any], predictor: Predictor | None = None) -> None:
        super().__init__(uri, sidecar)
        self._estimator = predictor
        self._fitting_schema = pa.schema([])  # A table with this schema needs no conversion for an object.

    @property
    def file(self) -> str:
        return self.sidecar["imported"]["file"]

    @property
    def estimator(self) -> Predictor:
        if self._estimator is None:
            uri, imported = uris.join(self.uri, self.file), self.sidecar["imported"]
            try:
                predictor, _ = read_model(
                    uri,
                    may_run_code=imported["may_run_code"],
                    flavor=imported.get("flavor"),
                    # A version that was registered with all rounds must keep its answers.
                    may_limit_rounds="iteration_range" in imported,
                )
                if predictor.pyfunc is not None:
                    predictor.pyfunc.start(imported["requirements"], imported["versions"])
                if predictor.stored is not None:
                    predictor.stored.start(imported.get("versions"), imported.get("seal"), may_substitute=True)
                    predictor = replace(predictor, fitted=predictor.stored.fitted)
                self._estimator = predictor.with_types([feature["dtype"] for feature in self.sidecar["features"]])
            except FileNotFoundError as problem:
                raise ArtifactNotFound(f"{uri} does not exist", uri=uri) from problem
            except InvalidInput as problem:
                # It was readable when it was registered. Callers must not be told that their rows are wrong.
                raise OperatorError(problem.message) from problem
        return self._estimator

    @cached_property
    def _long_inputs(self) -> dict[str, str]:
        return {name: kind for name, known in feature_categories(self).items() if (kind := integer_type(known))}

    def matrix(self, table: pa.Table) -> pd.DataFrame:
        """The rows as pandas would have read them for the training: whatever is missing is NaN."""
        if self.is_object:  # Its frame is built where it runs, by its own version of pandas.
            if table.schema.equals(self._fitting_schema, check_metadata=True):
                return table
            rows = pa.table({each["name"]: _as_kind(table[each["name"]], each) for each in self.sidecar["features"]})
            self._fitting_schema = rows.schema
            return rows
        own_names = [column.name for column in self.estimator.columns] or self.features
        zeros_are_missing = self.sidecar["imported"].get("zeros") == "missing"
        columns = {}
        for own, feature in zip(own_names, self.sidecar["features"], strict=True):
            column = table[feature["name"]]
            if feature["name"] in self._long_inputs and pa.types.is_integer(column.type):
                whole = column.fill_null(0).to_numpy()
                missing = column.is_null().to_numpy()
                columns[own] = np.where(missing, np.nan, whole.astype(object)) if missing.any() else whole
                continue
            values = _values(_as_input(column, feature))
            if zeros_are_missing:
                values = np.where(values == 0, np.nan, values)
            columns[own] = _integers(values, feature["name"]) if feature["dtype"] == "integer" else values
        return pd.DataFrame(columns)

    def score(self, features: pd.DataFrame, threshold: float | None = None) -> Scores:
        """Raises RowRefused for the first row that the library does not take."""
        found = self._attempt(features)
        if isinstance(found, Scores):
            return self._decide(found, self.threshold(threshold))
        low, high = 0, len(features)
        while high - low > 1:
            middle = (low + high) // 2
            is_taken = isinstance(self._attempt(features[low:middle]), Scores)
            low, high = (middle, high) if is_taken else (low, middle)
        # The rows may be those of several callers, and the first error may quote values of them all.
        alone = self._attempt(features[low:high])
        raise RowRefused(low, alone) if isinstance(alone, str) else RowRefused(low, "it fails only in a batch", found)

    @property
    def has_probabilities(self) -> bool:
        return self.estimator.has_probabilities

    def read_params(self) -> dict[str, Any]:
        stored = self.estimator.stored
        return stored.description.get("params", {}) if stored else read_params(self.estimator.fitted)

    def _decide(self, scores: Scores, threshold: float | None) -> Scores:
        """A threshold replaces the rule that the model came with."""
        if threshold is None:
            return scores
        chosen = chosen_classes(scores.probabilities, threshold, self.positive_index)
        return Scores(self._labels(np.asarray(self.estimator.classes)[chosen]), scores.probabilities)

    def no_scores(self) -> Scores:
        probabilities = np.empty((0, len(self.classes))) if self.estimator.has_probabilities else None
        return Scores(self._labels(np.empty(0)), probabilities)

    def result_columns(self, name: str, labels: np.ndarray) -> dict[str, pa.Array]:
        if not self.is_custom:
            return super().result_columns(name, labels)
        return answer_columns(name, labels.tolist(), self.sidecar["imported"]["answers"])

    def _attempt(self, frame: pd.DataFrame) -> Scores | str:
        try:
            labels, probabilities = self.estimator.predict(frame)
            return Scores(
                self._labels(labels), None if probabilities is None else np.asarray(probabilities, np.float64)
            )
        except (OperatorError, MemoryError):
            raise
        except Exception as problem:
            return reason_of(problem)

    def _labels(self, given: np.ndarray) -> np.ndarray:
        if self.is_custom:
            return given
        if not self.classes:
            return given.astype(np.int64 if self.is_clustering else np.float64)
        positions = {label: index for index, label in enumerate(self.estimator.classes)}
        names = np.array(self.classes, dtype=object if isinstance(self.classes[0], str) else None)
        return names[[positions[label] for label in given.tolist()]]


def _as_input(column: pa.ChunkedArray, feature: dict[str, Any]) -> pa.ChunkedArray:
    """Requests already have the types of the signature, but a table in a DAG may not."""
    if column.type == (wanted := arrow_type(feature["dtype"])):
        return column
    with contextlib.suppress(pa.ArrowInvalid, pa.ArrowNotImplementedError):
        values = read_lists(column, wanted) if pa.types.is_list(wanted) else column.cast(wanted, safe=False)
        if values is not None:
            return values
    name = feature["name"]
    raise InvalidInput(f'column "{name}" is not a {feature["dtype"]}; cast it first', column=name)


def _as_kind(column: pa.ChunkedArray, feature: dict[str, Any]) -> pa.ChunkedArray:
    """Unlike `_as_input`, this keeps integers and time zones."""
    is_alike = input_type(logical_type(column.type)) == input_type(feature["dtype"])
    return decoded(column) if is_alike else _as_input(column, feature)


def _values(column: pa.ChunkedArray) -> np.ndarray:
    values = column.to_numpy()
    if column.null_count and values.dtype == object:
        return np.where(column.is_null().to_numpy(), np.nan, values)
    return values


def _integers(values: np.ndarray, name: str) -> np.ndarray:
    """Raises RowRefused for a fraction. A missing value must not turn the other rows of its batch into floats."""
    missing = np.isnan(values)
    wrong = np.flatnonzero(~missing & ((values != np.floor(values)) | (np.abs(values) >= 2**53)))
    if len(wrong):
        raise RowRefused(int(wrong[0]), f'the input "{name}" takes integers below 2^53, not {values[wrong[0]]}')
    whole = np.where(missing, 0, values).astype(np.int64)
    return np.where(missing, np.nan, whole.astype(object)) if missing.any() else whole
