"""The distribution of each input of a model, as the scheduler's `input-histograms.ts` reads it.

A histogram is {"name", "rows", "shares"} plus "cuts" for numbers or "categories" for categories. `shares` has one entry
per bin, then one for all other values, then one for nulls. `rare` lists the known categories that have no bin. It is
absent if they cannot all be listed, and unknown categories are then not counted. `null_tokens` and `trim` say how
text was read in training. `encoded` marks an input that the model treats as categories, and so is not free text.
`range` has the figures from which `find_limits` finds the numbers that get a warning.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Sequence
from typing import Any, Optional

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.model_signature import arrow_type
from ..tabular.columns import is_numeric
from .bins import choose_bin_count, choose_cuts, count_bins, describe_range

MAX_INPUTS = 200
MAX_CATEGORIES = 2_000
MAX_CATEGORY_LENGTH = 100
MIN_CATEGORY_ROWS = 10
RARE_BYTES = 128 * 1024  # Of all inputs together, because the histograms are part of a sidecar.
SIGNATURE_BYTES = 8 * 1024  # Categories may add this much to a signature, which travels in a message.

# Input name -> every value that the model was trained on, or None if that is not known.
KnownValues = Callable[[str], Optional[Sequence[Any]]]


def build_input_histograms(
    rows: pa.Table,
    inputs: list[dict[str, Any]],
    categorical: Collection[str],
    known_values: KnownValues,
    reading: dict[str, Any] | None = None,
    figures: Sequence[dict[str, Any]] = (),
) -> list[dict[str, Any]]:
    """Text and booleans always count as categories, and numbers do if they are named in `categorical`.

    `figures` describe the columns of the table that `rows` are a sample of.
    """
    histograms, room, whole = [], RARE_BYTES, {column["name"]: column for column in figures}
    for spec in inputs[:MAX_INPUTS]:
        name, kind = spec["name"], spec["type"]
        values = rows.column(name).drop_null() if spec.get("list") else comparable_values(rows.column(name), kind)
        # Dates move on by nature, and lists have no bins, so only their nulls are watched.
        if kind == "datetime" or spec.get("list"):
            histogram, counts = {}, []
        elif kind == "number" and name not in categorical:
            cuts = choose_cuts(values.to_numpy())
            histogram, counts = {"cuts": cuts.tolist()}, count_bins(values.to_numpy(), cuts).tolist()
            histogram |= describe_range(values.to_numpy(), whole.get(name, {}))
        else:
            frequent = _count_frequent(values)
            histogram, counts = {"categories": list(frequent)}, list(frequent.values())
            if name in categorical:
                histogram["encoded"] = True
            known = [False, True] if kind == "boolean" else known_values(name)
            if known is not None and len(known) <= MAX_CATEGORIES:
                rare = sorted({*known, *pc.unique(values).to_pylist()} - frequent.keys())
                if (size := len(json.dumps(rare))) <= room:
                    histogram["rare"], room = rare, room - size
            if kind == "string" and reading:
                histogram["null_tokens"] = reading["null_tokens"] if spec["nullable"] else []
                histogram["trim"] = name in reading.get("trimmed", [])
        counts += [len(values) - sum(counts), rows.num_rows - len(values)]
        shares = [round(count / rows.num_rows, 6) for count in counts]
        histograms.append({"name": name, "rows": rows.num_rows, "shares": shares, **histogram})
    return histograms


def note_categories(
    inputs: list[dict[str, Any]], categorical: Collection[str], known_values: KnownValues, trimmed: Collection[str] = ()
) -> None:
    """Writes the categories of inputs without a histogram into the signature, where warnings find them."""
    room = SIGNATURE_BYTES
    for spec in inputs:
        if room < SIGNATURE_BYTES // 32:
            break  # Each further input would cost a pass over the training table, and hardly fit.
        name = spec["name"]
        if name in categorical and spec["type"] != "datetime" and not spec.get("list"):
            known = list(known_values(name) or [])
            if known and (size := len(json.dumps(known))) <= room:
                spec.setdefault("observed", {}).update(categories=known, trim=name in trimmed)
                room -= size


def comparable_values(column: pa.ChunkedArray, kind: str) -> pa.ChunkedArray:
    """The values that are present, in the type that a request brings them in."""
    if kind == "datetime":
        return column.drop_null()
    if pa.types.is_float32(column.type):  # A request says 0.7 where the column holds 0.699999988.
        column = column.cast(pa.string())
    values = column.cast(arrow_type(kind), safe=False).drop_null()
    return values.filter(pc.is_finite(values)) if kind == "number" and is_numeric(values.type) else values


def _count_frequent(values: pa.ChunkedArray) -> dict[Any, int]:
    counted = pa.Table.from_struct_array(pc.value_counts(values))
    ranked = counted.sort_by([("counts", "descending"), ("values", "ascending")])
    return {
        row["values"]: row["counts"]
        for row in ranked.slice(0, 2 * choose_bin_count(len(values))).to_pylist()
        if row["counts"] >= MIN_CATEGORY_ROWS and len(str(row["values"])) <= MAX_CATEGORY_LENGTH
    }
