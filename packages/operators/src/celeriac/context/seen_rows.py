"""Recognises the training rows of an earlier run's model by value. Lineage cannot, once the table has changed."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.ancestry import load_ancestor
from ..artifacts.changes import HashedTable
from ..artifacts.lineage import rows_of
from ..artifacts.model_signature import signature
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..errors import ArtifactNotFound
from .leakage import Finding

MOST_CELLS = 50_000_000


def find_seen_rows(scored: TableArtifact, model_uri: str, run_id: str) -> Iterator[Finding]:
    try:
        model = ModelArtifact(model_uri)
        if model.sidecar.get("created_by", {}).get("run_id") == run_id or not model.sidecar.get("fitted_on"):
            return
        trained, draw = TableArtifact(model.sidecar["fitted_on"]), rows_of(scored.sidecar).get("draw")
        if draw is not None and draw == rows_of(trained.sidecar).get("draw"):
            return
        count = _count_seen(model, trained, scored)
    except ArtifactNotFound:
        return  # Retention has deleted the training rows.
    if count:
        was, are = ("may have been", "may be") if "imported" in model.sidecar else ("was", "are")
        yield (
            "evaluated_on_training_rows",
            f"{count} of the {scored.rows} rows that are evaluated here equal rows that the model {was} trained on in "
            f"an earlier run, so its metrics {are} too optimistic. Split by time, so that only newer rows "
            "are held out.",
        )


def _find_unprepared(table: TableArtifact) -> tuple[TableArtifact, Any]:
    """The table that has these rows as they were before transforms and predictions, and an index of them in it."""
    rows: Any = slice(None)
    while sources := load_ancestor(table).sources:
        source = sources[0]
        is_transform = len(table.transforms) > len(source.transforms)
        if source.rows != table.rows or not (is_transform or isinstance(rows, slice)):
            # A split or filter is crossed by value, and only if a transform came before it.
            if not source.transforms or not (names := sorted(_list_comparable(table, source))):
                break
            own, theirs = (HashedTable(each).hash_rows(names) for each in (table, source))
            places = pc.index_in(own[rows], value_set=pa.array(theirs))
            if places.null_count:
                break
            rows = places.to_numpy()
        table = source
    return table, rows


def _list_comparable(a: TableArtifact, b: TableArtifact) -> set[str]:
    """The plain columns of both tables. Empty if a table has no rows, or too many to compare."""
    ours, theirs = ({field.name for field in each.schema if not pa.types.is_nested(field.type)} for each in (a, b))
    shared = ours & theirs
    return shared if a.rows and b.rows and (a.rows + b.rows) * len(shared) <= MOST_CELLS else set()


def _count_seen(model: ModelArtifact, trained: TableArtifact, held: TableArtifact) -> int:
    """0 unless clearly more rows match than chance explains."""
    (old, old_rows), (new, new_rows) = _find_unprepared(trained), _find_unprepared(held)
    shared = _list_comparable(old, new)
    chain = [read_transform(uri) for uri in model.sidecar.get("transforms") or []]
    inputs = shared & {*model.features, *(spec["name"] for spec in signature(model, chain)["inputs"])}
    before, now = HashedTable(old), HashedTable(new)
    # All columns tell rows apart best, but one of them may change with every export, as a load time does.
    for names in (shared, inputs | (shared & {model.sidecar.get("target")})) if inputs else ():
        known, repeats = np.unique(before.hash_rows(sorted(names))[old_rows], return_counts=True)
        count = int(np.isin(now.hash_rows(sorted(names))[new_rows], known).sum())
        # A new row has a twin among the training rows about as often as those have one among themselves.
        expected = held.rows * (1 + repeats[repeats > 1].sum()) / trained.rows
        if count > max(1.5 * expected + 4 * math.sqrt(expected), held.rows / 100):
            return count
    return 0
