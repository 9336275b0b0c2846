"""Walks from a table back to the tables that it was made from, using the commit markers of their operators."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from ..errors import ArtifactNotFound
from ..storage import commit
from .tables import TableArtifact, read_sidecar


class Ancestor(NamedTuple):
    """A table and the inputs of the operator that wrote it."""

    table: TableArtifact
    sources: list[TableArtifact]  # In port order. Empty for a table that was read, or whose inputs were deleted.
    wired_transforms: list[str]


def trace_ancestors(table: TableArtifact, columns: Collection[str]) -> list[Ancestor]:
    """The table and the tables upstream that supplied any of `columns`, nearest first.

    An operator with several inputs is followed through its first input that has each column.
    """
    found: list[Ancestor] = []
    queue, seen = [table], {table.uri}
    for current in queue:
        ancestor = load_ancestor(current)
        found.append(ancestor)
        for source in _find_suppliers(ancestor, columns):
            if source.uri not in seen:
                seen.add(source.uri)
                queue.append(source)
    return found


def load_ancestor(table: TableArtifact) -> Ancestor:
    sources, transforms = [], []
    for reference in commit.stored_inputs(table.uri):
        uri, kind = reference["uri"], reference.get("type", "Table")
        try:
            if kind == "Transform":
                transforms.append(uri)
            elif kind in ("Table", "Model"):
                sources.append(TableArtifact(uri if kind == "Table" else read_sidecar(uri)["fitted_on"]))
        except ArtifactNotFound:
            continue  # Retention has deleted an earlier run.
    return Ancestor(table, sources, transforms)


def _find_suppliers(ancestor: Ancestor, columns: Collection[str]) -> list[TableArtifact]:
    if len(ancestor.sources) < 2:
        return ancestor.sources
    wanted, suppliers = set(columns).intersection(ancestor.table.schema.names), []
    for source in ancestor.sources:
        if supplied := wanted.intersection(source.schema.names):
            suppliers.append(source)
            wanted -= supplied
    return suppliers or ancestor.sources[:1]
