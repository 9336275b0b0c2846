"""Chooses the training rows of a split so that it follows groups or time."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..errors import InvalidInput
from ..tabular.columns import decoded, is_numeric, logical_type, require
from .preparation import key_column


def time_ranks(table: pa.Table, name: str) -> np.ndarray:
    """For each row, the rank of its time among the distinct times, from 0. Raises InvalidInput."""
    require(table, [name], "time column")
    column = decoded(table.column(name))
    if not is_numeric(column.type) and logical_type(column.type) != "datetime":
        raise InvalidInput(
            f'time column "{name}" is {logical_type(column.type)}; convert it to dates or numbers (algo_local_cast)',
            column=name,
        )
    if column.null_count:
        raise InvalidInput(
            f'time column "{name}" has {column.null_count} missing values; leave those rows out (algo_local_filter)',
            column=name,
        )
    return pc.rank(column, tiebreaker="dense").to_numpy().astype(np.int64) - 1


def earliest_rows(table: pa.Table, name: str, share: float) -> np.ndarray:
    """A mask of about `share` of the rows, all earlier than the others."""
    ranks = time_ranks(table, name)
    sizes = np.bincount(ranks)
    _require_two(len(sizes), name, "time")
    return ranks < np.clip(_nearest_count(sizes, share * len(ranks)), 1, len(sizes) - 1)


def whole_groups(
    table: pa.Table, name: str, share: float, random: np.random.Generator | None, stratify: str | None
) -> np.ndarray:
    """A mask of about `share` of the rows that splits no group. Without `random`, the first groups are taken."""
    require(table, [name], "group column")
    codes = _codes(table, name)
    sizes = np.bincount(codes)
    _require_two(len(sizes), name, "group")
    order = np.arange(len(sizes)) if random is None else random.permutation(len(sizes))
    strata = np.zeros(len(sizes), dtype=np.int64)
    if stratify is not None:
        # A group counts for the rarest value that it has, so that rare labels reach both parts.
        values = _codes(table, stratify)
        commonness = np.argsort(np.argsort(-np.bincount(values), kind="stable"))
        np.maximum.at(strata, codes, commonness[values])
    order = order[np.argsort(strata[order], kind="stable")]
    chosen = np.zeros(len(sizes), dtype=bool)
    for members in np.split(order, np.flatnonzero(np.diff(strata[order])) + 1):
        chosen[members[: _nearest_count(sizes[members], share * sizes[members].sum())]] = True
    if chosen.all() or not chosen.any():
        chosen[order[0]], chosen[order[-1]] = True, False
    return chosen[codes]


def _codes(table: pa.Table, name: str) -> np.ndarray:
    """Numbers the distinct values in order of appearance. Missing values form one group."""
    return key_column(table, name).combine_chunks().dictionary_encode(null_encoding="encode").indices.to_numpy()


def _nearest_count(sizes: np.ndarray, rows: float) -> int:
    """How many of the leading blocks come nearest to `rows` rows."""
    return int(np.abs(np.concatenate([[0], np.cumsum(sizes)]) - rows).argmin())


def _require_two(count: int, name: str, what: str) -> None:
    if count < 2:
        raise InvalidInput(f'{what} column "{name}" needs at least 2 distinct values to split by', column=name)
