"""The part of an evaluation that group_by asks for: the main measures per value of a column."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts import reports
from ..tabular.columns import label_text, require

MAX_GROUPS = 50


def group_table(
    table: pa.Table, name: str, columns: Sequence[str], measure: Callable[[np.ndarray], dict[str, Any]]
) -> dict[str, Any]:
    """One row per value of the column `name`, most frequent first. `measure` gets the mask of a group's rows."""
    require(table, [name], "group_by column")
    encoded = pc.dictionary_encode(table.column(name).combine_chunks(), null_encoding="encode")
    codes, values = np.asarray(encoded.indices), encoded.dictionary.to_pylist()
    sizes = np.bincount(codes, minlength=len(values))
    rows = [
        [group_label(values[code]), int(sizes[code]), *map(measure(codes == code).get, columns)]
        for code in np.argsort(-sizes, kind="stable")[:MAX_GROUPS]
    ]
    return reports.table("groups", f"By {name}", [name, "rows", *columns], rows)


def group_label(value: Any) -> str:
    return "(missing)" if value is None else label_text(value)
