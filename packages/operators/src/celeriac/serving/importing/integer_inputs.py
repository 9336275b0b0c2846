"""Finds the inputs that must reach a model as integers, such as those that a pipeline turns into text."""

from __future__ import annotations

from collections.abc import Collection

import numpy as np
import pyarrow as pa

from ...artifacts.models import Scores
from ...imported.model import ImportedModel, RowRefused

PROBED_ROWS = 200
MOST_PROBED_INPUTS = 500


def find_integer_inputs(model: ImportedModel, rows: pa.Table, candidates: list[str]) -> set[str]:
    """The candidates for which 1 and 1.0 get different answers. All others stay numbers and may have fractions."""
    rows = rows.slice(0, PROBED_ROWS)

    def score_with(integers: Collection[str]) -> Scores | None:
        features = [f | {"dtype": "integer"} if f["name"] in integers else f for f in model.sidecar["features"]]
        probe = ImportedModel(model.uri, model.sidecar | {"features": features}, model.estimator)
        try:
            return probe.score(probe.matrix(rows))
        except RowRefused:
            return None

    every = set(candidates)
    wanted = score_with(every) if every else None
    if wanted is None or _are_same(score_with(()), wanted):
        return set()
    unneeded = {name for name in candidates[:MOST_PROBED_INPUTS] if _are_same(score_with(every - {name}), wanted)}
    return every - unneeded


def _are_same(found: Scores | None, wanted: Scores) -> bool:
    if found is None:
        return False
    if wanted.probabilities is not None:
        return np.allclose(found.probabilities, wanted.probabilities, equal_nan=True)
    if wanted.labels.dtype.kind == "f":
        return np.allclose(found.labels, wanted.labels, equal_nan=True)
    return np.array_equal(found.labels, wanted.labels)
