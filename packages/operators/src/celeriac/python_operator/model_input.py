"""Lets a step's code predict with a Model input, exactly as the predict operator does."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.tables import TableArtifact
from ..context import Context
from ..execution.scratch import scratch_of
from ..tabular.columns import normalised

ROW_COLUMN = "__celeriac_row"


def open_predictor(ctx: Context, port: int, tables: list[int]) -> Callable[[pa.Table], pa.Table]:
    """Rows are taken to be as far prepared as the first of the wired `tables`, so no transform is applied twice."""

    def predict(table: pa.Table) -> pa.Table:
        numbers = pa.array(np.arange(table.num_rows))
        facts = {"transforms": ctx.table(tables[0]).transforms if tables else []}
        with ctx.hold(scratch_of).briefly() as scratch:
            rows = scratch.table(normalised(table).append_column(ROW_COLUMN, numbers), facts)
            made = scratch.run("algo_local_model_predict", {"keep_cols": [ROW_COLUMN]}, rows, ctx.reference(port))
            answers = TableArtifact(made["0"]["uri"]).read()
        # Rows that the model's preparation drops get missing answers.
        return answers.take(pc.index_in(numbers, answers[ROW_COLUMN])).drop_columns([ROW_COLUMN])

    return predict
