"""Draws rows at random, in the proportions of a column or with its classes balanced."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..context import Context
from ..errors import InvalidInput
from ..preparing.preparation import key_column, write_rows
from ..runtime.compat import zip


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "drawing")
    table = ctx.table(0).read()
    if table.num_rows == 0:
        raise InvalidInput("the table has no rows to draw from")
    groups, random = groups_of(table, ctx.params["stratify"]), np.random.default_rng(ctx.params["seed"])
    drawn = []
    for rows, count in zip(groups, counts_of(ctx, np.array([len(rows) for rows in groups])), strict=True):
        if ctx.params["method"] == "oversample":
            drawn += [rows, random.choice(rows, count - len(rows))]
        else:
            drawn.append(random.choice(rows, count, replace=ctx.params["replace"]))
    rows = np.sort(np.concatenate(drawn))
    is_resampled = ctx.params["method"] != "oversample" and bool((np.diff(rows) == 0).any())
    write_rows(ctx, table.take(rows), lineage={"resampled": True} if is_resampled else {})


def groups_of(table: pa.Table, name: str | None) -> list[np.ndarray]:
    """The numbers of the rows of each class. Missing values are a class of their own."""
    if name is None:
        return [np.arange(table.num_rows)]
    codes = key_column(table, name).combine_chunks().dictionary_encode(null_encoding="encode").indices.to_numpy()
    return np.split(np.argsort(codes, kind="stable"), np.cumsum(np.bincount(codes))[:-1])


def counts_of(ctx: Context, sizes: np.ndarray) -> np.ndarray:
    """How many rows of each class the result has."""
    params, total = ctx.params, int(sizes.sum())
    if params["method"] == "undersample":
        return np.minimum(sizes, round(min(sizes.min() / params["ratio"], total)))
    if params["method"] == "oversample":
        return np.maximum(sizes, round(sizes.max() * params["ratio"]))
    wanted = params["rows"] or max(1, round(params["fraction"] * total))
    if wanted > total and not params["replace"]:
        raise ctx.invalid("rows", f"is more than the {total} rows of the table; lower it, or set replace")
    counts, remainders = np.divmod(sizes * wanted, total)
    counts[np.argsort(-remainders, kind="stable")[: wanted - counts.sum()]] += 1
    return counts
