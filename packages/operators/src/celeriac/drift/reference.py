"""Chooses the drift reference of a trained model when it is deployed."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.models import ModelArtifact, feature_categories
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import encoded_categories
from ..context import Context
from ..errors import ArtifactNotFound, InvalidInput, InvalidParams
from ..transforms import Transform
from ..transforms.python_step import PythonStep
from ..validation.upstream import preparing_steps
from .held_out import score_held_out
from .input_histograms import MAX_CATEGORIES, MAX_INPUTS, build_input_histograms, comparable_values, note_categories
from .out_of_fold import build_out_of_fold_histogram, can_refit
from .score_histogram import ROWS, Sampler, answers_labels, build_score_histogram, score_rows

MIN_ROWS = 30
ENOUGH_HELD_OUT_ROWS = 100


def build_score_reference(ctx: Context, model: ModelArtifact, sampler: Sampler) -> dict[str, Any] | None:
    """The histogram of held-out scores, else of out-of-fold scores. Prints the reason if there is neither."""
    if model.is_custom and not answers_labels(model):
        print("drift: scores will not be watched, because the model gives neither numbers nor labels")
        return None
    try:
        training = TableArtifact(model.sidecar["fitted_on"])
    except (ArtifactNotFound, KeyError):
        return None
    held = score_held_out(ctx, model, training, sampler)
    held_rows = 0 if held is None else len(held)
    problem = "the model cannot be trained again here"
    if held_rows < ENOUGH_HELD_OUT_ROWS:
        try:
            if model.is_clustering or answers_labels(model):
                # Cluster numbers differ from fit to fit, and there is no label that the model could have memorized.
                # A model that has memorized its labels still gives each about its usual share.
                scores = score_rows(model, sampler(training, model.features, [], ROWS))
                return build_score_histogram(model, scores, "training")
            if training.rows < (least := max(MIN_ROWS, len(model.features))):
                problem = f"the training table has fewer than {least} rows"
            elif can_refit(ctx, model, training):
                print("drift: too few held-out rows were evaluated, so the reference uses out-of-fold scores")
                return build_out_of_fold_histogram(ctx, model, training)
        except (ArtifactNotFound, InvalidInput, InvalidParams, ValueError) as error:
            problem = f"the training rows could not be scored out of fold ({error})"
    if held is not None and held_rows >= MIN_ROWS:
        return build_score_histogram(model, held, "held_out")
    print(f"drift: scores will not be watched, because {problem}; wire an evaluation of held-out rows to input 1")
    return None


def build_input_reference(
    model: ModelArtifact, chain: list[Transform], raw: TableArtifact, inputs: list[dict[str, Any]], sampler: Sampler
) -> list[dict[str, Any]]:
    """The histograms of the inputs in the raw training table, from before any resampling.

    An input that gets no histogram has its categories added to its entry in `inputs`.
    """
    types = {spec["name"]: spec["type"] for spec in inputs}
    for step in reversed(preparing_steps(raw)):
        if step.role != "resampling":
            break
        raw = step.source
    watched = 0 if raw.rows < MIN_ROWS else MAX_INPUTS
    reading = raw.sidecar.get("reading")

    def known_values(name: str) -> Sequence[Any] | None:
        is_complete = rows.num_rows == raw.rows and name in rows.column_names
        if not is_complete and raw.content is None:
            return None  # A table of Spark may be too large to read here.
        known: dict[Any, None] = {}
        wanted = pa.schema([raw.schema.field(name)])
        for batch in [rows] if is_complete else raw.batches_after([], wanted, keeps_codes=True):
            distinct = pc.unique(comparable_values(_without_repeated_codes(batch.column(name)), types[name]))
            known |= dict.fromkeys(distinct[: MAX_CATEGORIES + 1].to_pylist())
            if len(known) > MAX_CATEGORIES:
                return None
        return list(known)

    categorical, figures = find_categorical(model, chain, types), raw.sidecar["columns"]
    try:
        rows = sampler(raw, list(types)[:MAX_INPUTS], [], ROWS)
        note_categories(inputs[watched:], categorical, known_values, (reading or {}).get("trimmed", []))
        return build_input_histograms(rows, inputs, categorical, known_values, reading, figures) if watched else []
    except (InvalidInput, pa.ArrowInvalid, pa.ArrowNotImplementedError) as error:
        print(f"drift: inputs will not be watched, because the raw table does not fit the signature ({error})")
        return []


def find_categorical(model: ModelArtifact, chain: list[Transform], types: dict[str, str]) -> set[str]:
    """The inputs that are encoded as they come. Text that code replaces, as a date by its weekday, is not."""
    names = set(feature_categories(model))
    for step in reversed(chain):
        if isinstance(step, PythonStep):
            names -= {name for name in step.outputs if types.get(name) == "string"}
        names.update(encoded_categories(step))
    return names


def _without_repeated_codes(column: pa.ChunkedArray) -> pa.ChunkedArray:
    """A dictionary column is decoded once for each code that occurs. Its dictionary may have values of other rows."""
    if not pa.types.is_dictionary(column.type):
        return column
    values = [chunk.dictionary.take(pc.unique(chunk.indices)) for chunk in column.chunks]
    return pa.chunked_array(values, column.type.value_type)
