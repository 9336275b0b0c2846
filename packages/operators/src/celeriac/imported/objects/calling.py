"""Calls a user's object with rows in the form that it was trained on, and turns its answers into plain values."""

from __future__ import annotations

import copy
import importlib
from collections.abc import Callable
from typing import Any, NamedTuple, TypedDict

import numpy as np
import pandas as pd
import pyarrow as pa

from ...dataframes.frame_notes import Notes
from ...dataframes.frame_packing import build_frame
from ...runtime.compat import zip
from ..pyfunc.answers import TOLERANCE, Scales, are_close
from ..pyfunc.values import split_rows


class Layout(TypedDict):
    form: str
    features: list[str]
    padded: list[str]  # All columns in order, if the object insists on some that it does not use. Those are NaN.
    notes: Notes


class Answers(NamedTuple):
    values: list[Any]
    probabilities: list[list[float]] | None


def _to_array(frame: pd.DataFrame) -> Any:
    values = frame.to_numpy(copy=True)
    if values.dtype == object and all(map(pd.api.types.is_numeric_dtype, frame.dtypes)):
        return frame.to_numpy(np.float64, na_value=np.nan)
    return values


FORMS: dict[str, Callable[[pd.DataFrame], Any]] = {
    "frame": lambda frame: frame.copy(),
    "series": lambda frame: frame.iloc[:, 0].copy(),
    "list": lambda frame: frame.iloc[:, 0].tolist(),
    "array": _to_array,
    "records": lambda frame: frame.to_dict("records"),
    "polars": lambda frame: importlib.import_module("polars").from_pandas(frame),
}
ONE_COLUMN_FORMS = ("series", "list")


def build_input(layout: Layout, rows: pa.Table) -> pd.DataFrame:
    frame = build_frame(rows.select(layout["features"]), layout["notes"])
    return frame.reindex(columns=layout["padded"]) if layout["padded"] else frame


def ask(model: Any, layout: Layout, rows: pa.Table) -> Answers:
    return ask_frame(model, layout["form"], build_input(layout, rows))


def ask_frame(model: Any, form: str, frame: pd.DataFrame) -> Answers:
    """Each method gets its own copy, because it may change its input. The label always comes from `predict`."""
    model, make_input = _share_transforms(model, lambda: FORMS[form](frame))
    # The `predict` of an XGBoost booster takes only a DMatrix.
    predict = model.inplace_predict if hasattr(type(model), "inplace_predict") else model.predict
    values = split_rows(predict(make_input()), len(frame))
    if not callable(getattr(model, "predict_proba", None)):
        return Answers(values, None)
    returned = model.predict_proba(make_input())
    if isinstance(values[0], list) and len(values[0]) > 1:
        return Answers(values, None)  # Several targets have no single distribution.
    return Answers(values, read_probabilities(returned, len(frame)))


def _share_transforms(model: Any, make_input: Callable[[], Any]) -> tuple[Any, Callable[[], Any]]:
    """A plain scikit-learn Pipeline would run its transforms once for each method. Returns its last step instead."""
    is_plain = (type(model).__module__, type(model).__name__) == ("sklearn.pipeline", "Pipeline")
    if not is_plain or {"predict", "predict_proba"} & vars(model).keys():
        return model, make_input
    *transforms, last = (step for _, step in model.steps)
    if not hasattr(last, "predict_proba") or hasattr(last, "inplace_predict"):
        return model, make_input
    shared: Any = None

    def transform() -> Any:
        nonlocal shared
        if shared is not None:
            return shared
        features = make_input()
        for step in transforms:
            if step is not None and not isinstance(step, str):  # A step can also be "passthrough".
                features = step.transform(features)
        # Other values are computed again. A frame's copy shares its lists, and another layout changes the rounding.
        is_matrix = type(features) is np.ndarray and features.flags.forc and not features.dtype.hasobject
        if is_matrix or type(features).__module__.startswith("scipy.sparse"):
            shared = copy.deepcopy(features)
        return features

    return last, transform


def read_probabilities(returned: Any, count: int) -> list[list[float]]:
    """A single number for a row is the probability of the second class."""
    numbers = np.asarray(returned.tolist() if hasattr(returned, "tolist") else returned, np.float64)
    if count == 1:  # `squeeze()` also drops the axis of the rows.
        numbers = numbers.reshape(1, -1)
    if numbers.ndim not in (1, 2) or len(numbers) != count:
        raise ValueError(f"the probabilities of {count} rows have the shape {numbers.shape}; return a row for each")
    if numbers.size == count:
        numbers = np.column_stack([1 - numbers, numbers])
    return list(numbers.tolist())


def list_rows(answers: Answers) -> list[Any]:
    """Everything that was answered, row by row."""
    values, probabilities = answers
    return values if probabilities is None else [list(row) for row in zip(values, probabilities, strict=True)]


def describe_difference(
    expected: list[Any], found: list[Any], tolerance: float = TOLERANCE, scales: Scales | None = None
) -> str | None:
    """Quotes the first pair of rows that differ."""
    pairs = (pair for pair in zip(found, expected, strict=True) if not are_close(*pair, tolerance, scales))
    return next((f"{str(one)[:100]} instead of {str(other)[:100]}" for one, other in pairs), None)
