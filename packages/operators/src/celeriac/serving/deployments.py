"""Deployment artifacts: everything needed to serve a model, in one directory.

sidecar.json     name, signature, features, classes, chain (kinds and files), lineage
model.joblib     the estimator; model.json in its place for one of plain numbers, imported.<ending> for an upload
transform-<i>.json   the chain, in order
threshold.json   ends the chain if the sidecar has a threshold: workers that would ignore it cannot load this file
types.json       likewise, if a Python operator relies on types that older workers would not restore
scorer.json      the same without Python, where the model and its chain convert exactly; see `scorers`
sample.json      up to 50 raw rows and the extremes, with Python's answers, to check any other scorer against
outside.json     the hashes of the files that the user's code read from elsewhere, by path
"""

from __future__ import annotations

import functools
import json
import math
import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import numpy as np
import pyarrow as pa

from ..artifacts.long_integers import (
    LONG,
    build_exact_array,
    find_long_inputs,
    is_long,
    read_digits,
    read_integer,
)
from ..artifacts.model_signature import arrow_type, describe_list, spec_type
from ..artifacts.models import ModelArtifact, Scores, build_library_error
from ..artifacts.tables import SIDECAR_FILE, read_sidecar
from ..artifacts.transforms import TRANSFORM_FILE, apply_chain, parse
from ..errors import InvalidParams, OperatorError
from ..runtime.compat import parse_datetime, zip
from ..steps.libraries import describe_change
from ..steps.outside_files import OutsideFiles
from ..storage import commit, storage, strict_json, uris
from ..tabular.columns import label_text, with_columns
from ..transforms import Transform
from ..transforms.as_trained import AsTrained
from ..transforms.python_step import PythonStep
from .scorers import SCORER_FILE, NotNative, scorer_json
from .stored_sample import list_library_changes, repeats_sample

if TYPE_CHECKING:
    from ..context import Context
    from .explaining.explainer import Explainer

SAMPLE_FILE = "sample.json"
THRESHOLD_FILE = "threshold.json"
TYPES_FILE = "types.json"
OUTSIDE_FILE = "outside.json"
MAX_PROBLEMS = 20
SAMPLE_CELLS = 100_000  # of the sample, and of the extremes, at most
FLOAT32_OVERFLOW = 2.0**128 - 2.0**103  # from here on a double is infinite as a float32
# The part of ISO 8601 that the gateway takes as well (`check-rows.ts`); `fromisoformat` alone takes more.
_MOMENT = re.compile(r"\d{4}-\d{2}-\d{2}(?:[T ]\d{2}:\d{2}(?::\d{2}(?:\.\d{1,9})?)?(?:Z|[+-]\d{2}:\d{2})?)?", re.ASCII)


