"""Measures the columns of a large table for a fit, in bounded memory and on spare cores."""

from __future__ import annotations

import functools
import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeVar

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.tables import TableArtifact
from ..runtime.compat import zip
from ..runtime.parallel import map_ahead
from ..runtime.processors import spare_cores
from ..storage import uris
from ..tabular.columns import is_numeric, numbers
from ..tabular.streamed_numbers import StreamedNumbers
from ..transforms.fill_missing import mark_missing
from ..transforms.standardize import Moments

# For all threads together. A longer column is read again for each pass.
HELD_BYTES = 96 << 20

Measured = TypeVar("Measured")
Clean = Callable[[pa.ChunkedArray], pa.ChunkedArray]


class ColumnReader:
    """Stands in for a `pyarrow.Table` in a fit that takes one column at a time."""

    def __init__(self, source: TableArtifact) -> None:
        self._source = source
        self._nulls = {column["name"]: column["nulls"] for column in source.sidecar["columns"]}
        self.schema, self.column_names, self.field = source.schema, source.schema.names, source.schema.field

    def column(self, name: str) -> pa.ChunkedArray:
        """The whole column. The other methods never hold a long one."""
        return self._source.read([name]).column(0)

    def measure_moments(self, names: Sequence[str], ddof: int) -> list[Moments]:
        """A `Measure` for Standardize."""

        def measure(name: str) -> Moments:
            values = self._stream_numbers(name, lambda column: column)
            with np.errstate(invalid="ignore"):
                mean = values.mean()
            is_finite = math.isfinite(mean) or values.is_finite()
            if values.count <= ddof or not is_finite:
                return Moments(values.count, is_finite, math.nan, math.nan)
            return Moments(values.count, is_finite, mean, values.deviation(mean, ddof))

        return self._map(measure, names)

    def measure_fills(
        self, match: Sequence[str], tokens: Sequence[Any], strategies: dict[str, str]
    ) -> dict[str, pa.ChunkedArray]:
        """With `match` and `tokens`, a `Measure` for FillMissing."""
        clean = functools.partial(mark_missing, match=match, tokens=tokens)
        names = [name for name, strategy in strategies.items() if strategy not in ("drop", "constant")]
        found = self._map(lambda name: self._find_fill(name, strategies[name], clean), names)
        return dict(zip(names, found, strict=True))

    def count_values(self, name: str) -> tuple[pa.Array, np.ndarray]:
        """The distinct values in order of appearance, and their counts. Missing values are left out."""
        kind = self.field(name).type
        counted = [(pa.array([], kind.value_type if pa.types.is_dictionary(kind) else kind), np.zeros(0, np.int64))]
        for batch in self._source.batches_after([], pa.schema([self.field(name)]), keeps_codes=True):
            counted += map(_count_chunk, batch.column(0).chunks)
            if sum(len(counts) for _, counts in counted) > 2 * len(counted[0][1]):
                counted = [_merge_counts(counted)]
        return _merge_counts(counted)

    def _find_fill(self, name: str, strategy: str, clean: Clean) -> pa.ChunkedArray:
        """A few values that have the same statistic as the column."""
        empty = clean(self.schema.empty_table().column(name))
        if strategy == "mode":
            distinct, counts = self.count_values(name)
            cleaned = clean(pa.chunked_array([distinct]))
            counts = counts * cleaned.is_valid().to_numpy()
            return cleaned.filter(pa.array(counts == counts.max(initial=0)))
        if strategy in ("mean", "median") and is_numeric(empty.type):
            values = self._stream_numbers(name, clean)
            value = values.mean() if strategy == "mean" else values.median()
            return pa.chunked_array([[value]]) if values.count else empty
        parts = filter(len, (clean(batch.column(0)).drop_null() for batch in self._source.batches([name])))
        if strategy in ("min", "max"):
            return pa.chunked_array([pa.array([pc.min_max(part)[strategy] for part in parts], empty.type)])
        return next(parts, empty)

    def _stream_numbers(self, name: str, clean: Clean) -> StreamedNumbers:
        def read() -> Iterator[np.ndarray]:
            for batch in self._source.batches([name]):
                values = numbers(clean(batch.column(0)))
                yield values[~is_missing] if (is_missing := np.isnan(values)).any() else values

        expected = self._source.rows - self._nulls[name]
        if 8 * expected * spare_cores() > HELD_BYTES:
            return StreamedNumbers(read, expected)
        held = list(read())
        return StreamedNumbers(lambda: held, sum(map(len, held)))

    def _map(self, measure: Callable[[str], Measured], names: Iterable[str]) -> list[Measured]:
        # A remote read may wait for its store without end, and a cancel interrupts only the main thread.
        return list(map_ahead(measure, names) if uris.is_local(self._source.uri) else map(measure, names))


def _count_chunk(chunk: pa.Array) -> tuple[pa.Array, np.ndarray]:
    is_coded = pa.types.is_dictionary(chunk.type)
    counted = pc.value_counts(chunk.indices if is_coded else chunk)
    values = chunk.dictionary.take(counted.field("values")) if is_coded else counted.field("values")
    return values.drop_null(), counted.field("counts").filter(values.is_valid()).to_numpy()


def _merge_counts(counted: list[tuple[pa.Array, np.ndarray]]) -> tuple[pa.Array, np.ndarray]:
    encoded = pc.dictionary_encode(pa.concat_arrays([values for values, _ in counted]))
    totals = np.bincount(encoded.indices.to_numpy(), np.concatenate([counts for _, counts in counted]))
    return encoded.dictionary, totals.astype(np.int64)
