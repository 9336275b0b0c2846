"""Finds the columns from which a small tree alone predicts the label almost perfectly, and pairs that give it away."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
from numpy.typing import NDArray

from ..artifacts.partial_reads import column_groups
from ..artifacts.tables import TableArtifact
from ..tabular.columns import decoded, is_numeric, is_text, logical_type, numbers

Array = NDArray[Any]

# A leaking column removes this share of the baseline's errors. The best honest one that we know removes 0.94 (iris).
LEAK_SHARE = 0.98
FEWEST_ROWS, FEWEST_OTHERS = 200, 20
SAMPLE_ROWS, SAMPLE_OTHERS = 5_000, 250
LEAVES, LEAF_ROWS = 32, 5
MOST_SUSPECTS = 200
HEAD_ROWS = 65_536
# Two honest columns can come close to the label, so a pair must meet it almost exactly.
PAIR_R2, PAIR_SHARE, MOST_PAIRED = 0.9999, 0.99, 200


def find_leaks(table: TableArtifact, names: Sequence[str], target: str, *, is_regression: bool) -> list[str] | None:
    """None if there are too few rows to judge by."""
    is_regression = is_regression and is_numeric(table.schema.field(target).type)
    if table.rows > 2 * HEAD_ROWS and names:
        names = _screen_head(table, names, target, is_regression)
    if not names:
        return []
    if (sample := _draw_sample(table.read([target]).column(0), is_regression)) is None:
        return None
    suspects = (each for group in column_groups(table, names) for each in sample.find_suspects(group))
    return [name for name, column in islice(suspects, MOST_SUSPECTS) if sample.is_predicted_by(column)]


def find_leaking_pair(table: TableArtifact, names: Sequence[str], target: str, *, is_regression: bool) -> list[str]:
    """Two columns whose weighted sum, product or ratio is the label or decides its class. Empty if there are none."""
    names = [name for name in names if is_numeric(table.schema.field(name).type)][:MOST_PAIRED]
    if len(names) < 2 or table.rows < FEWEST_ROWS:
        return []
    head = next(table.batches([*names, target], HEAD_ROWS))
    sample = _draw_sample(head.column(target), is_regression and is_numeric(head.column(target).type))
    return [names[index] for index in sample.find_pair(head.select(names))] if sample else []


def _fit_best_pair(x: Array, y: Array) -> tuple[list[int], float, Array]:
    """The two columns with the best linear fit, its R² and its answers. Missing cells count as the mean."""
    is_known = np.isfinite(x)
    x = np.where(is_known, x - np.where(is_known, x, 0).sum(axis=0) / np.maximum(is_known.sum(axis=0), 1), 0)
    x, y = np.nan_to_num(x / x.std(axis=0)), (y - y.mean()) / y.std()
    between, own = x.T @ x / len(y), x.T @ y / len(y)
    weights = np.where(between**2 < 1 - 1e-9, (own[:, None] - between * own) / (1 - between**2), 0)
    fits = np.nan_to_num(weights * own[:, None] + weights.T * own)
    np.fill_diagonal(fits, 0)
    a, b = sorted(map(int, np.unravel_index(fits.argmax(), fits.shape)))
    return [a, b], float(fits[a, b]), weights[a, b] * x[:, a] + weights[b, a] * x[:, b]


def _screen_head(table: TableArtifact, names: Sequence[str], target: str, is_regression: bool) -> Sequence[str]:
    """Clears columns by the first rows, so that an honest table is not read again. A sorted label clears none."""
    head = next(table.batches([*names, target], HEAD_ROWS))
    if (sample := _draw_sample(head.column(target), is_regression)) is None:
        return names
    spread = next(each.get("std") for each in table.sidecar["columns"] if each["name"] == target)
    if is_regression and np.nanstd(numbers(head.column(target))) < (spread or 0) / 2:
        return names
    return [name for name, _ in sample.find_suspects(head.select(names))]


def _draw_sample(label: pa.ChunkedArray, is_regression: bool) -> _Sample | None:
    """None if there are too few rows to judge by. A very rare label gets more than its share of the rows."""
    values = decoded(label).drop_null()
    if len(values) < FEWEST_ROWS / (1 if is_regression else 2) or not _is_ordered(values.type):
        return None
    random = np.random.default_rng(0)
    rows = random.choice(len(values), min(len(values), SAMPLE_ROWS), replace=False)
    ranks = _rank(values.take(rows))
    is_common = ranks == np.bincount(ranks).argmax()
    if np.count_nonzero(~is_common) < SAMPLE_OTHERS:
        others = np.flatnonzero(pc.not_equal(values, values[rows[is_common][0]]).to_numpy())
        if len(others) < FEWEST_OTHERS:
            return None
        rows = random.permutation(np.r_[rows[is_common], random.permutation(others)[:SAMPLE_OTHERS]])
    places = np.flatnonzero(label.is_valid().to_numpy())[rows] if label.null_count else rows
    return _Sample(places, values.take(rows), is_regression)


class _Sample:
    """Rows in random order, with their labels."""

    def __init__(self, rows: Array, label: pa.ChunkedArray, is_regression: bool) -> None:
        self._rows, self._is_regression = rows, is_regression
        # A regression is also tried on ranks, because a few huge values would hide even an exact copy from the tree.
        self._targets = [_rank(label)]
        if is_regression and 0 < (largest := np.abs(numbers(label)).max()) < np.inf:
            self._targets.append(numbers(label) / largest)

    def find_suspects(self, table: pa.Table) -> Iterator[tuple[str, pa.ChunkedArray]]:
        """In the order of a leaking column, neighbours have similar labels. This test costs far less than a tree."""
        for name in table.column_names:
            column = decoded(table.column(name).take(self._rows))
            if column.null_count == len(column) or not _is_ordered(column.type):
                continue
            order = np.argsort(_rank(column), kind="stable")
            if any(self._score(y[order], np.roll(y[order], 1)) >= 0.5 for y in self._targets):
                yield name, column

    @np.errstate(all="ignore")
    def find_pair(self, table: pa.Table) -> list[int]:
        x, y = np.column_stack([numbers(each.take(self._rows)) for each in table.columns]), self._targets[-1]
        pair, fit, answers = _fit_best_pair(x, y)
        if not self._is_regression:
            return pair if fit >= 0.5 and self.is_predicted_by(pa.chunked_array([answers]), PAIR_SHARE) else []
        if fit < PAIR_R2 and np.count_nonzero(y > 0) >= FEWEST_ROWS:
            # A factor may be a rate of growth or a discount.
            pair, fit, _ = _fit_best_pair(np.log(np.hstack([x, 1 + x, 1 - x])[y > 0]), np.log(y[y > 0]))
            pair = sorted({index % x.shape[1] for index in pair})
        return pair if fit >= PAIR_R2 and len(pair) == 2 else []

    def is_predicted_by(self, column: pa.ChunkedArray, share: float = LEAK_SHARE) -> bool:
        x, is_category, y = _rank(column), is_text(column.type), self._targets[0]
        if len(x) < FEWEST_ROWS:  # These are too few for a tree, so the column must separate the classes exactly.
            return bool(np.count_nonzero(np.diff(y[np.argsort(x, kind="stable")])) < y.max() <= len(y) / LEAF_ROWS)
        return any(self._score(y, self._predict(x, y, is_category)) >= share for y in self._targets)

    def _predict(self, x: Array, y: Array, is_category: bool) -> Array:
        """Predicts each half of the rows by a tree that was fitted on the other."""
        from sklearn.tree import DecisionTreeClassifier, DecisionTreeRegressor

        kind = DecisionTreeRegressor if self._is_regression else DecisionTreeClassifier
        leaves = LEAVES if self._is_regression else max(LEAVES, 2 * int(y.max()))
        tree = kind(max_leaf_nodes=leaves, min_samples_leaf=LEAF_ROWS, random_state=0)
        predicted, is_even = np.empty(len(y)), np.arange(len(y)) % 2 == 0
        for known in (is_even, ~is_even):
            values = (_encode_by_label(x, y, known) if is_category else x).reshape(-1, 1)
            predicted[~known] = tree.fit(values[known], y[known]).predict(values[~known])
        return predicted

    def _score(self, y: Array, predicted: Array) -> float:
        """The share of the baseline's errors, or of its squared error, that the predictions remove."""
        if self._is_regression:
            left, whole = np.mean((y - predicted) ** 2), y.var()
        else:
            left, whole = np.count_nonzero(y != predicted), len(y) - np.bincount(y).max()
        return float(1 - left / whole) if whole else 0.0


def _is_ordered(kind: pa.DataType) -> bool:
    """The trainer refuses any other column with its own message."""
    return is_numeric(kind) or is_text(kind) or logical_type(kind) == "datetime"


def _rank(column: pa.ChunkedArray) -> Array:
    """Numbers the distinct values in ascending order, from 1. Missing is a value too, since gaps can reveal a label."""
    sortable = column.cast(pa.float32()) if pa.types.is_float16(column.type) else column
    return np.asarray(pc.rank(sortable, tiebreaker="dense"), dtype=np.int64)


def _encode_by_label(codes: Array, y: Array, known: Array) -> Array:
    """Replaces each category with the mean label of its `known` rows. Those with fewer than two share one mean."""
    pooled = np.where(np.bincount(codes, known)[codes] < 2, 0, codes)
    return np.asarray(np.bincount(pooled, y * known) / np.maximum(np.bincount(pooled, known), 1))[pooled]