class Deployment:
    """A model with its chain of transforms, ready to answer requests."""

    def __init__(self, sidecar: dict[str, Any], model: ModelArtifact, chain: list[Transform]) -> None:
        self.name: str = sidecar["name"]
        self.signature: list[dict[str, Any]] = sidecar["signature"]["inputs"]
        self._input_names = frozenset(spec["name"] for spec in self.signature)
        rules = (sidecar.get("as_trained") or {}).get("columns", [])
        # These inputs take the day as it is written. In UTC, midnight in Berlin would fall on the day before.
        self.date_inputs = frozenset(rule["name"] for rule in rules if rule["as"] == "date")
        # Found again here, because the signatures of older versions do not mark them.
        numbers = {spec["name"] for spec in self.signature if spec["type"] == "number"}
        self.long_inputs = {name: kind for name, kind in find_long_inputs(model, chain).items() if name in numbers}
        # These take any number, and pass an integer on with all its digits.
        self.exact_inputs = {spec["name"] for spec in self.signature if spec.get("long")}.difference(self.long_inputs)
        self._model = model
        self._chain = chain
        self._outside = OutsideFiles({})
        self._changed_libraries: list[str] = []

    @classmethod
    def load(cls, uri: str, *, committed: bool = True) -> Deployment:
        """Reads a deployment. Raises ArtifactNotFound. `committed=False` reads one that is being written."""
        sidecar = read_sidecar(uri) if committed else json.loads(storage.read_bytes(uris.join(uri, SIDECAR_FILE)))
        outside = OutsideFiles(read_outside_files(uri, sidecar) if committed else {})
        chain = _load_chain(uri, sidecar["chain"], sidecar.get("as_trained"))
        if "imported" in sidecar:
            from ..imported.model import ImportedModel

            model: ModelArtifact = ImportedModel(uri, sidecar)
        else:
            model = ModelArtifact(uri, sidecar)
        for transform in chain:
            transform.load()
        model.estimator  # noqa: B018  loaded now, not at the first request
        loaded = cls(sidecar, model, chain)
        loaded._outside, loaded._changed_libraries = outside, list_changed_libraries(model, chain)
        if committed:
            loaded._check_stored_sample(uri)
        return loaded

    def _check_stored_sample(self, uri: str) -> None:
        """Raises InvalidInput if other versions of the libraries have changed the answers of the pickle."""
        changes = list_library_changes(self._model)
        if not changes:
            return
        if repeats_sample(self.predict, json.loads(storage.read_bytes(uris.join(uri, SAMPLE_FILE)))["rows"]):
            return
        # A Python operator may read the date or a file, so the libraries need not be the cause.
        if not any(isinstance(each, PythonStep) for each in self._chain) and not self._outside.list_changes():
            raise build_library_error("answers its stored sample differently", changes)
        self._changed_libraries = sorted({*self._changed_libraries, *changes})

    @property
    def changed(self) -> list[str]:
        """Describes the libraries and files that differ from the recorded ones. A file can change at any time."""
        return self._changed_libraries + self._outside.list_changes()

    @property
    def model(self) -> ModelArtifact:
        return self._model

    @property
    def chain(self) -> list[Transform]:
        """The steps from rows with the columns of the signature to the features of the model."""
        return self._chain

    @functools.cached_property
    def explainer(self) -> Explainer:
        """Raises NotExplainable."""
        from .explaining.explainer import Explainer

        return Explainer(self._model, self._chain)

    def predict(
        self, rows: list[Any], columns: list[str] | None = None, *, explain: bool = False
    ) -> list[dict[str, Any]]:
        """One answer per row: predict_result, and for classifiers predict_probability and probabilities by label."""
        table = self._to_table(rows, columns)
        if table.num_rows == 0:
            return []
        return self.answers(apply_chain(self._chain, table, serving=True), explain=explain)

    def answers(self, features: pa.Table, *, explain: bool = False) -> list[dict[str, Any]]:
        """Answers for a table that went through the chain already."""
        model = self._model
        x = model.matrix(features)
        self._require_float32(x)
        scores = model.score(x)
        self._require_finite(scores)
        answers = self._describe(scores)
        if explain:
            for answer, explanation in zip(answers, self.explainer.describe(x, scores), strict=True):
                answer["explanation"] = explanation
        return answers

    def _describe(self, scores: Scores) -> list[dict[str, Any]]:
        model, labels = self._model, scores.labels.tolist()
        if model.is_clustering:
            return [{"predict_result": label, "cluster": label} for label in labels]
        if scores.probabilities is None:
            return [{"predict_result": value} for value in labels]
        names, positive = [label_text(c) for c in model.classes], model.positive_index
        out = []
        for label, row in zip(labels, scores.probabilities.tolist(), strict=True):
            chance = row[positive] if positive is not None else max(row)
            probabilities = dict(zip(names, row, strict=True))
            out.append({"predict_result": label, "predict_probability": chance, "probabilities": probabilities})
        if model.has_points:
            for answer, points in zip(out, model.points(scores.probabilities).tolist(), strict=True):
                answer["predict_points"] = points
        return out

    def _require_float32(self, x: np.ndarray) -> None:
        """Raises InvalidParams for rows that trees cannot take. scikit-learn does too, with an error of no row."""
        if not self._model.takes_float32:
            return
        rows, columns = np.nonzero(np.abs(x) >= FLOAT32_OVERFLOW)
        if len(rows):
            names = self._model.features
            raise _row_problems(
                [
                    _problem(f"rows[{row}]", f'a number that the model can take as "{names[column]}"', repr(value))
                    for row, column, value in zip(rows, columns, x[rows, columns].tolist(), strict=True)
                ]
            )

    def _require_finite(self, scores: Scores) -> None:
        """Raises InvalidParams for rows whose numbers are so large that the model overflows: JSON has no infinity."""
        answers = scores.labels if self._model.is_regression else scores.probabilities
        if answers is None or np.isfinite(answers).all():
            return
        finite = np.isfinite(answers).reshape(len(answers), -1).all(axis=1)
        wanted = "a row for which the answer of the model is finite"
        raise _row_problems([_problem(f"rows[{row}]", wanted, "another") for row in np.flatnonzero(~finite)])

    def _to_table(self, rows: list[Any], columns: list[str] | None) -> pa.Table:
        problems: list[dict[str, Any]] = []
        if not isinstance(rows, list):
            raise InvalidParams("rows must be a list", details=[_problem("rows", "a list", _shown(rows))])
        if columns is None and (plain := self._to_float_table(rows)) is not None:
            return plain
        records = [self._record(row, columns, f"rows[{i}]", problems) for i, row in enumerate(rows)]
        values = {
            spec["name"]: [self._value(record, spec, i, problems) for i, record in enumerate(records)]
            for spec in self.signature
        }
        if problems:
            raise _row_problems(problems)
        return pa.table({spec["name"]: self._to_array(spec, values[spec["name"]]) for spec in self.signature})

    @functools.cached_property
    def _float_schema(self) -> pa.Schema | None:
        """None unless every input takes any finite number as it is."""
        is_plain = not self.long_inputs and all(
            spec["type"] == "number" and not any(map(spec.get, ("integer", "long", "list"))) for spec in self.signature
        )
        return pa.schema([(spec["name"], pa.float64()) for spec in self.signature]) if is_plain else None

    def _to_float_table(self, rows: list[Any]) -> pa.Table | None:
        """Converts complete rows of numbers in one step. Returns None for any others, which are read cell by cell."""
        schema = self._float_schema
        if not schema or not rows:
            return None
        if not all(type(row) is list and len(row) == len(schema) and {*map(type, row)} <= {int, float} for row in rows):
            return None
        try:
            values = np.array(rows, np.float64).ravel("F")
        except OverflowError:
            return None
        if not np.isfinite(values).all():
            return None
        cells, count = pa.array(values), len(rows)
        return pa.Table.from_arrays([cells.slice(at, count) for at in range(0, len(cells), count)], schema=schema)

    def _to_array(self, spec: dict[str, Any], values: list[Any]) -> pa.Array:
        if spec["name"] in self.exact_inputs:
            return build_exact_array(spec["name"], values)
        return pa.array(values, self.long_inputs.get(spec["name"]) or arrow_type(spec_type(spec)))

    def _record(
        self, row: Any, columns: list[str] | None, path: str, problems: list[dict[str, Any]]
    ) -> dict[str, Any] | None:
        if isinstance(row, dict):
            return row
        names = columns or [spec["name"] for spec in self.signature]
        if isinstance(row, list) and len(row) == len(names):
            return dict(zip(names, row, strict=True))
        got = f"a list of {len(row)}" if isinstance(row, list) else _shown(row)
        problems.append(_problem(path, f"an object, or a list of {len(names)} values", got))
        return None

    def _value(
        self, record: dict[str, Any] | None, spec: dict[str, Any], index: int, problems: list[dict[str, Any]]
    ) -> Any:
        """The value of one input, None when it is missing; what does not fit is added to `problems`."""
        name, wanted, path = spec["name"], spec["type"], f"rows[{index}].{spec['name']}"
        if record is None:
            return None
        value = record.get(name)
        if value is None or (isinstance(value, float) and math.isnan(value)):
            # An absent column counts as null, unless the row has an unknown key that may be its misspelt name.
            if not spec["nullable"] or (name not in record and not self._input_names.issuperset(record)):
                problems.append(_problem(path, wanted, "null" if name in record else "nothing"))
            return None
        if spec.get("list"):
            if isinstance(value, list) and all(_is_item(item, spec) for item in value):
                return [float(item) if type(item) is int else item for item in value]
            problems.append(_problem(path, describe_list(spec), _shown(value)))
            return None
        if wanted == "datetime":
            moment = self._moment(value, path, problems)
            return moment.replace(tzinfo=None) if moment and name in self.date_inputs else moment
        if name in self.long_inputs:
            if (whole := read_integer(value, self.long_inputs[name])) is None:
                problems.append(_long_problem(path, spec, value))
            return whole
        if name in self.exact_inputs and (whole := read_digits(value)) is not None:
            return whole
        is_number = isinstance(value, (int, float)) and not isinstance(value, bool) and _is_double(value)
        fits = {"string": isinstance(value, str), "boolean": isinstance(value, bool), "number": is_number}[wanted]
        if not fits:
            problems.append(_problem(path, wanted, _shown(value)))
            return None
        if spec.get("integer") and not (float(value).is_integer() and abs(value) < 2**53):
            problems.append(_problem(path, "integer", _shown(value)))
            return None
        return float(value) if is_number else value

    @staticmethod
    def _moment(value: Any, path: str, problems: list[dict[str, Any]]) -> Any:
        try:
            if _MOMENT.fullmatch(value) is None:
                raise ValueError(value)
            return parse_datetime(value)
        except (TypeError, ValueError):
            problems.append(_problem(path, "datetime", _shown(value)))
            return None


