"""Groups the row numbers of a table by the values of a column, in about five bytes a row."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.tables import TableArtifact


def number_rows(rows: int) -> np.ndarray:
    """0 to `rows` - 1 in the narrowest type. A shuffle draws the same order for every type."""
    return np.arange(rows, dtype=np.min_scalar_type(rows))


def find_strata(source: TableArtifact, name: str) -> list[np.ndarray]:
    """Row numbers per distinct value (missing is one of them), in order of appearance."""
    if source.rows == 0:
        return []
    # The strata of a dictionary column are in the order of its whole dictionary.
    is_coded = pa.types.is_dictionary(source.schema.field(name).type)
    parts = [_encode(batch.column(0)) for batch in ([source.read([name])] if is_coded else source.batches([name]))]
    merged = pc.dictionary_encode(pa.concat_arrays([values for values, _, _ in parts]), null_encoding="encode")
    strata = merged.indices.to_numpy()
    totals = np.bincount(strata, np.concatenate([sizes for _, _, sizes in parts])).astype(np.int64)
    ends, order = np.cumsum(totals) - totals, np.empty(source.rows, np.min_scalar_type(source.rows))
    start = 0
    for _, codes, sizes in parts:
        own, strata = strata[: len(sizes)], strata[len(sizes) :]
        places = np.repeat(ends[own] - (np.cumsum(sizes) - sizes), sizes) + np.arange(len(codes))
        order[places] = start + np.argsort(codes, kind="stable")
        ends[own] += sizes
        start += len(codes)
    return np.split(order, ends[:-1])


def _encode(column: pa.ChunkedArray) -> tuple[pa.Array, np.ndarray, np.ndarray]:
    """The distinct values, the code of each row, and the count of each value."""
    encoded = pc.dictionary_encode(column.combine_chunks(), null_encoding="encode")
    # NumPy sorts integers of up to 16 bits by radix.
    codes = np.asarray(encoded.indices).astype(np.min_scalar_type(len(encoded.dictionary)))
    sizes = np.bincount(codes, minlength=len(encoded.dictionary))
    values = encoded.dictionary
    return (pa.array(np.arange(len(sizes))) if pa.types.is_dictionary(column.type) else values), codes, sizes
