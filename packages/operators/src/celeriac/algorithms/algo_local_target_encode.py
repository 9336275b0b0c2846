"""Replaces categories by their mean label. A training row gets a mean that its own label is no part of."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ..context import Context
from ..learning.training import class_values, guessed_task, match_label, target_values
from ..preparing.fitting import fit_or_apply
from ..preparing.labelled_rows import with_label
from ..preparing.preparation import chosen_columns, label_column, suffix_of, with_progress
from ..runtime.compat import zip
from ..tabular.columns import is_text, label_text, with_column
from ..transforms.by_column import column_spec
from ..transforms.categories import categories_of
from ..transforms.target_encode import TargetEncode, places_of

MOST_CLASSES = 100


def run(ctx: Context) -> None:
    fit_or_apply(ctx, fit, TargetEncode, on_training_rows=cross_fitted)


def fit(ctx: Context, table: pa.Table) -> TargetEncode:
    targets, specs = targets_of(ctx, table), []
    if table.num_rows < ctx.params["folds"]:
        raise ctx.invalid("folds", f"is more than the {table.num_rows} rows of the table")
    for name in with_progress(ctx, chosen_columns(ctx, table, is_text, "text")):
        values = categories_of(name, table.column(name))
        places, stem = places_of(table.column(name), values), name + (suffix_of(ctx) or "")
        means = {stem + ending: means_of(ctx, places, y, len(values) + 2).tolist() for ending, y in targets.items()}
        specs.append(column_spec(table, name, values=values, means=means))
    return TargetEncode({"columns": specs, "keep_original": ctx.params["keep_original"]})


def cross_fitted(ctx: Context, transform: TargetEncode, table: pa.Table) -> pa.Table:
    """The rows of each fold are encoded by the means of the other folds. Rows without a label get the full means."""
    from sklearn.model_selection import KFold

    folds = KFold(ctx.params["folds"], shuffle=True, random_state=ctx.params["seed"])
    labelled = with_label(table, ctx.params["y_col"])
    positions = np.flatnonzero(table.column(ctx.params["y_col"]).is_valid().to_numpy())
    targets, out = targets_of(ctx, labelled), transform.apply(table)
    for spec in transform.state["columns"]:
        places = places_of(labelled.column(spec["name"]), spec["values"])
        for (name, means), y in zip(spec["means"].items(), targets.values(), strict=True):
            encoded = out.column(name).to_numpy().copy()
            for others, own in folds.split(places):
                encoded[positions[own]] = means_of(ctx, places[others], y[others], len(means))[places[own]]
            out = with_column(out, name, encoded)
    return out


def targets_of(ctx: Context, table: pa.Table) -> dict[str, np.ndarray]:
    """What is averaged, by the ending of the column that it gives."""
    label, task, wanted = label_column(ctx, table), ctx.params["task"], ctx.params["pre_value"]
    if (guessed_task(table, label) if task == "auto" else task) == "regression":
        return {"": target_values(table, label)}
    y = class_values(table, label)
    classes = np.unique(y).tolist()
    if not 2 <= len(classes) <= MOST_CLASSES:
        raise ctx.invalid("y_col", f'"{label}" must have 2 to {MOST_CLASSES} classes, has {len(classes)}')
    if wanted is not None:
        return {"": y == match_label(classes, wanted, "pre_value", ctx)}
    return {"": y == classes[1]} if len(classes) == 2 else {f"_{label_text(each)}": y == each for each in classes}


def means_of(ctx: Context, places: np.ndarray, y: np.ndarray, count: int) -> np.ndarray:
    """The smoothed mean at each of `count` places. One without rows gets the mean of all rows."""
    from sklearn.preprocessing import TargetEncoder

    smoothing = ctx.params["smoothing"]
    encoder = TargetEncoder(target_type="continuous", smooth="auto" if smoothing is None else float(smoothing))
    return encoder.fit(places.reshape(-1, 1), y.astype(float)).transform(np.arange(count).reshape(-1, 1))[:, 0]
