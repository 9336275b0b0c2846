"""Evaluates a scored table by the kind of model that scored it."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..learning.training import guessed_task
from ..preparing.labelled_rows import leave_out_unlabelled, settle_label
from ..tabular.columns import labels, require
from . import algo_local_model_2c_eval, algo_local_model_mc_eval, algo_local_regression_eval

EVALUATIONS = {
    "binary_classification": algo_local_model_2c_eval.run,
    "multiclass_classification": algo_local_model_mc_eval.run,
    "regression": algo_local_regression_eval.run,
}


def run(ctx: Context) -> None:
    settle_label(ctx)
    task = task_of(ctx, leave_out_unlabelled(ctx).read)
    print(f"evaluating a {task.replace('_', ' ')}")
    EVALUATIONS[task](ctx)


def task_of(ctx: Context, read_labels: Callable[[], pa.Table]) -> str:
    """The task of the model that scored the table; without one, what the label column looks like.

    A positive label that is given makes it binary: that label against the others.
    """
    task = ctx.table(0).sidecar.get("task")
    if task == "clustering":
        raise InvalidInput(
            "a cluster model scored the table; evaluate it with algo_local_cluster_eval or its Spark equivalent"
        )
    if task not in EVALUATIONS:
        table = read_labels()
        require(table, [ctx.params["y_col"]], "label column")
        task = guessed_task(table, ctx.params["y_col"])
        if task == "classification":
            is_binary = len(np.unique(labels(table, ctx.params["y_col"]))) <= 2
            task = "binary_classification" if is_binary else "multiclass_classification"
    if task == "multiclass_classification" and ctx.params["pre_value"] is not None:
        return "binary_classification"
    return task
