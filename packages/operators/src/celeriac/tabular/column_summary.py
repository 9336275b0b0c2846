"""The statistics of one column of a large table: exact where one cheap pass gives them, and else from a sample."""

from __future__ import annotations

import math
from collections import Counter
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from . import statistics
from .columns import is_numeric, is_text, logical_type, numbers
from .distribution import histogram, merge_moments, quick_moments

# Whole numbers within a range this narrow are all counted: a sample would miss a rare label.
COUNTED_RANGE = 1_024
# A sample would miss most values of a nearly empty column, so these are all kept.
FEW_VALUES, FEW_BYTES = 1_024, 32 << 10
# A value that the sample holds less often may just as well be unique.
LEAST_TOP_COUNT = 5
Figures = dict[str, Any]


class ColumnSummary:
    """`rows`, `nulls`, the bounds, the moments and `max_length` cover every row that was added."""

    def __init__(self, field: pa.Field) -> None:
        self._name, self._kind, self._dtype = field.name, field.type, logical_type(field.type)
        self.rows = self.nulls = self._infinite = 0
        self._is_described = is_numeric(self._kind) or self._dtype in ("datetime", "string")
        self.sample: list[pa.Array] = []
        self._few_values: list[pa.Array] | None = []
        self._low: float = math.inf
        self._high: float = -math.inf
        self._moments: list[tuple[int, float, float]] = []
        self._is_whole = pa.types.is_integer(self._kind) or pa.types.is_boolean(self._kind)
        self._counts: Counter[int] | None = Counter() if self._is_whole else None
        self._times: list[pa.Scalar] = []
        self._longest: int | None = None

    def add(self, column: pa.ChunkedArray, picks: pa.Array) -> None:
        """Adds rows, of which those at `picks` join the sample."""
        self.rows += len(column)
        self.nulls += column.null_count
        if not self._is_described:
            return
        try:
            if is_numeric(self._kind):
                self._add_numbers(column.drop_null() if column.null_count else column)
            elif is_text(self._kind):
                column = self._add_text(column)
            else:
                self._times += pc.min_max(column).values()
            self.sample += column.take(picks).chunks
            self._keep_if_few(column)
        except statistics.UNDESCRIBABLE as problem:
            self._give_up(problem)

    def thin(self, picks: pa.Array) -> None:
        """Keeps only these rows of the sample."""
        if self.sample:
            self.sample = pa.chunked_array(self.sample).take(picks).chunks

    def describe(self) -> Figures:
        exact: Figures = {"name": self._name, "dtype": self._dtype, "nulls": self.nulls}
        if not self._is_described:
            return exact
        try:
            counted = self._describe_counts()
            out = exact | counted | self._describe_pass() | ({"infinite": self._infinite} if self._infinite else {})
        except statistics.UNDESCRIBABLE as problem:
            self._give_up(problem)
            return exact
        is_exact = self._counts is not None or self._few_values is not None or self.nulls == self.rows
        return out if is_exact else out | {"approximate": list(counted)}

    def describe_as_sample_of(self, rows: int, nulls: int) -> Figures:
        """The figures of a longer column, if the rows that were added are a sample of it."""
        factor = (rows - nulls) / max(1, self.rows - self.nulls)
        self.rows, self.nulls, self._counts, self._few_values = rows, nulls, None, None
        self._moments = [(round(count * factor), mean, deviation) for count, mean, deviation in self._moments]
        self._infinite = round(self._infinite * factor)
        out = self.describe()
        figures = [key for key in out if key not in ("name", "dtype", "nulls", "approximate")]
        return out | {"approximate": figures} if figures and nulls < rows else out

    def _give_up(self, problem: Exception) -> None:
        statistics.log.warning('column "%s" has no statistics: %s', self._name, problem)
        self._is_described, self.sample = False, []

    def _keep_if_few(self, column: pa.ChunkedArray) -> None:
        if self._few_values is None or self.rows - self.nulls > FEW_VALUES:
            self._few_values = None
            return
        self._few_values += column.drop_null().chunks
        if sum(chunk.nbytes for chunk in self._few_values) > FEW_BYTES:
            self._few_values = None

    def _add_numbers(self, present: pa.ChunkedArray) -> None:
        if len(present) == 0:
            return
        if pa.types.is_boolean(present.type):
            present = pc.cast(present, pa.uint8())
        if (bounds := statistics.find_integer_range(present)) is None:
            self._add_fractions(numbers(present))
            return
        self._low, self._high = min(self._low, bounds[0]), max(self._high, bounds[1])
        if self._high - self._low >= COUNTED_RANGE or max(-self._low, self._high) > statistics.EXACT_UP_TO:
            self._counts = None
        if self._counts is None:
            self._moments.append((len(present), *quick_moments(numbers(present))))
            return
        counts = np.bincount(present.to_numpy().astype(np.int64, copy=False) - bounds[0])
        self._counts.update({value: count for value, count in enumerate(counts.tolist(), bounds[0]) if count})
        steps = np.arange(len(counts))
        mean = float(np.average(steps, weights=counts))
        deviation = math.sqrt(np.average((steps - mean) ** 2, weights=counts))
        self._moments.append((len(present), bounds[0] + mean, deviation))

    def _add_fractions(self, values: np.ndarray) -> None:
        low, high = float(values.min()), float(values.max())
        if math.isfinite(low) and math.isfinite(high):
            self._low, self._high = min(self._low, low), max(self._high, high)
            self._moments.append((len(values), *quick_moments(values)))
            return
        self._infinite += int(np.isinf(values).sum())
        if len(finite := values[np.isfinite(values)]):
            self._add_fractions(finite)

    def _add_text(self, column: pa.ChunkedArray) -> pa.ChunkedArray:
        text = pc.cast(column, pa.large_string()) if pa.types.is_dictionary(column.type) else column
        if text.null_count == len(text):
            return text
        # No text has more characters than bytes, and those are much cheaper to count.
        if self._longest is None or pc.max(pc.binary_length(text)).as_py() > self._longest:
            self._longest = max(self._longest or 0, pc.max(pc.utf8_length(text)).as_py())
        return text

    def _describe_pass(self) -> Figures:
        if is_text(self._kind):
            return {"max_length": self._longest}
        if not is_numeric(self._kind):
            return statistics.describe_times(pa.array(self._times, self._kind))
        if not self._moments:
            return dict.fromkeys(("min", "max", "mean", "std"))
        mean, std = merge_moments(self._moments)
        low, high = (float(end) if pa.types.is_boolean(self._kind) else end for end in (self._low, self._high))
        return {"min": statistics.cell(low), "max": statistics.cell(high), "mean": mean, "std": std}

    def _describe_counts(self) -> Figures:
        values, counts = self._count_values()
        present, seen = self.rows - self.nulls, int(counts.sum())
        distinct = _estimate_distinct(counts, present)
        if self._high > self._low:
            distinct = max(2, min(distinct, int(self._high - self._low) + 1) if self._is_whole else distinct)
        out: Figures = {"distinct": distinct}
        if is_text(self._kind) or (is_numeric(self._kind) and distinct <= statistics.TOP_UP_TO):
            is_frequent = counts >= (1 if seen == present else LEAST_TOP_COUNT)
            if is_frequent.any():
                scaled = np.rint(counts[is_frequent] * (present / seen))
                out["top"] = statistics.list_top(values.filter(pa.array(is_frequent)), scaled)
        if self._high > self._low:
            out |= self._describe_histogram(numbers(values), counts)
        return out

    def _count_values(self) -> tuple[pa.Array, np.ndarray]:
        if self._counts is not None:
            values = sorted(self._counts)
            typed = list(map(bool, values)) if pa.types.is_boolean(self._kind) else values
            return pa.array(typed, self._kind), np.array([self._counts[value] for value in values], np.int64)
        if not (chunks := self._few_values or self.sample):
            return pa.array([], self._kind), np.zeros(0, np.int64)
        present = pa.chunked_array(chunks).drop_null()
        if self._kind == pa.float64():  # Sorting them takes a tenth of the time of Arrow's hash table.
            distinct, counts = np.unique(present.to_numpy(), return_counts=True)
            return pa.array(distinct), counts
        counted = pc.value_counts(present)
        return counted.field("values"), counted.field("counts").to_numpy()

    def _describe_histogram(self, values: np.ndarray, counts: np.ndarray) -> Figures:
        is_finite, low, high = np.isfinite(values), float(self._low), float(self._high)
        if high <= low or not is_finite.any():
            return {}
        weights = counts[is_finite] * (sum(count for count, _, _ in self._moments) / counts[is_finite].sum())
        # The true bounds join without weight, so that the bars span the whole column.
        bars, _ = histogram(np.r_[values[is_finite], low, high], statistics.HISTOGRAM_BINS, np.r_[weights, 0, 0])
        return {"histogram": {"min": low, "max": high, "counts": np.rint(bars).astype(np.int64).tolist()}}


def _estimate_distinct(counts: np.ndarray, present: int) -> int:
    """Chao and Lin's estimator for a sample without replacement, from the values that it holds once and twice."""
    seen, once, twice = int(counts.sum()), int((counts == 1).sum()), int((counts == 2).sum())
    # A single rare value is no evidence of unseen ones.
    if seen >= present or once <= 1:
        return max(len(counts), min(1, present))
    return min(present, round(len(counts) + once * once / (2 * twice + once * seen / (present - seen))))
