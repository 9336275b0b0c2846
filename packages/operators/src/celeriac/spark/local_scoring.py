"""Scores on the executors with the code of the local operator, for the models that Spark has no expressions for."""

from __future__ import annotations

import copy
import importlib
import importlib.util
import re
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast

import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..data.permissions import require_language
from ..errors import AlgorithmNotFound, InvalidInput
from ..serving.model_preparation import Plan
from ..serving.table_scoring import score, with_answers
from ..storage import storage, uris
from ..tabular.batches import rebatch
from ..tabular.columns import with_columns
from ..transforms.python_step import PythonStep
from .columns import column, shape, spark_type
from .lazy import T
from .shipping import map_batches

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

# Spark Connect refuses a query of more than 128 MiB, and the model is part of the query.
CONNECT_MODEL_BYTES = 120 << 20
# scikit-learn pickles its version with each estimator.
_SAVED_VERSION = re.compile(rb"_sklearn_version.{1,16}?(\d+\.\d+[0-9a-z.]*)", re.DOTALL)


@dataclass
class Scorer:
    """What an executor needs. It holds the model's file, so executors' Pythons need no access to the store."""

    sidecar: dict[str, Any]
    file: str
    content: bytes
    params: dict[str, Any]
    features: Plan
    extras: list[Plan]
    kept: list[str]
    inputs: list[str]
    output: pa.Schema

    def __call__(self, batches: Iterator[pa.RecordBatch]) -> Iterator[pa.RecordBatch]:
        with tempfile.TemporaryDirectory(prefix="celeriac-model-") as folder:
            Path(folder, self.file).write_bytes(self.content)
            model = self._open(uris.from_path(Path(folder)))
            tables = (pa.Table.from_batches([batch]).rename_columns(self.inputs) for batch in batches)
            for table in rebatch(tables, self.params["batch_rows"]):
                if (scored := self._score(model, table)) is not None:
                    yield from scored.rename_columns(self.output.names).cast(self.output).to_batches()

    def _open(self, uri: str) -> ModelArtifact:
        if "imported" not in self.sidecar:
            return ModelArtifact(uri, self.sidecar | {"files": [self.file]})
        from ..imported.model import ImportedModel

        return ImportedModel(uri, self.sidecar)

    def _score(self, model: ModelArtifact, table: pa.Table) -> pa.Table | None:
        prepared, rows = self.features.apply(table)
        if not prepared.num_rows:
            return None
        labels, probabilities = model.score(model.matrix(prepared), self.params["threshold"])
        beside = pass_columns(table if rows is None else table.take(rows), self.extras, self.kept)
        ctx = cast(Context, SimpleNamespace(params=self.params))
        return with_answers(ctx, model, beside, labels, probabilities)[0]


def pass_columns(table: pa.Table, extras: list[Plan], kept: list[str]) -> pa.Table:
    made = [plan.apply(table)[0] for plan in extras]
    return with_columns(table, {name: part.column(name) for part in made for name in part.column_names}).select(kept)


def score_rows(
    ctx: Context, model: ModelArtifact, frame: DataFrame, features: Plan, extras: list[Plan], kept: list[str]
) -> tuple[DataFrame, dict[str, Any]]:
    """The scored frame and the facts of its sidecar. Compute it inside `shipping.executor_errors`."""
    _require_runnable(ctx, model, [features, *extras])
    content = storage.read_bytes(uris.join(model.uri, model.file))
    if ctx.spark_connect and len(content) > CONNECT_MODEL_BYTES:
        raise InvalidInput(
            f"the model has {len(content) >> 20} MiB, and Spark Connect can send {CONNECT_MODEL_BYTES >> 20}; "
            "run this operator as a job, or use algo_local_model_predict"
        )
    versions = _find_versions(model)
    needed = {*kept, *(name for plan in [features, *extras] for name in plan.inputs)}
    inputs = [name for name in frame.columns if name in needed]
    # On a table without rows the local operator checks the parameters, and gives the columns and their types.
    # It gets copies, because a Python step that has run holds its program, which cannot be pickled.
    beside = pass_columns(shape(frame), copy.deepcopy(extras), kept)
    empty, facts = with_answers(ctx, model, beside, *score(ctx, model, []))
    # Spark 3.5 parses the names of the columns that it maps, so they are numbered meanwhile.
    output = pa.schema([(f"c{index}", _plain_type(field.type)) for index, field in enumerate(empty.schema)])
    scorer = Scorer(model.sidecar, model.file, content, ctx.params, features, extras, kept, inputs, output)
    numbered = frame.select(*(column(name).alias(f"c{index}") for index, name in enumerate(inputs)))
    schema = T.StructType([T.StructField(field.name, spark_type(field.type)) for field in output])
    return map_batches(numbered, scorer, schema, versions).toDF(*empty.column_names), facts


def _plain_type(kind: pa.DataType) -> pa.DataType:
    kind = kind.value_type if pa.types.is_dictionary(kind) else kind
    return pa.string() if pa.types.is_large_string(kind) or pa.types.is_null(kind) else kind


def _require_runnable(ctx: Context, model: ModelArtifact, plans: list[Plan]) -> None:
    steps = [step.transform for plan in plans for step in plan.steps if isinstance(step.transform, PythonStep)]
    if "requirements" in model.sidecar.get("imported", {}) or any(step.state["requirements"] for step in steps):
        raise InvalidInput(
            "the model needs a Python environment of its own, which Spark's executors cannot build; "
            "use algo_local_model_predict"
        )
    if steps or model.is_object:
        require_language(ctx, "prepare", "python")


def require_own_version(ctx: Context, model: ModelArtifact) -> None:
    """Another scikit-learn may fail to load a model or change its answers.

    An imported model is refused. A trained one only gets a warning, because documents in use rely on scoring it.
    """
    # Through Spark Connect this is the worker's own Python, which the local operator would use too.
    if ctx.spark_connect or not _is_pickled(model):
        return
    if "imported" in model.sidecar:
        recorded = model.sidecar["library_versions"]
        accepted = [recorded[name] for name in ("scikit_learn", "trained_with") if name in recorded]
    else:
        found = _SAVED_VERSION.search(storage.read_bytes(uris.join(model.uri, model.file)))
        accepted = [found[1].decode()] if found else []
    installed = importlib.import_module("sklearn").__version__ if importlib.util.find_spec("sklearn") else "none"
    if not accepted or installed in accepted:
        return
    message = (
        f"the model needs scikit-learn {accepted[0]}, but {sys.executable} on the cluster has {installed}; "
        f"install scikit-learn=={accepted[0]} on every machine of the cluster, or use the local operator"
    )
    if "imported" in model.sidecar or installed == "none":
        raise AlgorithmNotFound(message)
    ctx.warn("library_version", message)


def _is_pickled(model: ModelArtifact) -> bool:
    return model.file.endswith((".joblib", ".skops"))


def _find_versions(model: ModelArtifact) -> dict[str, str]:
    """The libraries that executors need in this process's version, to give the same answers."""
    estimator, modules = model.estimator, {"sklearn"} if _is_pickled(model) else set()
    if model.is_object:
        return {}  # It checks its libraries wherever it is loaded.
    if "imported" in model.sidecar:
        modules.add(estimator.library.replace("scikit-learn", "sklearn"))
    else:
        library = type(getattr(estimator, "wrapped", estimator)).__module__.partition(".")[0]
        modules |= {library} & {"xgboost", "lightgbm"}
    return {name: importlib.import_module(name).__version__ for name in sorted(modules)}
