"""Scores of training rows by copies of a model that were trained without them."""

from __future__ import annotations

import importlib.util
from collections.abc import Iterator
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..execution.scratch import Scratch, scratch_of
from ..manifests import registry
from ..storage import uris
from ..validation.upstream import prepared, preparing_steps
from .bins import choose_cuts, count_bins
from .score_histogram import ROWS, describe_scores, score_rows

FOLDS = 3
ENOUGH_ROWS = 2_000  # No further fold is trained once this many rows have been scored.
MAX_CELLS = 20_000_000


class FoldScores(NamedTuple):
    held_out: np.ndarray
    training: np.ndarray


def can_refit(ctx: Context, model: ModelArtifact, training: TableArtifact) -> bool:
    """Custom trainers are not run again, because they may have side effects."""
    names = (ctx.algo_name, model.sidecar["algorithm"])
    is_local = all(name.startswith("algo_local_") and registry.is_builtin(name) for name in names)
    # A Python that only deploys and scores, such as a cluster's, may lack the library that trains.
    can_train = importlib.util.find_spec("sklearn") is not None
    return is_local and can_train and training.rows * len(training.schema.names) <= MAX_CELLS


def build_out_of_fold_histogram(ctx: Context, model: ModelArtifact, training: TableArtifact) -> dict[str, Any]:
    """Raises whatever the trainer raises for a fold."""
    folds = list(_score_folds(ctx, model, training))
    scores = np.concatenate([fold.held_out for fold in folds])
    cuts = choose_cuts(scores)

    def shares_below(values: np.ndarray) -> np.ndarray:
        return np.cumsum(count_bins(values, cuts))[:-1] / len(values)

    # A fold's model is not the deployed one: where many rows share a score, each model puts them on its own side of a
    # cut. The same difference shows on the models' own training rows, so it is measured there and added.
    deployed = shares_below(score_rows(model, _thin(training.read())))
    below = shares_below(scores) + deployed - np.mean([shares_below(fold.training) for fold in folds], axis=0)
    kept, least = [], 0.4 / (len(cuts) + 1)
    for index, share in enumerate(below):
        if (below[kept[-1]] if kept else 0) + least <= share <= 1 - least:
            kept.append(index)
    return describe_scores(model, scores, cuts[kept], np.diff([0, *below[kept], 1]), "out_of_fold")


def _score_folds(ctx: Context, model: ModelArtifact, training: TableArtifact) -> Iterator[FoldScores]:
    steps = preparing_steps(training)
    # Other steps learn too little from a row to change its score, so the folds can share them.
    while steps and steps[0].role != "resampling" and steps[0].params.get("y_col") is None:
        steps.pop(0)
    base = steps[0].source if steps else training
    rows, facts = (
        base.read(),
        {key: base.sidecar[key] for key in ("transforms", "reading", "pandas") if key in base.sidecar},
    )
    scored = 0
    for fold in _assign_folds(model, rows):
        is_held = np.zeros(rows.num_rows, dtype=bool)
        is_held[fold[:ROWS]] = True
        with ctx.hold(scratch_of).briefly() as scratch:
            parts = [scratch.table(rows.filter(mask), facts) for mask in (~is_held, is_held)]
            fitted_on, held = (TableArtifact(part["uri"]) for part in prepared(scratch, steps, *parts))
            copy = _refit(scratch, model, fitted_on)
            yield FoldScores(score_rows(copy, held.read()), score_rows(copy, _thin(fitted_on.read())))
        scored += held.rows
        if scored >= ENOUGH_ROWS:
            return


def _assign_folds(model: ModelArtifact, rows: pa.Table) -> list[np.ndarray]:
    """The row numbers of each fold in random order. Classes are spread evenly over the folds."""
    random, target = np.random.default_rng(0), model.sidecar.get("target")
    order = random.permutation(rows.num_rows)
    if model.classes and target in rows.column_names:
        codes = rows.column(target).combine_chunks().dictionary_encode().indices.fill_null(-1).to_numpy()
        order = order[np.argsort(codes[order], kind="stable")]
    return [random.permutation(order[fold::FOLDS]) for fold in range(FOLDS)]


def _refit(scratch: Scratch, model: ModelArtifact, table: TableArtifact) -> ModelArtifact:
    params = dict(model.sidecar["params"])
    if params.get("x_cols") or _has_own_table(model):  # One-hot encoding makes no column for a value that a fold lacks.
        params["x_cols"] = [name for name in model.features if name in table.schema.names]
    if params.get("rare_positive"):  # A fold might choose the other label.
        params["pre_value"] = model.sidecar.get("positive")
    if params.get("task") == "auto":
        params["task"] = "regression" if model.is_regression else "classification"
    outputs = scratch.run(model.sidecar["algorithm"], params, {"uri": table.uri, "type": "Table"})
    return ModelArtifact(next(output["uri"] for output in outputs.values() if output["type"] == "Model"))


def _has_own_table(model: ModelArtifact) -> bool:
    """Whether the trainer has prepared its table itself. That table still has the columns that it left out."""
    return bool(uris.parent(model.sidecar["fitted_on"]) == uris.parent(model.uri))


def _thin(table: pa.Table) -> pa.Table:
    if table.num_rows <= ROWS:
        return table
    return table.take(np.random.default_rng(0).choice(table.num_rows, ROWS, replace=False))
