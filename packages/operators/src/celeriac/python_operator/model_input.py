"""Lets a step's code predict with a Model input, exactly as the predict operator does."""

from __future__ import annotations

import functools
import io
from collections.abc import Callable
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.inherited_notes import inherit_marks
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..environments import Callback
from ..errors import InvalidInput
from ..execution.scratch import scratch_of
from ..steps.models import ModelPort
from ..storage import storage, uris
from ..tabular.columns import normalised

ROW_COLUMN = "__celeriac_row"
_DOUBTS = ("missing_input", "out_of_range", "time_zone", "unknown_categories", "version_changed")


def open_model_port(ctx: Context, port: int) -> ModelPort:
    tables = [each["index"] for each in ctx.ports("inputs") if each["type"] == "Table" and ctx.has_input(each["index"])]
    return ModelPort(Callback(open_predictor(ctx, port, tables)), Callback(functools.partial(_fetch_object, ctx, port)))


def _fetch_object(ctx: Context, port: int) -> Callable[[], Any]:
    """A function that loads the model's object in the step's process."""
    from ..imported.objects.archive import read_archive
    from ..imported.objects.host import open_here

    model = ModelArtifact((ctx.reference(port) or {})["uri"])
    if not model.is_object:
        raise InvalidInput("only an object that a Python step has returned can be unwrapped; use model.predict(frame)")
    archive = read_archive(io.BytesIO(storage.read_bytes(uris.join(model.uri, model.sidecar["imported"]["file"]))))
    return functools.partial(open_here, archive.manifest, archive.content)


def open_predictor(ctx: Context, port: int, tables: list[int]) -> Callable[[pa.Table], pa.Table]:
    """Rows are taken to be as far prepared as the first of the wired `tables`, so no transform is applied twice."""

    def predict(table: pa.Table) -> pa.Table:
        numbers = pa.array(np.arange(table.num_rows))
        facts = {"transforms": ctx.table(tables[0]).transforms if tables else []}
        # The rows may come from any of the inputs.
        facts |= inherit_marks(
            "algo_local_append", {}, [ctx.table(each).sidecar for each in tables], [], table.column_names
        )
        with ctx.hold(scratch_of).briefly() as scratch:
            rows = scratch.table(normalised(table).append_column(ROW_COLUMN, numbers), facts)
            made = scratch.run(
                "algo_local_model_predict", {"keep_cols": [ROW_COLUMN]}, rows, ctx.reference(port), warnings=_DOUBTS
            )
            answers = TableArtifact(made["0"]["uri"]).read()
        # Rows that the model's preparation drops get missing answers.
        return answers.take(pc.index_in(numbers, answers[ROW_COLUMN])).drop_columns([ROW_COLUMN])

    return predict
