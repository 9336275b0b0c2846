"""Splits a table into two by share (at random, by group or by time), threshold or remainder.

Both parts keep the order of the input.
"""

from __future__ import annotations

import re
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.copies import ComparedRows
from ..artifacts.lineage import rows_of
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..errors import InvalidInput
from ..preparing.held_out import earliest_rows, whole_groups
from ..preparing.random_share import draw_first_rows
from ..preparing.strata import find_strata, number_rows
from ..runtime.compat import parse_datetime
from ..table_output import write_halves
from ..tabular.columns import is_numeric, logical_type, numbers, require

RATIO, THRESHOLD, MODULO = 1, 2, 3
SHARE_COLUMNS = {"stratify": "stratify column", "group_col": "group column", "time_col": "time column"}


def run(ctx: Context) -> None:
    source = ctx.table(0)
    choose = {RATIO: by_ratio, THRESHOLD: by_threshold, MODULO: by_modulo}[ctx.params["split_type"]]
    table = deciding_column(ctx, source)
    copies = find_copies(ctx, source)
    first = choose(ctx, table) if copies is None else by_copies(ctx, copies)
    write_halves(ctx, pa.chunked_array([pa.array(first)]), split_facts(ctx, copies))
    rows = int(np.count_nonzero(first))
    ctx.metric("first_rows", rows)
    ctx.metric("second_rows", source.rows - rows)


def split_facts(ctx: Context, copies: np.ndarray | None = None) -> dict[str, Any]:
    """Records a random draw in the lineage, because the parts of two different draws overlap.

    The group column is marked, so that later operators do not take it as a feature by default.
    """
    params = ctx.params
    facts = {} if params.get("group_col") is None else {"group_column": params["group_col"]}
    if params["split_type"] != RATIO or not params["shuffle"] or params.get("time_col") is not None:
        return facts
    draw = {"seed": params["seed"], "by": params["stratify"], "group": params.get("group_col")}
    draw |= {"keeps_copies": True} if params.get("keep_copies") or copies is not None else {}
    return facts | {"lineage": {"draw": {"of": rows_of(ctx.table(0).sidecar)["within"][0], **draw}}}


def deciding_column(ctx: Context, source: TableArtifact) -> pa.Table:
    """The columns that the split goes by. A plain share needs only the number of rows, and strata are streamed."""
    roles = SHARE_COLUMNS if ctx.params["split_type"] == RATIO else {"ext1": "column (ext1)"}
    named = {ctx.params[param]: what for param, what in roles.items() if ctx.params[param] is not None}
    for name, what in named.items():
        require(source.schema.empty_table(), [name], what)
    is_needed = any(ctx.params[param] is not None for param in roles if param != "stratify")
    return source.read(list(named)) if is_needed else pa.table({"row": pa.nulls(source.rows)})


def share_of(ctx: Context) -> float:
    return ctx.params["ext1"] if ctx.params["ext1"] is not None else 0.8


def find_copies(ctx: Context, source: TableArtifact) -> np.ndarray | None:
    """A key for each row that its copies share, if they are to stay together."""
    whole = [(source, slice(None))]
    if ctx.params.get("keep_copies"):
        return ComparedRows(whole, None, None).find_copies()
    if not ctx.defaults.get("keeps_copies"):
        return None
    labels = ctx.defaults.get("labels", [])
    compared = (ctx.defaults.get("features"), labels[0]) if len(labels) == 1 else (None, None)
    return ComparedRows(whole, *compared).find_inflating_copies()


def by_copies(ctx: Context, keys: np.ndarray) -> np.ndarray:
    print("copies of a row stay in the same part")
    stratify = ctx.params["stratify"]
    columns = {"copies": keys} | ({"strata": ctx.table(0).read([stratify]).column(0)} if stratify else {})
    order = np.random.default_rng(ctx.params["seed"]) if ctx.params["shuffle"] else None
    return whole_groups(pa.table(columns), "copies", share_of(ctx), order, stratify and "strata")


def by_ratio(ctx: Context, table: pa.Table) -> np.ndarray:
    """True for round(share * rows) rows, drawn without replacement; per stratum when stratified."""
    share, rows = share_of(ctx), table.num_rows
    if ctx.params.get("time_col") is not None:
        return earliest_rows(table, ctx.params["time_col"], share)
    random = np.random.default_rng(ctx.params["seed"])
    if (group := ctx.params.get("group_col")) is not None:
        return whole_groups(table, group, share, random if ctx.params["shuffle"] else None, ctx.params["stratify"])
    first = np.zeros(rows, dtype=bool)
    if not ctx.params["shuffle"]:
        first[: round(share * rows)] = True
        return first
    stratify = ctx.params["stratify"]
    if stratify is None and 2 * round(share * rows) > rows:
        return draw_first_rows(rows, round(share * rows), ctx.params["seed"])
    for members in [number_rows(rows)] if stratify is None else find_strata(ctx.table(0), stratify):
        random.shuffle(members)  # The same draw as `permutation`, without its copy.
        first[members[: round(share * len(members))]] = True
    return first


def by_threshold(ctx: Context, table: pa.Table) -> np.ndarray:
    """True where the value is below the threshold; missing values are not."""
    name, threshold = ctx.params["ext1"], ctx.params["ext2"]
    require(table, [name], "column (ext1)")
    column = table.column(name)
    if pa.types.is_integer(column.type) and isinstance(threshold, str) and re.fullmatch(r"-?[0-9]{1,20}", threshold):
        # A long id is quoted because a float would round it, so it is compared as an integer.
        is_below = pc.fill_null(column, 0).to_numpy() < int(threshold)
        return _mask(pc.is_valid(column)) & is_below
    if is_numeric(column.type):
        if isinstance(threshold, str):
            raise ctx.invalid("ext2", f'column "{name}" is numeric; the threshold must be a number, got "{threshold}"')
        return numbers(column) < threshold  # NaN compares false
    if logical_type(column.type) != "datetime":
        raise InvalidInput(
            f'column "{name}" is {logical_type(column.type)}; a threshold needs numbers or dates', column=name
        )
    try:
        moment = pa.scalar(parse_datetime(str(threshold)), column.type)
    except (ValueError, pa.ArrowInvalid) as problem:
        raise ctx.invalid("ext2", f'column "{name}" holds dates; "{threshold}" is not an ISO date') from problem
    return _mask(pc.less(column, moment))


def by_modulo(ctx: Context, table: pa.Table) -> np.ndarray:
    """False (second output) where column % modulus == remainder; the remainder of a negative value is not negative."""
    name, modulus, remainder = ctx.params["ext1"], ctx.params["ext2"], ctx.params["remainder"]
    if remainder >= modulus:
        raise ctx.invalid("remainder", f"must be less than the modulus {modulus}, got {remainder}")
    require(table, [name], "column (ext1)")
    column = table.column(name)
    if not pa.types.is_integer(column.type):
        raise InvalidInput(f'column "{name}" is {logical_type(column.type)}; modulo needs integers', column=name)
    present = _mask(pc.is_valid(column))
    values = np.asarray(pc.fill_null(column, 0).to_numpy())
    return ~(present & (np.mod(values, modulus) == remainder))


def _mask(column: Any) -> np.ndarray:
    return np.asarray(pc.fill_null(column, False).to_numpy(), dtype=bool)
