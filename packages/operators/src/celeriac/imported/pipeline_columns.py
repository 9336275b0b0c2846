"""What a fitted scikit-learn pipeline tells about its inputs: which of them it reads, and which hold text."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pandas as pd

from .predictor import Column, column_of


def steps_of(estimator: Any) -> list[Any]:
    """The steps in order, through nested pipelines and parameter searches."""
    estimator = getattr(estimator, "best_estimator_", estimator)
    if not hasattr(estimator, "steps"):
        return [estimator]
    return [inner for _, step in estimator.steps if step not in (None, "passthrough") for inner in steps_of(step)]


def first_step(estimator: Any) -> Any:
    return steps_of(estimator)[0]


def is_vectorizer(step: Any) -> bool:
    return hasattr(step, "build_analyzer")


def input_columns(estimator: Any, names: list[str], *, keep_dropped: bool) -> list[Column]:
    known = {column.name: column for column in _encoded(estimator, names)}
    first = first_step(estimator)
    if hasattr(first, "transformers_") and not keep_dropped:
        read = {name for _, chosen in _branches(first, names) for name in chosen}
        names = [name for name in names if name in read]
    return [known.get(name, Column(name)) for name in names]


def _encoded(estimator: Any, names: list[str]) -> Iterator[Column]:
    """The columns that reach an encoder or a vectorizer unchanged, but for imputed values."""
    for step in steps_of(estimator):
        # Histogram boosting encodes categories with a ColumnTransformer of its own.
        step = getattr(step, "_preprocessor", None) or step
        if hasattr(step, "transformers_"):
            for branch, chosen in _branches(step, names):
                yield from _encoded(branch, chosen)
        elif is_vectorizer(step):
            yield from (Column(name, "string") for name in names)
        elif len(getattr(step, "categories_", ())) == len(names):
            yield from map(column_of, names, step.categories_)
        if type(step).__name__ != "SimpleImputer":
            return


def _branches(transformer: Any, names: list[str]) -> Iterator[tuple[Any, list[str]]]:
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
