"""Splits a table so that the second part has only rows that a given model was not trained on."""

from __future__ import annotations

from typing import Any, NoReturn

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.changes import HashedTable
from ..artifacts.copies import ComparedRows, add_occurrence, find_unprepared
from ..artifacts.model_signature import signature
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..context import Context
from ..errors import ArtifactNotFound
from ..table_output import write_halves
from ..tabular.columns import require

FEWEST_ROWS = 10


def run(ctx: Context) -> None:
    table, group, time = ctx.table(0), ctx.params["group_col"], ctx.params["time_col"]
    require(table.schema.empty_table(), [name for name in (group, time) if name is not None])
    try:
        keys, known = _identify_rows(ctx, table, ctx.model(1))
    except ArtifactNotFound:
        _give_up(ctx, "the model's training rows are no longer stored")
    unseen = np.flatnonzero(~np.isin(keys, known))
    order = (
        np.argsort(keys[unseen])
        if time is None
        else pc.sort_indices(table.read([time]).take(unseen), [(time, "descending")])
    )
    wanted = round(ctx.params["test"] * table.rows)
    # An earlier split rounds differently, so nearly enough rows count as enough. Otherwise the new model gets half.
    count = wanted if len(unseen) >= 0.9 * wanted else len(unseen) // 2
    is_held = np.isin(keys, keys[unseen[np.asarray(order)[:count]]])
    if (held := int(is_held.sum())) < FEWEST_ROWS:
        _give_up(ctx, f"only {len(unseen)} of the {table.rows} rows are new to the model, too few to compare on")
    write_halves(ctx, pa.chunked_array([pa.array(~is_held)]), {} if group is None else {"group_column": group})
    ctx.metric("first_rows", table.rows - held)
    ctx.metric("second_rows", held)


def _identify_rows(ctx: Context, table: TableArtifact, model: ModelArtifact) -> tuple[Any, Any]:
    """Keys of the table's rows and of the model's training rows. Copies of a row, or a group, share one key."""
    if not model.sidecar.get("fitted_on"):
        _give_up(ctx, "the model does not record its training rows")
    trained, rows = find_unprepared(TableArtifact(model.sidecar["fitted_on"]), model.sidecar.get("target", ""), 0)
    chain = [read_transform(uri) for uri in model.sidecar.get("transforms") or []]
    # Other columns, such as a load time, may change with every export.
    names = [spec["name"] for spec in signature(model, chain)["inputs"]]
    if is_grouped := ctx.params["group_col"] in trained.schema.names:
        names = [ctx.params["group_col"]]
    require(table.schema.empty_table(), names, "column that the model needs")
    if not set(names) <= set(trained.schema.names):
        _give_up(ctx, "the model's training rows cannot be traced back to its inputs")
    keys, known = HashedTable(table).hash_rows(names), HashedTable(trained).hash_rows(names)[rows]
    if ctx.defaults.get("keeps_copies") and not is_grouped:
        compared = ComparedRows([(table, slice(None))], names, model.sidecar.get("target"))
        if (copies := compared.find_inflating_copies()) is not None:
            return copies, copies[np.isin(keys, known)]
    if is_grouped or 10 * len(np.unique(known)) > len(known):
        return keys, known
    # Where a few values make up all rows, each row has a twin. Only occurrences beyond the trained ones are then new.
    keys, known = (pd.util.hash_array(add_occurrence(each)) for each in (keys, known))
    return keys, known


def _give_up(ctx: Context, reason: str) -> NoReturn:
    ctx.skip(f"{reason}, so nothing is trained and the serving version stays")
