"""Evaluates a scored table by the kind of model that scored it, on Spark."""

from __future__ import annotations

import pyarrow as pa

from ..context import Context
from ..preparing.labelled_rows import settle_label
from ..spark.ml.checked_columns import label_counts
from ..spark.tables import read_unordered
from . import algo_dc_model_2c_eval, algo_dc_model_mc_eval, algo_dc_regression_eval
from .algo_local_model_eval import task_of

EVALUATIONS = {
    "binary_classification": algo_dc_model_2c_eval.run,
    "multiclass_classification": algo_dc_model_mc_eval.run,
    "regression": algo_dc_regression_eval.run,
}


def run(ctx: Context) -> None:
    settle_label(ctx)
    target = ctx.params["y_col"]
    task = task_of(
        ctx, lambda: pa.table({target: label_counts(read_unordered(ctx), target, source=ctx.table(0))["label"]})
    )
    print(f"evaluating a {task.replace('_', ' ')}")
    EVALUATIONS[task](ctx)