def read_outside_files(uri: str, sidecar: dict[str, Any]) -> dict[str, str]:
    if OUTSIDE_FILE not in sidecar.get("files", ()):
        return sidecar.get("outside_files") or {}  # A model that was loaded from a version has them here.
    return json.loads(storage.read_bytes(uris.join(uri, OUTSIDE_FILE)))


def list_changed_libraries(model: ModelArtifact, chain: list[Transform]) -> list[str]:
    parts = [each for each in chain if isinstance(each, PythonStep)]
    parts += [model.estimator.stored] if model.is_object else []
    changes = {change for part in parts for change in part.changed}
    # An imported pickle has no environment. Versions from before the seal keep their plain answers.
    if "imported" in model.sidecar and OUTSIDE_FILE in model.sidecar["files"] and not model.estimator.pyfunc:
        recorded, found = model.sidecar["library_version"], model.estimator.version
        changes |= {describe_change(model.estimator.library, recorded, found)} if found != recorded else set()
    return sorted(changes)


def warn_of_changes(ctx: Context, changed: list[str], sidecar: dict[str, Any]) -> None:
    """Raises OperatorError instead if the version is strict."""
    if not changed:
        return
    message = (
        f"the model may answer differently than it did, because {'; '.join(changed[:10])}. Restore that, or retrain"
    )
    if sidecar.get("signature", {}).get("strict"):
        raise OperatorError(message)
    ctx.warn("version_changed", message)


