"""Which rows each fold trains on and holds out."""

from __future__ import annotations

import numpy as np
import pyarrow.compute as pc
from sklearn.model_selection import GroupKFold, KFold, StratifiedGroupKFold, StratifiedKFold, TimeSeriesSplit

from ..artifacts.copies import ComparedRows, find_unprepared, number_keys
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..errors import InvalidInput
from ..learning.column_origins import list_raw_inputs
from ..learning.training import MAX_CLASSES
from ..preparing.held_out import time_ranks
from ..tabular.columns import require

Masks = list[tuple[np.ndarray, np.ndarray]]


def fold_masks(ctx: Context, table: TableArtifact, *, has_classes: bool) -> Masks:
    """For each fold, the masks of its training rows and of its held-out rows."""
    count, splitting, group = (ctx.params[name] for name in ("folds", "splitting", "group_col"))
    if ctx.params.get("keep_copies"):
        if not is_random(ctx):
            raise ctx.invalid("keep_copies", "cannot be combined with folds by group or time")
        if (keys := compare_rows(ctx, table).find_copies()) is not None:
            return cut_by_copies(ctx, table, keys, has_classes)
    elif ctx.defaults.get("keeps_copies") and is_random(ctx):
        keys = compare_rows(ctx, table).find_inflating_copies()
        if keys is not None and number_keys(keys).max() >= count - 1:
            return cut_by_copies(ctx, table, keys, has_classes)
    if ctx.params["time_col"] is not None:
        return _folds_by_time(ctx, table, ctx.params["time_col"])
    if splitting == "time" and group is not None:
        raise ctx.invalid("group_col", "cannot be combined with splitting time")
    if table.rows < count + (splitting == "time"):
        raise ctx.invalid("folds", f"{count} are too many for the {table.rows} rows of the table")
    groups = None if group is None else _groups(ctx, table, group)
    strata = _strata(table, ctx.params["y_col"], count) if has_classes and splitting == "auto" else None
    drawn = {"shuffle": True, "random_state": ctx.params["random_state"]}
    if splitting == "time":
        splitter = TimeSeriesSplit(count)
    elif groups is not None:
        splitter = GroupKFold(count) if strata is None else StratifiedGroupKFold(count, **drawn)
    else:
        splitter = (KFold if strata is None else StratifiedKFold)(count, **drawn)
    print(f"{count} folds of {table.rows} rows by {type(splitter).__name__}")
    parts = splitter.split(np.empty((table.rows, 0)), strata, groups)
    return [(_mask(training, table.rows), _mask(held, table.rows)) for training, held in parts]


def is_random(ctx: Context) -> bool:
    return ctx.params["splitting"] != "time" and ctx.params["time_col"] is None and ctx.params["group_col"] is None


def compare_rows(ctx: Context, table: TableArtifact) -> ComparedRows:
    """The rows that the folds are cut from, by the columns that the features are made of."""
    given, label = ctx.table(0), ctx.params["y_col"]
    raw = find_unprepared(table, label, len(table.transforms))
    names = ctx.params["x_cols"] or [name for name in given.schema.names if name != ctx.params["weight_col"]]
    return ComparedRows([raw], list_raw_inputs(given, raw[0], names), label)


def cut_by_copies(ctx: Context, table: TableArtifact, keys: np.ndarray, has_classes: bool) -> Masks:
    """GroupKFold deals groups of one size out in turn, so numbering them label by label gives each fold its share."""
    count, groups = ctx.params["folds"], number_keys(keys)
    if groups.max() < count - 1:
        raise ctx.invalid("folds", f"must be at most the {groups.max() + 1} distinct rows of the table")
    if has_classes and (strata := _strata(table, ctx.params["y_col"], count)) is not None:
        order = np.argsort(strata, kind="stable")
        groups[order] = number_keys(keys[order])
    print(f"{count} folds of {table.rows} rows by GroupKFold, with copies kept together")
    parts = GroupKFold(count).split(np.empty((table.rows, 0)), groups=groups)
    return [(_mask(training, table.rows), _mask(held, table.rows)) for training, held in parts]


def _folds_by_time(ctx: Context, table: TableArtifact, name: str) -> Masks:
    """Cuts between distinct times, so that no fold is trained on a moment that it holds out."""
    if ctx.params["group_col"] is not None:
        raise ctx.invalid("group_col", "cannot be combined with time_col")
    require(table.schema.empty_table(), [name], "time column")
    ranks, count = time_ranks(table.read([name]), name), ctx.params["folds"]
    times = int(ranks.max(initial=-1)) + 1
    if times <= count:
        raise ctx.invalid("folds", f'must be fewer than the {times} distinct times of column "{name}"')
    print(f'{count} folds of {table.rows} rows in the order of "{name}"')
    parts = TimeSeriesSplit(count).split(np.empty((times, 0)))
    return [(ranks < held[0], (ranks >= held[0]) & (ranks <= held[-1])) for _, held in parts]


def _groups(ctx: Context, table: TableArtifact, name: str) -> np.ndarray:
    column = table.read([name]).column(0)
    if column.null_count:
        raise InvalidInput(f'group column "{name}" has {column.null_count} missing values; leave those rows out')
    values, codes = np.unique(column.to_numpy(), return_inverse=True)
    if len(values) < ctx.params["folds"]:
        raise ctx.invalid("folds", f'must be at most the {len(values)} groups of column "{name}"')
    return codes


def _strata(table: TableArtifact, target: str, folds: int) -> np.ndarray | None:
    """None where the labels are made only by a later step, or are too rare to be shared out."""
    if target not in table.schema.names:
        return None
    encoded = pc.dictionary_encode(table.read([target]).column(0).combine_chunks())
    codes = encoded.indices.cast("int64").fill_null(len(encoded.dictionary)).to_numpy()
    return codes if codes.max() <= MAX_CLASSES and np.bincount(codes).max() >= folds else None


def _mask(chosen: np.ndarray, rows: int) -> np.ndarray:
    return np.bincount(chosen, minlength=rows) > 0
