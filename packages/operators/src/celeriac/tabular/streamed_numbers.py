"""The mean, deviation and median of numbers that arrive in parts, bit for bit as NumPy gives them."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator

import numpy as np

# NumPy halves an array down to 128 values, so any larger leaf gives the same sum.
LEAF_VALUES = 32_768
SAMPLE_VALUES = 65_536
# In standard errors of the sample's median. The true median is outside once in some hundred million columns.
MARGIN = 6.0


class StreamedNumbers:
    """`read` gives float64 arrays without NaN, the same at each call. A wrong `expected` count only costs time."""

    def __init__(self, read: Callable[[], Iterable[np.ndarray]], expected: int) -> None:
        self._read, self.count = read, expected

    def mean(self) -> float:
        """NaN without values. Afterwards `count` is exact."""
        total, seen = _add_pairwise(self._read(), self.count)
        if seen != self.count:
            self.count = seen
            total, _ = _add_pairwise(self._read(), seen)
        return total / seen if seen else math.nan

    def deviation(self, mean: float, ddof: int) -> float:
        centred = (part - mean for part in self._read())
        squares, _ = _add_pairwise((np.square(part, out=part) for part in centred), self.count)
        return math.sqrt(squares / (self.count - ddof))

    def is_finite(self) -> bool:
        return all(np.isfinite(part).all() for part in self._read())

    def median(self) -> float:
        """NaN without values. A sample brackets the median, and only the values within the bracket are held."""
        sample = self._draw_sample()
        if self.count == 0:
            return math.nan
        reach = MARGIN * math.sqrt(len(sample)) / 2
        low, high = (sample[int(np.clip(len(sample) / 2 + step, 0, len(sample) - 1))] for step in (-reach, reach))
        ranks = sorted({(self.count - 1) // 2, self.count // 2})
        return float(np.mean(self._select(ranks, low, high) or self._select(ranks, -math.inf, math.inf)))

    def _draw_sample(self) -> np.ndarray:
        share, random = min(1.0, SAMPLE_VALUES / max(1, self.count)), np.random.default_rng(0)
        picks, self.count = [np.empty(0)], 0
        for part in self._read():
            self.count += len(part)
            picks.append(part[random.integers(0, len(part), math.ceil(share * len(part)))])
        return np.sort(np.concatenate(picks))

    def _select(self, ranks: list[int], low: float, high: float) -> list[float]:
        """The values at these ranks, or nothing if one is outside the bracket. Ties with its ends are only counted."""
        below = up_to_low = up_to_high = 0
        inner = []
        for part in self._read():
            is_above = part > low
            below += int(np.count_nonzero(part < low))
            up_to_low += len(part) - int(np.count_nonzero(is_above))
            up_to_high += int(np.count_nonzero(part <= high))
            inner.append(part[is_above & (part < high)])
        if ranks[0] < below or ranks[-1] >= up_to_high:
            return []
        ordered = np.concatenate(inner)
        ordered.sort()
        places = (rank - up_to_low for rank in ranks)
        return [low if place < 0 else ordered[place] if place < len(ordered) else high for place in places]


def _add_pairwise(parts: Iterable[np.ndarray], expected: int) -> tuple[float, int]:
    """The sum and the count. The sum is right only for the `expected` count, which fixes the order of the additions."""
    queue = _Queue(iter(parts))
    return _add_next(queue, expected), queue.count()


def _add_next(queue: _Queue, count: int) -> float:
    if count <= LEAF_VALUES:
        return float(np.add.reduce(queue.take(count)))
    half = count // 2 - count // 2 % 8
    return _add_next(queue, half) + _add_next(queue, count - half)


class _Queue:
    def __init__(self, parts: Iterator[np.ndarray]) -> None:
        self._parts, self._rest, self._seen = parts, np.empty(0), 0

    def take(self, count: int) -> np.ndarray:
        """The next values. Fewer than `count` only at the end."""
        pieces = []
        while count > len(self._rest) and (part := next(self._parts, None)) is not None:
            pieces.append(self._rest)
            count, self._rest, self._seen = count - len(self._rest), part, self._seen + len(part)
        last, self._rest = self._rest[:count], self._rest[count:]
        return np.concatenate([*pieces, last]) if pieces else last

    def count(self) -> int:
        return self._seen + sum(map(len, self._parts))
