"""What a fitted scikit-learn pipeline tells about its inputs: which of them it reads, and which hold text."""

from __future__ import annotations

import re
import warnings
from collections.abc import Iterator
from typing import Any

import pandas as pd

from .input_columns import Column, column_of


def steps_of(estimator: Any) -> list[Any]:
    """The steps in order, through nested pipelines and parameter searches."""
    estimator = getattr(estimator, "best_estimator_", estimator)
    if not hasattr(estimator, "steps"):
        return [estimator]
    return [inner for _, step in estimator.steps if step not in (None, "passthrough") for inner in steps_of(step)]


def first_step(estimator: Any) -> Any:
    first = steps_of(estimator)[0]
    members = _members(first)
    return first_step(members[0]) if len(members) == 1 else first


def _members(step: Any) -> list[Any]:
    """The fitted estimators to which a wrapper or an ensemble hands its input unchanged."""
    kind = type(step).__name__
    if kind == "CalibratedClassifierCV":
        return [step.calibrated_classifiers_[0].estimator]
    if kind == "FrozenEstimator":
        return [step.estimator]
    if kind == "TransformedTargetRegressor":
        return [step.regressor_]
    if kind in ("FixedThresholdClassifier", "TunedThresholdClassifierCV"):
        return [getattr(step, "estimator_", step.estimator)]
    if kind.startswith(("Voting", "Stacking", "OneVsRest")):
        return list(getattr(step, "estimators_", []))
    return [member for _, member in step.transformer_list if member != "drop"] if kind == "FeatureUnion" else []


def find_integer_categories(estimator: Any) -> list[int]:
    """Whole numbers that encoders anywhere in the estimator know as text, such as "7". A few of each column."""
    found: list[int] = []
    for step in steps_of(estimator):
        for inner in (*_members(step), *(branch for _, branch, _ in getattr(step, "transformers_", []))):
            found += find_integer_categories(inner)
        for known in getattr(step, "categories_", ()):
            found += [int(text) for text in known[:3] if isinstance(text, str) and re.fullmatch(r"-?[0-9]{1,15}", text)]
    return found


def is_vectorizer(step: Any) -> bool:
    return hasattr(step, "build_analyzer")


def input_columns(estimator: Any, names: list[str], *, keep_dropped: bool) -> list[Column]:
    known = {column.name: column for column in _encoded(estimator, names)}
    first = first_step(estimator)
    readers = [first_step(member) for member in _members(first)] or [first]
    if (
        not keep_dropped
        and not getattr(first, "passthrough", False)
        and all(hasattr(r, "transformers_") for r in readers)
    ):
        read = {name for reader in readers for _, chosen in list_branches(reader, names) for name in chosen}
        names = [name for name in names if name in read]
    return [known.get(name, Column(name)) for name in names]


def hides_category_encoder(estimator: Any) -> bool:
    """Since scikit-learn 1.4, histogram boosting keeps the encoder of its categories in the private `_preprocessor`."""
    if getattr(estimator, "is_categorical_", None) is None or hasattr(estimator, "_preprocessor"):
        return False
    import sklearn

    return not sklearn.__version__.startswith("1.3.")


def _encoded(estimator: Any, names: list[str]) -> Iterator[Column]:
    """The columns that reach an encoder or a vectorizer unchanged, but for imputed values."""
    for step in steps_of(estimator):
        if hides_category_encoder(step):
            warnings.warn("the model's categories are unknown: this scikit-learn has no _preprocessor", stacklevel=1)
        # Histogram boosting encodes categories with a ColumnTransformer of its own.
        step = getattr(step, "_preprocessor", None) or step
        if members := _members(step):
            for member in members:
                yield from _encoded(member, names)
        elif hasattr(step, "transformers_"):
            for branch, chosen in list_branches(step, names):
                yield from _encoded(branch, chosen)
        elif is_vectorizer(step):
            yield from (Column(name, "string") for name in names)
        elif names and len(getattr(step, "categories_", ())) == len(names):
            yield from map(column_of, names, step.categories_)
        if type(step).__name__ != "SimpleImputer":
            return


def list_branches(transformer: Any, names: list[str]) -> Iterator[tuple[Any, list[str]]]:
    """A ColumnTransformer selects by name, position, mask or slice, and by one of them or a list."""
    every = pd.Series(names, index=names)
    for _, branch, selector in transformer.transformers_:
        if branch == "drop":
            continue
        if not isinstance(selector, slice):
            selector = list(selector) if pd.api.types.is_list_like(selector) else [selector]
        keys = [selector.start, selector.stop] if isinstance(selector, slice) else selector
        is_by_name = any(isinstance(key, str) for key in keys)
        yield branch, (every.loc if is_by_name else every.iloc)[selector].tolist()
