"""Exact Shapley values of decision trees (path-dependent TreeSHAP), which scikit-learn does not offer.

On the path to a leaf, let z be the share of the training weight that follows the splits on one feature, and let o be 1
if the row follows them too, else 0. With f(t) = z * (1 - t) + o * t, the leaf gives that feature

    value * integral from 0 to 1 of (o - z) / f(t) * (the product of f(t) over the features of the path) dt

The integrand is a polynomial, so Gauss-Legendre quadrature is exact. Leaves share their paths: one pass down builds
the products, and one pass up sums them. An edge replaces the factor and the term of the last edge on its feature.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray
from scipy import sparse

from ...runtime.compat import zip

Array = NDArray[Any]
_NODES_AT_ONCE = 4_096
_CELLS_AT_ONCE = 1_000_000


class Tree(NamedTuple):
    """One entry per node, the root first. A leaf has a negative `left`."""

    feature: Array
    threshold: Array  # A value up to this goes left.
    missing_left: Array
    left: Array
    right: Array
    weight: Array  # Of the training rows that reached the node.
    values: Array  # (nodes, outputs)
    is_categorical: Array
    left_categories: Array  # (nodes, words): bit sets of the codes that go left. No words if no split has any.


class TreeSum:
    """A model whose output is the sum of its trees."""

    def __init__(self, trees: Iterable[Tree]) -> None:
        self._groups = [_Levels(group) for group in _group(trees)]

    def contribute(self, x: Array, output: int) -> Array:
        """An array (rows, features + 1): the contributions, then the mean output over the training rows."""
        out = np.zeros((len(x), x.shape[1] + 1))
        for group in self._groups:
            group.add_contributions(x, output, out)
        return out


def _group(trees: Iterable[Tree]) -> Iterator[list[Tree]]:
    """Small trees are walked together, which saves calls of numpy."""
    group: list[Tree] = []
    nodes = 0
    for tree in trees:
        group.append(tree)
        nodes += len(tree.left)
        if nodes >= _NODES_AT_ONCE:
            yield group
            group, nodes = [], 0
    if group:
        yield group


class _Levels:
    """Trees renumbered level by level. A level lists the left children of the level above, then the right ones."""

    def __init__(self, trees: list[Tree]) -> None:
        sizes = [len(tree.left) for tree in trees]
        roots = np.cumsum([0, *sizes[:-1]])
        offsets = np.repeat(roots, sizes)
        joined = Tree(*map(np.concatenate, zip(*trees, strict=True)))
        order, parents, start = [roots], [np.arange(len(trees))], 0
        self._levels: list[tuple[slice, Array]] = []  # Each level's nodes, with the parent of each pair of them.
        while len(inner := np.flatnonzero(joined.left[order[-1]] >= 0)):
            nodes, end = order[-1][inner], start + len(order[-1])
            order.append(np.concatenate([joined.left[nodes], joined.right[nodes]]) + np.tile(offsets[nodes], 2))
            parents.append(np.tile(start + inner, 2))
            self._levels.append((slice(end, end + 2 * len(inner)), start + inner))
            start = end
        self._nodes = Tree(*(part[np.concatenate(order)] for part in joined))
        self._roots = len(trees)
        self._trace_edges(np.concatenate(parents))

    def _trace_edges(self, parent: Array) -> None:
        """An edge has the number of the node that it leads to. A root stands for "no edge", with z = o = 1."""
        count, weight = len(parent), self._nodes.weight
        self._feature = np.where(np.arange(count) < self._roots, -1, self._nodes.feature[parent])
        self._earlier, ancestor = np.zeros(count, dtype=np.int64), parent
        for _ in self._levels:
            is_found = (self._earlier == 0) & (self._feature[ancestor] == self._feature) & (self._feature >= 0)
            self._earlier[is_found] = ancestor[is_found]
            ancestor = parent[ancestor]
        self._z, self._reach, distinct = np.ones(count), np.ones(count), np.zeros(count, dtype=np.int64)
        for level, _ in self._levels:
            share = weight[level] / weight[parent[level]]
            self._z[level] = share * self._z[self._earlier[level]]
            self._reach[level] = share * self._reach[parent[level]]
            distinct[level] = distinct[parent[level]] + (self._earlier[level] == 0)
        self._points = max(1, (int(distinct.max()) + 1) // 2)

    def add_contributions(self, x: Array, output: int, out: Array) -> None:
        values = np.where(self._nodes.left < 0, self._nodes.values[:, output], 0.0)
        out[:, -1] += values @ self._reach
        factors, terms = self._tabulate()
        edges = np.arange(self._roots, len(values))
        by_feature = sparse.csr_matrix((np.ones(len(edges)), (self._feature[edges], edges)), (x.shape[1], len(values)))
        step = max(1, _CELLS_AT_ONCE // (len(values) * self._points))
        for start in range(0, len(x), step):
            cases = self._find_cases(x[start : start + step])
            sums = factors.take(cases, axis=0)
            for level, parents in self._levels:
                pairs = sums[level].reshape(2, len(parents), -1, self._points)
                pairs *= sums[parents]
            sums *= values[:, None, None]
            for level, parents in reversed(self._levels):
                sums[parents] = sums[level][: len(parents)] + sums[level][len(parents) :]
            shares = np.einsum("nrp,nrp->nr", sums, terms.take(cases, axis=0))
            out[start : start + step, :-1] += (by_feature @ shares).T

    def _tabulate(self) -> tuple[Array, Array]:
        """Each edge's factor and weighted term at the quadrature points, in three lines: one for each case."""
        points, weights = np.polynomial.legendre.leggauss(self._points)
        t, weights = (points + 1) / 2, weights / 2
        z, earlier = self._z[:, None], self._earlier
        off, on = z * (1 - t), z * (1 - t) + t
        term_off, term_on = -weights / (1 - t), weights * (1 - z) / on
        factors = np.stack([off / off[earlier], off / on[earlier], on / on[earlier]], axis=1)
        terms = np.stack([np.zeros_like(on), term_off - term_on[earlier], term_on - term_on[earlier]], axis=1)
        return factors.reshape(-1, self._points), terms.reshape(-1, self._points)

    def _find_cases(self, x: Array) -> Array:
        """Lines of the tables, (edges, rows). A row left the feature's path earlier (0), leaves it (1) or stays (2)."""
        stays = np.ones((len(self._z), len(x)), dtype=bool)
        for level, parents in self._levels:
            goes_left = self._go_left(x, parents)
            stays[level] = np.concatenate([goes_left, ~goes_left]) & stays[self._earlier[level]]
        cases: Array = 3 * np.arange(len(stays))[:, None] + stays + stays[self._earlier]
        return cases

    def _go_left(self, x: Array, splits: Array) -> Array:
        nodes = self._nodes
        cells = x.T[nodes.feature[splits]]
        goes_left = cells <= nodes.threshold[splits, None]
        if len(by_category := np.flatnonzero(nodes.is_categorical[splits])):
            codes = np.nan_to_num(cells[by_category]).astype(np.int64)
            goes_left[by_category] = nodes.left_categories[splits[by_category, None], codes // 32] >> codes % 32 & 1
        return np.where(np.isnan(cells), nodes.missing_left[splits, None], goes_left)
