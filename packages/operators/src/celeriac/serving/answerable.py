"""Raw rows that a model can answer. A filter behind a transform may have kept other rows from its training."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, cast

import pyarrow as pa

from ..artifacts.models import ModelArtifact
from ..artifacts.transforms import apply_chain
from ..errors import InvalidInput
from ..transforms import Transform

MOST_TRIED = 2000


def answerable_rows(
    model: ModelArtifact, chain: list[Transform], draw: Callable[[int], pa.Table], most: int
) -> pa.Table:
    """Up to `most` of the rows that `draw(count)` gives. Raises the model's refusal if it takes none of them."""

    def refusal(rows: pa.Table) -> InvalidInput | None:
        try:
            prepared = apply_chain(chain, rows, serving=True)
            model.matrix(prepared)
            if "imported" in model.sidecar:  # Only its own code knows which rows it takes.
                from .importing.sample_check import sample_scores

                sample_scores(cast(Any, model), prepared, is_made_up=False)
        except InvalidInput as problem:
            return problem
        return None

    def taken(rows: pa.Table) -> pa.Table:
        return rows.filter([refusal(rows.slice(index, 1)) is None for index in range(rows.num_rows)])

    drawn = draw(most)
    if drawn.num_rows == 0 or (problem := refusal(drawn)) is None:
        return drawn
    rows = taken(drawn)
    if rows.num_rows == 0:
        rows = taken(draw(MOST_TRIED))
    if rows.num_rows == 0:
        raise problem
    return rows.slice(0, most)
