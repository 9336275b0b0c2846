"""Names that the algorithms of 0.3.0 imported and nothing here uses. `moved` leads users' copies to them."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext

import pyarrow as pa
import pyarrow.compute as pc

from .data.dataset_chunks import first_misfit
from .data.files.column_types import Column
from .tabular.reading import ARROW_TYPES, convert, without_tokens

EXAMPLE_LENGTH = 80
# These keep their released values. The `traits` of manifests have replaced them.
MIXING = ("sql", "join", "group_by", "pivot", "deduplicate", "sample", "model_predict")
BY_VALUE = ("select_columns", "filter", "split_data", "sample", "pass_through", "cast", "fill_missing", "derive")
BY_VALUE_FEATURES = ("standardize", "scale", "one_hot", "label_encode", "date_parts")
DRAWING = ("split_data", "sample")
ROW_SELECTORS = {
    f"algo_{side}_{name}" for side in ("local", "dc") for name in ("split_data", "filter", "sample", "select_columns")
} | {"algo_local_sort", "algo_local_deduplicate"}


def share_logistic_loss(rows: int) -> AbstractContextManager[None]:
    """Does nothing. It affected only the speed of a fit."""
    return nullcontext()


class TextSurvey:
    """The narrowest type that all cells of a column fit, by the rules of `reading`."""

    def __init__(self, null_tokens: Sequence[str]) -> None:
        self._tokens = null_tokens
        self._kinds = [kind for kind in ARROW_TYPES if kind != "string"]
        self._first: pa.Array | None = None
        self._example: str | None = None
        self._is_code = True

    def add(self, column: pa.ChunkedArray, kinds: Sequence[str] = tuple(ARROW_TYPES)) -> None:
        """`kinds` limits the types that these cells may have."""
        if not self._kinds and not self._is_code:
            return
        cells = without_tokens(column, self._tokens).drop_null()
        if len(cells) == 0:
            return
        if self._first is None:
            self._first = pa.array([cells[0].as_py()])
        # With the first cell of the file before them, parts with and without a time zone do not both fit.
        cells = pa.chunked_array([self._first, *cells.chunks])
        fitting = [kind for kind in self._kinds if kind in kinds and convert(cells, kind) is not None]
        if self._kinds and not fitting:
            widest = next((kind for kind in reversed(self._kinds) if convert(cells[:1], kind) is not None), None)
            self._example = cells[first_misfit(cells, widest, ()) if widest else 0].as_py()[:EXAMPLE_LENGTH]
        self._kinds = fitting
        if "int" not in fitting:
            self._is_code = self._is_code and pc.all(pc.utf8_is_decimal(cells)).as_py()

    def column(self) -> Column:
        if self._first is None:
            return Column(pa.null())
        return Column(ARROW_TYPES[self._kinds[0]]) if self._kinds else Column(pa.string(), self._example, self._is_code)
