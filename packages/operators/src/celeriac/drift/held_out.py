"""Finds out whether the rows that a model was evaluated on are new to it, and scores them if so."""

from __future__ import annotations

import math
from contextlib import suppress

import numpy as np
import pandas as pd
import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact, read_sidecar
from ..context import Context
from ..errors import ArtifactNotFound, InvalidInput
from ..serving.model_preparation import Preparation
from .score_histogram import ROWS, Sampler, score_rows


def find_judged_model(ctx: Context, model: ModelArtifact) -> ModelArtifact:
    """The model that input 1 evaluates, if `model` is the same training fitted again on all rows. Otherwise `model`."""
    with suppress(ArtifactNotFound, KeyError):
        uri = read_sidecar(ctx.report_input(1)["evaluated"])["model"] if ctx.has_input(1) else model.uri
        judged = model if uri == model.uri else ModelArtifact(uri)
        is_alike = all(judged.sidecar.get(key) == model.sidecar.get(key) for key in ("target", "task", "positive"))
        if is_alike and "imported" not in judged.sidecar and judged.sidecar["rows"] < model.sidecar["rows"]:
            return judged
    return model


def score_held_out(ctx: Context, model: ModelArtifact, training: TableArtifact, sampler: Sampler) -> np.ndarray | None:
    """None if input 1 is not an evaluation of this model on other rows than those of `training`."""
    report = ctx.report_input(1) if ctx.has_input(1) else {}
    if "evaluated" not in report or any(w["code"] == "evaluated_on_training_rows" for w in report.get("warnings", [])):
        return None
    try:
        if (judged := find_judged_model(ctx, model)) is not model:
            model, training = judged, TableArtifact(judged.sidecar["fitted_on"])
        evaluated = TableArtifact(report["evaluated"])
        if "prediction_column" not in evaluated.sidecar or evaluated.rows == 0:
            return None
        plan = Preparation(ctx, model, scored=evaluated).features
        rows, _ = plan.apply(sampler(evaluated, plan.inputs, [], ROWS))
        seen = sampler(training, model.features, [], ROWS)
        if rows.num_rows == 0 or _overlaps(_hash_rows(model, rows), _hash_rows(model, seen), training.rows):
            return None
        return score_rows(model, rows)
    except (ArtifactNotFound, InvalidInput):
        return None  # The table was deleted, or `keep_cols` left the features out.


def _hash_rows(model: ModelArtifact, rows: pa.Table) -> np.ndarray:
    features = rows.select(model.features).to_pandas() if model.is_object else pd.DataFrame(model.matrix(rows))
    for name in features.columns[features.dtypes == "object"]:  # pandas cannot hash a list.
        features[name] = features[name].map(lambda cell: str(list(cell)) if isinstance(cell, np.ndarray) else cell)
    return pd.util.hash_pandas_object(features, index=False).to_numpy()


def _overlaps(evaluated: np.ndarray, sampled: np.ndarray, training_rows: int) -> bool:
    """Whether more evaluated rows match the training sample than repeated values explain.

    A new row matches a training row about as often as training rows match each other.
    """
    if np.array_equal(evaluated, sampled):
        return True
    matched, repeated = np.isin(evaluated, sampled).mean(), pd.Series(sampled).duplicated(keep=False).mean()
    noise = 3 * math.sqrt(repeated * (1 - repeated) * (1 / len(evaluated) + 2 / len(sampled)))
    return bool(matched - repeated > noise + 0.1 * (1 - repeated) * len(sampled) / training_rows)
