"""What is tried on an imported model before it becomes a version."""

from __future__ import annotations

import numpy as np
import pyarrow as pa

from ...artifacts.models import Scores
from ...errors import InvalidInput
from ...imported.model import ImportedModel, RowRefused
from ...tabular.columns import label_text

MOST_NULL_TRIALS = 500


def sample_scores(model: ImportedModel, rows: pa.Table, *, is_made_up: bool) -> Scores:
    try:
        return _finite_scores(model, rows)
    except RowRefused as refusal:
        if is_made_up:
            raise InvalidInput(
                f"the model fails on a made-up row ({refusal.reason}); give it real rows (--sample)"
            ) from None
        raise InvalidInput(f"the model fails on row {refusal.row + 1} of the sample: {refusal.reason}") from None


def nullable_inputs(model: ImportedModel, rows: pa.Table) -> set[str]:
    """The inputs that the model still answers without. No format records them, so they are left out in turn."""
    row, names = rows.slice(0, 1), rows.column_names

    def answers_without(missing: set[str]) -> bool:
        values = {name: pa.nulls(1, row[name].type) if name in missing else row[name] for name in names}
        try:
            _finite_scores(model, pa.table(values))
        except RowRefused:
            return False
        return True

    if answers_without(set(names)):
        return set(names)
    seen = {name for name in names if rows[name].null_count}
    return seen | {name for name in names[:MOST_NULL_TRIALS] if answers_without({name})}


def require_expected(model: ImportedModel, scores: Scores, expected: pa.ChunkedArray, tolerance: float) -> None:
    """Compares with the answers from where the model was trained: values, labels or the positive probability."""
    wanted, got = expected.to_pylist(), scores.labels
    texts = [label_text(value) for value in wanted]
    are_numbers = pa.types.is_floating(expected.type) or pa.types.is_integer(expected.type)
    are_chances = (
        pa.types.is_floating(expected.type)
        and scores.probabilities is not None
        and not set(texts) <= set(map(label_text, model.classes))
    )
    if are_chances:
        positive = model.positive_index
        got = scores.probabilities.max(axis=1) if positive is None else scores.probabilities[:, positive]
    if are_chances or (are_numbers and model.is_regression):
        same = np.abs(got - expected.to_numpy()) <= tolerance * np.maximum(1, np.abs(got))
    else:
        same = np.array(texts) == np.array([label_text(value) for value in got.tolist()])
    if not same.all():
        row = int(np.argmin(same))
        raise InvalidInput(
            f"the model's answers differ from the expected ones in {np.sum(~same)} of {len(same)} rows, first in row "
            f"{row + 1} ({got[row]} instead of {wanted[row]}); check the order and the types of its inputs"
        )


def _finite_scores(model: ImportedModel, rows: pa.Table) -> Scores:
    scores = model.score(model.matrix(rows))
    numbers = scores.labels if model.is_regression else scores.probabilities
    if numbers is not None and not np.isfinite(numbers).all():
        raise RowRefused(int(np.argwhere(~np.isfinite(numbers))[0][0]), "its answer is not a finite number")
    return scores
