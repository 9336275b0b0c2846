"""The pandas notes on the appended tables of the items of a `for_each`. The rows are numbered again."""

from __future__ import annotations

import json
from typing import Any

from ..dataframes import frame_notes
from ..dataframes.frame_notes import Note, Notes, merge_notes, replace_type
from ..storage import inventory
from .tables import TableArtifact

# Beyond this many bytes of exact cells, the reader gets the plain ones and a warning.
MOST_BYTES = 64 << 20


class GatheredNotes:
    def __init__(self) -> None:
        self._uris: list[str] = []
        self._columns: dict[str, Note] = {}
        self._approximate: set[str] = set()
        self._is_pandas = False
        self._facts: dict[str, Any] = {}

    def add(self, table: TableArtifact) -> None:
        notes = frame_notes.read_shared_notes(table.sidecar)
        own = notes["columns"]
        earlier = self._columns if self._uris else own
        self._columns = {name: _merge(earlier.get(name, {}), own.get(name, {})) for name in earlier | own}
        self._approximate |= {name for name, note in own.items() if note.get("is_approximate")}
        self._is_pandas = notes.get("is_pandas", False)
        self._facts |= frame_notes.describe_dropped_index([table.sidecar], "for_each")
        self._uris.append(table.uri)

    def write(self, place: str) -> dict[str, Any]:
        """Returns the facts for the sidecar."""
        for name in self._approximate:
            self._columns[name]["is_approximate"] = True
        cells = self._gather_cells(sorted(self._approximate)) if self._approximate else {}
        notes: Notes = {"is_pandas": self._is_pandas, "columns": self._columns, "cells": cells}
        return self._facts | frame_notes.write_notes(place, notes)

    def _gather_cells(self, names: list[str]) -> dict[str, Any]:
        from ..dataframes.frame_codec import build_objects, encode
        from ..dataframes.frame_packing import build_noted

        cells: dict[str, list[Any]] = {name: [] for name in names}
        size = 0
        for uri in self._uris:
            with inventory.own_session():
                artifact = TableArtifact(uri)
                table, notes = artifact.read(names), frame_notes.read_notes(uri, artifact.sidecar)
            exact = notes.get("cells", {})
            size += table.nbytes + len(json.dumps(exact))
            if size > MOST_BYTES or any(
                notes["columns"].get(n, {}).get("is_approximate") for n in cells.keys() - exact
            ):
                return {}
            for name in names:
                cells[name].extend(build_noted(table, name, notes))
        return {name: encode(build_objects(each)) for name, each in cells.items()}


def _merge(first: Note, second: Note) -> Note:
    merged = merge_notes([first, second], "its type differs between the items of a for_each")
    return replace_type(first, merged) if replace_type(first, {}) == replace_type(second, {}) else merged
