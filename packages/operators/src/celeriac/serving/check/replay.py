"""Compares what a model's Python operators return in a new interpreter with the tables that they wrote in training.

Running them again in the deploying process would be no reference: that process may lack the training's state too.
"""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np
import pyarrow as pa

from ...artifacts.models import ModelArtifact, Scores
from ...artifacts.tables import TableArtifact, read_sidecar
from ...artifacts.transforms import apply_chain
from ...errors import ArtifactNotFound, InvalidInput
from ...steps.probing import list_differences
from ...storage import uris
from ...tabular.columns import with_columns
from ...transforms import Transform
from ...transforms.python_step import PythonStep
from .interpreter import Interpreter
from .sample import ROW, draw_extremes, keep_accepted
from .scores import largest_difference
from .steps import SCORED_ROWS, UnservedStep, take_rows


def find_unstable_operators(
    interpreter: Interpreter, model: ModelArtifact, chain: list[Transform]
) -> Iterator[UnservedStep]:
    operators = [(place, each) for place, each in enumerate(chain) if isinstance(each, PythonStep)]
    for number, (place, operator) in enumerate(operators):
        uri, rest = model.sidecar["transforms"][place], chain[place + 1 :]
        sidecar = read_sidecar(uri)
        try:
            source, written = TableArtifact(sidecar["fitted_on"]), TableArtifact(uris.join(uris.parent(uri), "0"))
        except ArtifactNotFound:
            continue  # Retention has deleted the run. The scores of the whole model are still compared.
        needed = [name for name in _trace_needs(model, rest) if name in written.schema.names]
        made = [name for name in needed if name in operator.outputs]
        if not made or source.rows == 0:
            continue
        rows = np.linspace(0, source.rows - 1, min(source.rows, SCORED_ROWS)).astype(int)
        for extremes in (draw_extremes(source, operator.columns), draw_extremes(written, made)):
            if extremes is not None:
                rows = np.union1d(rows, extremes[ROW].to_numpy())
        given = take_rows(source, operator.columns, rows) if operator.columns else pa.table({ROW: rows})
        trained, served = take_rows(written, needed, rows), interpreter.call("apply", number, given)
        if differing := list_differences(served, trained, made):
            maker, difference = sidecar["created_by"], _measure(model, rest, trained, served, differing)
            yield UnservedStep(maker["operator_id"], maker["algo_name"], "differs", differing, difference)


def _trace_needs(model: ModelArtifact, rest: list[Transform]) -> list[str]:
    needed = {name: {"dtype": "float64", "nullable": True} for name in model.features}
    for transform in reversed(rest):
        needed = transform.requires_unlabelled(needed, model.sidecar.get("target"))
    return list(needed)


def _measure(
    model: ModelArtifact, rest: list[Transform], trained: pa.Table, served: pa.Table, differing: list[str]
) -> float | None:
    """The largest difference in scores, or None if the model cannot score the served values."""

    def score(rows: pa.Table) -> Scores:
        return model.score(model.matrix(apply_chain(rest, rows, serving=True)))

    kept = keep_accepted(trained.append_column(ROW, pa.array(range(trained.num_rows))), score)
    if kept.num_rows == 0 or not set(differing).issubset(served.column_names):
        return None
    changed = with_columns(kept, {name: served[name].take(kept[ROW]) for name in differing})
    try:
        return largest_difference(score(changed), score(kept), model)
    except (InvalidInput, ValueError):
        return None
