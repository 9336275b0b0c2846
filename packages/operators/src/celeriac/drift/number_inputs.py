"""Describes the numeric inputs of a model that has not been deployed, so that `predict` warns as a request would."""

from __future__ import annotations

import contextlib
from typing import Any

from ..artifacts.model_signature import input_type
from ..artifacts.models import ModelArtifact
from ..artifacts.transforms import read_transform
from ..errors import ArtifactNotFound
from ..serving.declared_inputs import observe_gaps
from ..serving.model_preparation import read_raw_table
from ..tabular.columns import logical_type
from ..transforms import FillMissing
from .input_histograms import MAX_INPUTS, build_input_histograms
from .reference import MIN_ROWS, find_categorical
from .score_histogram import ROWS
from .spaced_rows import SpacedRows


def observe_numbers(model: ModelArtifact, types: dict[str, str]) -> tuple[list[Any], list[Any]]:
    """The entries and histograms that deploying would give to the numeric inputs, if the model has none yet."""
    if model.sidecar.get("input_histograms") is None:
        with contextlib.suppress(ArtifactNotFound, KeyError):
            raw, chain = read_raw_table(model), list(map(read_transform, model.sidecar.get("transforms") or []))
            trained = {(field.name, input_type(logical_type(field.type))) for field in raw.schema}
            encoded = find_categorical(model, chain, types)
            names = [n for n, kind in types.items() if kind == "number" and (n, kind) in trained and n not in encoded]
            filled = {name for step in chain if isinstance(step, FillMissing) for name in step.columns}
            specs = [{"name": name, "type": "number", "nullable": True, "required": name in filled} for name in names]
            observe_gaps(specs, raw, is_required=False)
            if not names or raw.rows < MIN_ROWS or raw.content is None:  # A table of Spark may be too large to read.
                return specs, []
            rows = SpacedRows()(raw, names[:MAX_INPUTS], [], ROWS)
            return specs, build_input_histograms(rows, specs, (), lambda _: None, None, raw.sidecar["columns"])
    return [], []
