"""A model's answers as a column. The model and its code travel with the query: executors need no Celeriac."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import numpy as np
import pandas as pd

from ...artifacts import plain_model
from ...artifacts.plain_model import PlainModel, chosen_classes
from ..lazy import F, LazyModule

if TYPE_CHECKING:
    from pyspark.sql import Column

# For longer sums, numpy is faster than an expression.
MOST_TERMS = 200

_cloudpickle = LazyModule("pyspark.cloudpickle")


def answers(
    estimator: Any,
    features: Sequence[Column],
    classes: int,
    *,
    threshold: float | None = None,
    positive: int | None = None,
    batch_rows: int | None = None,
) -> Column:
    """A struct of doubles: `answer` (a value, a cluster or a class's index) and `p0`, `p1`, … for the classes."""
    if _is_short_linear(estimator, features, classes):
        return _linear_answers(estimator.numbers, features, threshold, positive)
    fields = ["answer", *(f"p{index}" for index in range(classes))]

    def answer(x: np.ndarray) -> np.ndarray:
        if not classes:
            return estimator.predict(x).reshape(-1, 1)
        probabilities = estimator.predict_proba(x)
        return np.column_stack([chosen_classes(probabilities, threshold, positive), probabilities])

    def score(rows: pd.DataFrame) -> pd.DataFrame:
        x, step = rows.to_numpy(dtype=np.float64), batch_rows or max(1, len(rows))
        out = np.empty((len(x), len(fields)))
        for start in range(0, len(x), step):
            out[start : start + step] = answer(x[start : start + step])
        return pd.DataFrame(out, columns=fields)

    _cloudpickle.register_pickle_by_value(plain_model)
    scorer = F.pandas_udf(score, ", ".join(f"{name} double" for name in fields))
    return scorer(F.struct(*(feature.alias(f"x{index}") for index, feature in enumerate(features))))


def _is_short_linear(estimator: Any, features: Sequence[Column], classes: int) -> bool:
    numbers = estimator.numbers if isinstance(estimator, PlainModel) else {}
    is_simple = (numbers.get("kind"), numbers.get("link"), classes) == ("linear", "logistic", 2)
    return is_simple and 0 < len(features) <= MOST_TERMS


def _linear_answers(
    numbers: dict[str, Any], features: Sequence[Column], threshold: float | None, positive: int | None
) -> Column:
    """A logistic regression of two classes as an expression, so that executors start no Python."""
    margin = _add([feature * weight for feature, weight in zip(features, numbers["coefficients"])])
    second = 1 / (1 + F.exp(-(margin + numbers["intercepts"][0])))

    def answer(chance: Column) -> Column:
        chances = [1 - chance, chance]
        if threshold is None or positive is None:
            index = (chances[1] > chances[0]).cast("double")
        else:
            index = F.when(chances[positive] >= threshold, float(positive)).otherwise(1.0 - positive)
        return F.struct(index.alias("answer"), chances[0].alias("p0"), chances[1].alias("p1"))

    # A lambda names the sum, which the plan would otherwise repeat for each use.
    return F.transform(F.array(second), answer)[0]


def _add(terms: Sequence[Column]) -> Column:
    """A balanced sum, because Spark Connect limits the depth of a plan."""
    half = len(terms) // 2
    return _add(terms[:half]) + _add(terms[half:]) if half else terms[0]
