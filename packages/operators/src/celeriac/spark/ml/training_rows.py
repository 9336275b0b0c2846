"""A table as the estimators of spark.ml take it, and what every trainer records of its model."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np
import pyarrow as pa

from ...context import Context
from ...learning import training
from ...learning.verdicts import warn_of_similar_labels
from ..columns import column, shape
from ..lazy import F, LazyModule
from ..session import session
from ..tables import read_unordered
from .checked_columns import index_in, label_counts, number, number_ranges, require_few, weight_column
from .parameters import Shape
from .regression_report import error_measures

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

ACCURACY = "sum(if(prediction = label, weight, 0)) / sum(weight)"

ml_functions = LazyModule("pyspark.ml.functions")


class TrainingRows(NamedTuple):
    """The frame has `x` (an array), `features` (the same as a vector), `label` (a class's index, or a number),
    `weight` (of weight_col) and `fit_weight` (that times the weight of the class)."""

    frame: DataFrame
    features: list[dict[str, str]]
    classes: list[Any] | None  # None for a regression
    positive: Any
    fit_weight: float | None  # of all rows of a classification
    shape: Shape

    @property
    def names(self) -> list[str]:
        return [feature["name"] for feature in self.features]


def training_rows(ctx: Context, task: str = "classification", *, for_trees: bool = False) -> TrainingRows:
    """Reads input 0 by x_cols, y_col, weight_col and class_weight. Raises InvalidInput and InvalidParams."""
    source, frame, target = ctx.table(0), read_unordered(ctx), ctx.params["y_col"]
    rows, weight_name = source.rows, ctx.params["weight_col"]
    names = training.feature_names(ctx, shape(frame), rows)
    number_ranges(frame, names, limit=training.FLOAT32_MAX if for_trees else training.SQUARE_MAX, source=source)
    weight = weight_column(frame, weight_name, source=source)
    given = None if weight_name is None else weight
    counts = None if task == "regression" else label_counts(frame, target, weight=given, source=source)
    if task == "auto":
        task = training.guessed_task(pa.table({target: counts["label"]}), target)
        print(f"{task}, inferred from the label column")
    if task == "regression":
        _check_regression(ctx, frame)
        label, fit_weight, classes, positive, total = number(target), weight, None, None, None
    else:
        classes, positive, factors = _classes(ctx, counts)
        label = index_in(classes, column(target))
        # Spark 3.5 would resolve the index of `array[label]` against the aliases of the select below.
        fit_weight = weight * F.get(F.lit(factors.tolist()), label)
        total = float(factors @ counts["weight"].to_numpy())
    # Our scorers, like scikit-learn's trees, compare float32. Trees that learn from the same numbers convert exactly.
    x = F.array(*(number(name).cast("float").cast("double") if for_trees else number(name) for name in names))
    made = {"x": x, "features": vector(x), "label": label.cast("double"), "weight": weight, "fit_weight": fit_weight}
    selected = frame.select(*(value.alias(name) for name, value in made.items()))
    features = training.feature_specs(shape(frame), names)
    return TrainingRows(selected, features, classes, positive, total, Shape(rows, len(names), classes is None))


def vector(array: Column) -> Column:
    return ml_functions.array_to_vector(array)


def training_measures(data: TrainingRows, predicted: DataFrame) -> dict[str, float | None]:
    """How the model does on its training rows; `predicted` is their frame with a `prediction`."""
    if data.classes is not None:
        [[accuracy]] = predicted.selectExpr(ACCURACY).collect()
        return {"train_accuracy": accuracy}
    measured = error_measures(predicted.selectExpr("0 AS key", "label AS truth", "prediction", "weight"))[0]
    return {f"train_{name}": measured[name] for name in ("r2", "mae", "rmse")}


def model_facts(
    ctx: Context, features: Sequence[dict[str, str]], compat: list[dict[str, Any]], **facts: Any
) -> dict[str, Any]:
    return training.origin_facts(ctx, list(features), "spark.ml", session(ctx).version) | {"compat": compat, **facts}


def label_facts(data: TrainingRows) -> dict[str, Any]:
    task = "regression" if data.classes is None else training.class_task(data.classes)
    return {"task": task, "classes": data.classes, "positive": data.positive}


def _check_regression(ctx: Context, frame: DataFrame) -> None:
    for name in ("pre_value", "class_weight"):
        if ctx.params.get(name) is not None:
            raise ctx.invalid(name, "a regression has no classes")
    training.target_values(shape(frame), ctx.params["y_col"])
    number_ranges(frame, [ctx.params["y_col"]], "label column", training.SQUARE_MAX, source=ctx.table(0))


def _classes(ctx: Context, counts: pa.Table) -> tuple[list[Any], Any, np.ndarray]:
    """The labels, the positive one, and the weight of each. The local checks see one row per label."""
    target, weights = ctx.params["y_col"], counts["weight"].to_numpy()
    values = training.class_values(pa.table({target: counts["label"]}), target)
    require_few(counts, target)
    rows = dict(zip(values.tolist(), counts["rows"].to_pylist()))
    classes, positive = training.class_labels(ctx, training.TrainingSet([], np.empty(0), values, weights), rows)
    warn_of_similar_labels(ctx, rows)
    given, factors = ctx.params.get("class_weight"), np.ones(len(classes))
    if given == "balanced":
        np.divide(weights.sum(), len(classes) * weights, out=factors, where=weights > 0)
    elif isinstance(given, dict):
        of_label = training.class_weights(ctx, classes)
        factors[:] = [of_label.get(label, 1) for label in classes]
    return classes, positive, factors