def _load_chain(uri: str, files: list[str], as_trained: dict[str, Any] | None) -> list[Transform]:
    """The reading rules are in the sidecar and not in a file of the chain, so older workers can still load it."""
    chain = [
        parse(storage.read_bytes(uris.join(uri, name))) for name in files if name not in (THRESHOLD_FILE, TYPES_FILE)
    ]
    return [AsTrained(as_trained), *chain] if as_trained else chain


def write_deployment(
    place: str,
    model: ModelArtifact,
    chain_uris: list[str],
    sidecar: dict[str, Any],
    sample: pa.Table,
    runtime: str = "auto",
    draw_extremes: Callable[[Deployment], pa.Table] | None = None,
    hash_outside_files: Callable[[], dict[str, str]] | None = None,
) -> tuple[Deployment, list[pa.Table]]:
    """Copies model and chain into `place`, and answers the sample with the copy. Returns it, the sample and extremes.

    `runtime`: `auto` adds a `scorer.json` where that is exact, `native` raises InvalidParams where it is not, `python`
    adds none. The sidecar's `scorer` is {"file": its name or null, "reason": why there is none}.
    """
    if model.uri != place:
        storage.write_bytes(uris.join(place, model.file), storage.read_bytes(uris.join(model.uri, model.file)))
    files, sources = [], []
    for index, uri in enumerate(chain_uris):
        files.append(f"transform-{index}.json")
        content = storage.read_bytes(uris.join(uri, TRANSFORM_FILE))
        storage.write_bytes(uris.join(place, files[-1]), content)
        if isinstance(transform := parse(content), PythonStep):
            sources.append(transform.state["source"])
    if any(source.get("frames") or source.get("python_types") for source in sources):
        files.append(TYPES_FILE)
        storage.write_bytes(uris.join(place, TYPES_FILE), strict_json.dumps({"kind": "python_types", "state": {}}))
    scorer = _write_scorer(place, model, files, sidecar, runtime)
    if (threshold := model.sidecar.get("threshold")) is not None:
        files.append(THRESHOLD_FILE)
        guard = {"kind": "decision_threshold", "state": {"threshold": threshold}}
        storage.write_bytes(uris.join(place, THRESHOLD_FILE), strict_json.dumps(guard))
    inherited = (
        "task",
        "algorithm",
        "library",
        "library_version",
        "features",
        "target",
        "positive",
        "classes",
    )
    whole = {
        "format": 1,
        "type": "Deployment",
        **{key: model.sidecar.get(key) for key in inherited},
        **({"declared_inputs": declared} if (declared := model.sidecar.get("declared_inputs")) else {}),
        "chain": files,
        "files": [model.file, *files, SAMPLE_FILE, *([scorer["file"]] if scorer["file"] else [])],
        "runtime": runtime,
        "scorer": scorer,
        "created_at": commit.utc_now(),
        **sidecar,
    }
    whole["files"] += [OUTSIDE_FILE] if hash_outside_files else []
    storage.write_bytes(uris.join(place, SIDECAR_FILE), strict_json.dumps(whole))
    deployment = Deployment.load(place, committed=False)
    parts = [sample] if draw_extremes is None else [sample, draw_extremes(deployment)]
    answered = {"format": 1, "rows": _answer_rows(deployment, sample)}
    if draw_extremes is not None and scorer["file"]:
        answered["extremes"] = _answer_rows(deployment, parts[1])
    storage.write_bytes(uris.join(place, SAMPLE_FILE), strict_json.dumps(answered))
    if hash_outside_files:
        storage.write_bytes(uris.join(place, OUTSIDE_FILE), strict_json.dumps(hash_outside_files()))
    return deployment, parts


