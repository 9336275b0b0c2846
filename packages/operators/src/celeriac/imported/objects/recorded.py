"""Reads what a fitted object has recorded about its inputs. scikit-learn and the boosting libraries each have a way."""

from __future__ import annotations

import re
from typing import Any, NamedTuple

import numpy as np

from ..input_columns import Column, numbered
from ..pipeline_columns import first_step, input_columns, is_vectorizer, steps_of
from ..pyfunc.values import plain

MOST_PARAMS = 200
_NAME_ATTRIBUTES = ("feature_names_in_", "feature_names_", "feature_name_")


class Recorded(NamedTuple):
    form: str | None = None
    columns: tuple[Column, ...] = ()  # Those that it reads.
    names: tuple[str, ...] = ()  # Those that it was fitted on, in order. Empty if it saw no names.


def read_recorded(model: Any) -> Recorded:
    """A class of the user's may have any attribute, so only scikit-learn's convention for names counts there."""
    if not is_library_model(model):
        names = tuple(map(str, getattr(model, "feature_names_in_", ())))
        return Recorded("frame" if names else None, tuple(map(Column, names)), names)
    first = first_step(model)
    if is_vectorizer(first):
        return Recorded("series", (Column("text", "string"),))
    if type(first).__name__ == "DictVectorizer":
        return _read_keys(first)
    if type(first).__name__ == "Booster":
        is_lightgbm = hasattr(first, "feature_name")
        found = first.feature_name() if is_lightgbm else first.feature_names or range(first.num_features())
    else:
        found = next((getattr(first, name) for name in _NAME_ATTRIBUTES if hasattr(first, name)), ())
    names = tuple(map(str, () if found is None else found))
    # LightGBM and CatBoost make up names for the columns of an array.
    if not all(re.fullmatch(rf"(Column_)?{index}", name) for index, name in enumerate(names)):
        return Recorded("frame", tuple(input_columns(model, list(names), keep_dropped=False)), names)
    if count := len(names) or getattr(first, "n_features_in_", 0):
        return Recorded("array", tuple(input_columns(model, numbered(count), keep_dropped=True)))
    return Recorded()


def read_params(model: Any) -> dict[str, Any]:
    """The plain values of `get_params()`. Viewers see them, so text is kept only as a word that a library defines."""
    try:
        model = getattr(model, "best_estimator_", model)
        params = {str(name): value for name, value in model.get_params().items()}
    except Exception:
        return {}

    def is_shown(name: str, value: Any) -> bool:
        if isinstance(value, str):
            owner = params.get(name.rpartition("__")[0], model)
            return is_library_model(owner) and re.fullmatch(r"[\w:+-]{1,40}", value) is not None
        items = value if isinstance(value, (list, tuple)) and len(value) <= 20 else [value]
        return all(item is None or isinstance(item, (int, float, np.integer, np.floating)) for item in items)

    # The last step of a pipeline comes last, and matters most.
    return dict([(name, plain(value)) for name, value in params.items() if is_shown(name, value)][-MOST_PARAMS:])


def is_library_model(model: Any) -> bool:
    kinds = {kind.__name__ for kind in type(model).__mro__}
    return "Pipeline" in kinds or name_package(model) in ("sklearn", "lightgbm", "xgboost", "catboost")


def find_last_step(model: Any) -> Any:
    return steps_of(model)[-1] if is_library_model(model) else model


def name_package(model: Any) -> str:
    return type(model).__module__.partition(".")[0]


def list_coded_positions(model: Any) -> list[int]:
    """The inputs that XGBoost knows as categories. It would take plain integers there for their codes."""
    first = first_step(model) if is_library_model(model) else None
    if first is None or name_package(first) != "xgboost":
        return []
    booster = first.get_booster() if hasattr(first, "get_booster") else first
    return [index for index, kind in enumerate(booster.feature_types or []) if kind == "c"]


def _read_keys(vectorizer: Any) -> Recorded:
    """A text value is recorded as `key=value`, and a number as its key."""
    keys: dict[str, list[str]] = {}
    for feature in map(str, vectorizer.feature_names_):
        key, separator, value = feature.partition(vectorizer.separator)
        keys.setdefault(key, []).extend([value] if separator else [])
    columns = tuple(Column(key, "string" if values else "number", values) for key, values in keys.items())
    return Recorded("records", columns, tuple(keys))
