"""Text as the TF-IDF weights of its terms."""

from __future__ import annotations

import functools
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import numpy as np
import pyarrow as pa

from ..tabular.columns import is_text
from .by_column import Column, ColumnTransform, Spec, wrong_type

if TYPE_CHECKING:
    from sklearn.feature_extraction.text import TfidfVectorizer

# These decide how a text is cut and weighed, so they hold for new texts too.
OPTIONS = ("analyzer", "ngram_max", "lowercase", "stop_words", "sublinear_tf")
BATCH_ROWS = 10_000


class Tfidf(ColumnTransform):
    """State: {"columns": [{"name", "dtype", "terms", "idf"}], "options": {...}, "keep_original": bool}."""

    kind = "tfidf"
    fills_missing = True

    def outputs(self, spec: Spec) -> list[str]:
        return [f"{spec['name']}_{term}" for term in spec["terms"]]

    def compute(self, column: pa.ChunkedArray, spec: Spec) -> list[Column]:
        if len(column) == 0:
            return [pa.array([], pa.float64())] * len(spec["terms"])
        weights = self._fitted[spec["name"]].transform(texts_of(spec["name"], column))
        return [pa.array(of_term) for of_term in weights.toarray(order="F").T]

    @functools.cached_property
    def _fitted(self) -> dict[str, TfidfVectorizer]:
        fitted = {}
        for spec in self.state["columns"]:
            fitted[spec["name"]] = vectorizer(**self.state["options"], vocabulary=spec["terms"])
            fitted[spec["name"]].idf_ = np.array(spec["idf"])
        return fitted


def vectorizer(ngram_max: int, **options: Any) -> TfidfVectorizer:
    from sklearn.feature_extraction.text import TfidfVectorizer

    return TfidfVectorizer(ngram_range=(1, ngram_max), **options)


def texts_of(name: str, column: pa.ChunkedArray) -> Iterator[str]:
    """A missing text is an empty one."""
    if not is_text(column.type) and column.null_count < len(column):
        raise wrong_type(name, column.type, "text")
    for start in range(0, len(column), BATCH_ROWS):
        yield from (text or "" for text in column.slice(start, BATCH_ROWS).to_pylist())
