"""Finds the null tokens, such as NA, that a training table holds as values."""

from __future__ import annotations

from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.tables import TableArtifact
from ..tabular.columns import is_text
from ..tabular.reading import NULL_TOKENS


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
    for batch in raw.batches_after([], texts, keeps_codes=True):
        for name, held in found.items():
            for chunk in batch.column(name).chunks:
                held.update(_find_tokens(chunk, tokens))
    # A file that quotes "NA" may have written its missing values as a bare NA, as R does.
    with_nulls = {column["name"] for column in raw.sidecar["columns"] if column["nulls"] and column["name"] in found}
    for name in with_nulls.difference(reading["verbatim"]):
        found[name].difference_update(reading["kept"].get(name, []))
    return {name: sorted(held) for name, held in found.items() if held}


def _find_tokens(chunk: pa.Array, tokens: pa.Array) -> list[str]:
    """A dictionary may list values of other rows, so its codes decide if it has a token."""
    if pa.types.is_dictionary(chunk.type) and not _find_tokens(chunk.dictionary, tokens):
        return []
    text = chunk.cast(pa.string())
    found: list[str] = pc.unique(text.filter(pc.is_in(text, value_set=tokens))).to_pylist()
    return found