def _answer_rows(deployment: Deployment, table: pa.Table) -> list[dict[str, Any]]:
    rows, columns = build_requests(table, deployment.signature), [spec["name"] for spec in deployment.signature]
    answers = deployment.predict(rows)
    return [{"input": {c: row.get(c) for c in columns}, "output": out} for row, out in zip(rows, answers, strict=True)]


def build_requests(table: pa.Table, inputs: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """The rows as a gateway passes them on: inputs that are marked `long` have their long integers as text."""
    long = [spec["name"] for spec in inputs if spec.get("long")]
    return [row | {name: str(row[name]) for name in long if is_long(row[name])} for row in request_rows(table)]


def request_rows(table: pa.Table) -> list[dict[str, Any]]:
    """The rows as a caller writes them in JSON: a float32 is 0.7, not 0.699999988079071."""
    short = {f.name: table[f.name].cast(pa.string()).cast(pa.float64()) for f in table.schema if f.type == pa.float32()}
    return [strict_json.plain(row) for row in with_columns(table, short).to_pylist()]


def _write_scorer(
    place: str, model: ModelArtifact, files: list[str], sidecar: dict[str, Any], runtime: str
) -> dict[str, Any]:
    if runtime == "python":
        return {"file": None, "reason": "the deployment asked for Python"}
    try:
        chain = _load_chain(place, files, sidecar.get("as_trained"))
        content = scorer_json(model, chain, sidecar["signature"]["inputs"])
    except OperatorError:
        raise
    except Exception as problem:  # an estimator with other attributes than those of its type is Python's, too
        reason = str(problem) if isinstance(problem, NotNative) else f"{type(problem).__name__}: {problem}"
        if runtime == "native":
            raise InvalidParams(f"runtime native: {reason}; choose auto or python") from problem
        print(f"no native scorer, Python serves the model: {reason}")
        return {"file": None, "reason": reason}
    storage.write_bytes(uris.join(place, SCORER_FILE), content)
    print(f"native scorer: {len(content)} bytes")
    return {"file": SCORER_FILE, "reason": None}


def _row_problems(problems: list[dict[str, Any]]) -> InvalidParams:
    first = problems[0]
    more = f" and {len(problems) - 1} more" if len(problems) > 1 else ""
    return InvalidParams(
        f"{first['path']}: expected {first['expected']}, got {first['got']}{more}",
        details=problems[:MAX_PROBLEMS],
    )


def _problem(path: str, expected: str, got: str) -> dict[str, Any]:
    return {"path": path, "expected": expected, "got": got}


def _long_problem(path: str, spec: dict[str, Any], value: Any) -> dict[str, Any]:
    if not isinstance(value, (int, float)) or abs(value) < LONG:
        return _problem(path, "integer", _shown(value))
    advice = "" if spec.get("long") else " (deploy the model again first: this version takes only numbers)"
    return _problem(path, f"the digits as text{advice}", "a number beyond 2^53")


def _is_item(item: Any, spec: dict[str, Any]) -> bool:
    if item is None:
        return not spec.get("integer")  # It would turn the lists of the whole batch into floats.
    if type(item) in (int, float) and spec["type"] == "number":
        return _is_double(item) and not (spec.get("integer") and (item % 1 or abs(item) >= LONG))
    return {str: "string", bool: "boolean"}.get(type(item)) == spec["type"]


def _is_double(value: float) -> bool:
    try:
        return math.isfinite(value)
    except OverflowError:  # a whole number of hundreds of digits
        return False


def _shown(value: Any) -> str:
    text = json.dumps(value, ensure_ascii=False)
    return text if len(text) <= 100 else text[:99] + "…"
