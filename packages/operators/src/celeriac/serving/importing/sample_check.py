"""What is tried on an imported model before it becomes a version."""

from __future__ import annotations

from typing import Any

import numpy as np
import pyarrow as pa

from ...artifacts.models import Scores
from ...errors import InvalidInput
from ...imported.model import ImportedModel, RowRefused
from ...imported.objects.calling import Answers, list_rows
from ...imported.pyfunc.answers import are_close, measure_scales
from ...tabular.columns import label_text
from ...tabular.extremes import find_extreme_rows

MOST_NULL_TRIALS = 500
MOST_INPUTS_TRIED_ALONE = 40
# Their estimators hold no other estimator or code, and send a null down a learnt branch.
_TREE_MODULES = ("lightgbm.", "xgboost.", "sklearn.tree.", "sklearn.ensemble._forest", "sklearn.ensemble._hist")


def sample_scores(model: ImportedModel, rows: pa.Table, *, is_made_up: bool) -> Scores:
    try:
        return _finite_scores(model, rows)
    except RowRefused as refusal:
        if is_made_up:
            raise InvalidInput(
                f"the model fails on a made-up row ({refusal.reason}); give it real rows (--sample)"
            ) from None
        raise InvalidInput(f"the model fails on row {refusal.row + 1} of the sample: {refusal.reason}") from None


def list_answers(model: ImportedModel, rows: pa.Table) -> list[Any]:
    """Raises RowRefused."""
    labels, probabilities = _finite_scores(model, rows)
    return list_rows(Answers(labels.tolist(), None if probabilities is None else probabilities.tolist()))


def nullable_inputs(model: ImportedModel, rows: pa.Table) -> set[str]:
    """The inputs that the model answers without, and alike in any batch. No format records them, so they are tried."""
    row, names = rows.slice(0, 1), rows.column_names
    if _try_rows(model, _blank(row, names)) is None:
        tried = {name for name in names[:MOST_NULL_TRIALS] if _try_rows(model, _blank(row, [name]))}
        names = [name for name in names if name in tried or rows[name].null_count]
    predictor = model.estimator
    is_trees = type((predictor.stored or predictor).fitted).__module__.startswith(_TREE_MODULES)
    return set(names if is_trees else _keep_independent(model, rows, names))


def _keep_independent(model: ImportedModel, rows: pa.Table, names: list[str]) -> list[str]:
    """A model with many inputs is tried without whole groups of them."""
    if len(names) > MOST_INPUTS_TRIED_ALONE:
        if _try_rows(model, _blank(rows[:1], names)) and not _depends_on_batch(model, rows, names):
            return names
        return [name for half in (names[::2], names[1::2]) for name in _keep_independent(model, rows, half)]
    dependent = [name for name in names if _depends_on_batch(model, rows, [name])]
    for name in dependent:
        print(f'requests must bring a value for "{name}": with a null, answers depend on the other rows of a batch')
    return [name for name in names if name not in dependent]


def _depends_on_batch(model: ImportedModel, rows: pa.Table, names: list[str]) -> bool:
    """A label hides a small change, so several rows with a gap are put between the column's extremes."""
    gaps = _blank(rows.take(np.arange(0, len(rows), len(rows) // 8 + 1)), names)
    if (alone := _try_rows(model, gaps)) is None and (alone := _try_rows(model, gaps := gaps[:1])) is None:
        return _try_rows(model, pa.concat_tables([rows[:1], gaps])) is not None
    for index in find_extreme_rows(rows, names[:1])[:2] or [0]:
        own = _try_rows(model, other := rows.slice(index, 1))
        together = _try_rows(model, pa.concat_tables([other, gaps, other]))
        if own and together and not are_close(together, [*own, *alone, *own], scales=measure_scales(together)):
            return True
    return False


def _blank(rows: pa.Table, names: list[str]) -> pa.Table:
    blanked = set(names)
    columns = [pa.nulls(len(rows), field.type) if field.name in blanked else rows[field.name] for field in rows.schema]
    return pa.Table.from_arrays(columns, schema=rows.schema)


def _try_rows(model: ImportedModel, rows: pa.Table) -> list[Any] | None:
    try:
        return list_answers(model, rows)
    except RowRefused:
        return None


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
