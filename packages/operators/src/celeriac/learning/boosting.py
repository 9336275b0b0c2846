"""What histogram boosting, LightGBM and XGBoost share: raw features, early stopping, progress and importances."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import numpy as np
import pyarrow as pa
from sklearn.model_selection import train_test_split

from ..context import Context
from ..errors import InvalidInput
from ..tabular.columns import is_numeric, is_text, logical_type, require
from ..tabular.features import Feature, frequent_categories
from .estimators import Relabelled
from .importances import importance_chart, importances
from .supervised import Fitted, train
from .training import FLOAT32_MAX, TrainingSet, distinct_labels, require_float32, require_split, training_set


def train_boosted(ctx: Context, fit: Callable[[Context, TrainingSet], Fitted], library: str = "scikit-learn") -> None:
    params = ctx.params
    ctx.progress(0, params["n_estimators"], "reading")
    require(ctx.table(0).schema.empty_table(), params["categorical_cols"] or [], "categorical column")
    data = training_set(ctx, params["task"], describe=lambda name, column: _raw_feature(ctx, name, column))
    require_float32(data)
    if data.task == "regression" and np.abs(data.y).max() > FLOAT32_MAX:
        raise InvalidInput(f'label column "{params["y_col"]}" has values beyond ±{FLOAT32_MAX:.2g}; scale it first')
    if params["n_iter_no_change"] is not None:
        require_split(data, params["validation_fraction"], params["y_col"], "n_iter_no_change")
    train(ctx, data, fit, steps=params["n_estimators"], library=library)


def _raw_feature(ctx: Context, name: str, column: pa.ChunkedArray) -> Feature:
    feature: Feature = {"name": name, "dtype": logical_type(column.type), "nullable": True}
    if not is_text(column.type) and not is_numeric(column.type):
        raise InvalidInput(
            f'feature "{name}" is {feature["dtype"]}; convert it to numbers (algo_local_date_parts) or leave it '
            "out of x_cols",
            column=name,
        )
    if column.null_count == len(column):
        raise InvalidInput(f'feature "{name}" is missing in every row; leave it out of x_cols', column=name)
    if is_text(column.type) or name in (ctx.params["categorical_cols"] or []):
        feature["categories"], others = frequent_categories(column, ctx.params["max_categories"])
        if others:
            print(
                f'warning: feature "{name}" has more values than max_categories; its {others} rarest count as missing'
            )
    return feature


def categorical(data: TrainingSet) -> list[int]:
    return [index for index, feature in enumerate(data.features) if "categories" in feature]


def set_aside(ctx: Context, data: TrainingSet) -> tuple[TrainingSet, TrainingSet | None]:
    """The rows to fit, and with early stopping those that tell when to stop.

    Labels become their indexes. XGBoost takes no others, and LightGBM 4.7 does not encode those of the rows set aside.
    """
    if data.task != "regression":
        data = data._replace(y=np.searchsorted(_classes(data), data.y))
    if ctx.params["n_iter_no_change"] is None:
        return data, None
    fitted, aside = train_test_split(
        np.arange(len(data.y)),
        test_size=ctx.params["validation_fraction"],
        stratify=None if data.task == "regression" else data.y,
        random_state=ctx.params["random_state"],
    )
    if data.task != "regression" and len(np.unique(data.y[fitted])) < len(np.unique(data.y)):
        raise ctx.invalid("validation_fraction", "sets all rows of a label aside; lower it")
    return data.take(fitted), data.take(aside)


def _classes(data: TrainingSet) -> np.ndarray:
    return np.array(distinct_labels(data.y), dtype=data.y.dtype)


def report_round(ctx: Context, number: int) -> None:
    rounds = ctx.params["n_estimators"]
    ctx.progress(number, rounds, f"round {number} of {rounds}")


def boosted_model(model: Any, data: TrainingSet, rounds: int, version: str) -> Fitted:
    """A model of LightGBM or XGBoost with its labels, and each feature's share of the gain of all splits."""
    estimator = model if data.task == "regression" else Relabelled(model, _classes(data))
    gains = model.feature_importances_
    listed = importances(gains / (gains.sum() or 1), data.names)
    facts = {"summary": {"importances": listed}, "library_version": version}
    return Fitted(estimator, {"rounds": rounds}, [importance_chart(listed)], facts)
