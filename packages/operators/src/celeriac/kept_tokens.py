"""Finds the null tokens, such as NA, that a training table holds as values."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from .artifacts.columns import is_text
from .artifacts.tables import TableArtifact
from .reading import NULL_TOKENS


def find_kept_tokens(raw: TableArtifact, inputs: list[dict[str, Any]]) -> dict[str, list[str]]:
    """For each text input, the tokens that were values and are not known to have meant "missing" as well.

    The table's `reading` describes only the first file, so it lacks the values that SQL or another source has added.
    """
    reading = raw.sidecar.get("reading") or {"null_tokens": NULL_TOKENS, "kept": {}, "verbatim": []}
    names = {spec["name"] for spec in inputs}
    texts = pa.schema([field for field in raw.schema if field.name in names and is_text(field.type)])
    if not texts.names or raw.content is None:  # A table of Spark may be too large to read here.
        return {}
    tokens = pa.array([token for token in reading["null_tokens"] if token], pa.string())
    found: dict[str, set[str]] = {name: set() for name in texts.names}
    with_nulls = set()
    for batch in raw.batches(texts.names):
        for name, held in found.items():
            column = batch.column(name).cast(pa.string())
            held.update(pc.unique(column.filter(pc.is_in(column, value_set=tokens))).to_pylist())
            if column.null_count:
                with_nulls.add(name)
    # A file that quotes "NA" may have written its missing values as a bare NA, as R does.
    for name in with_nulls.difference(reading["verbatim"]):
        found[name].difference_update(reading["kept"].get(name, []))
    return {name: sorted(held) for name, held in found.items() if held}
