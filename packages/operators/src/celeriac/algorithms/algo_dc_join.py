"""Joins two tables on equal keys, on Spark."""

from __future__ import annotations

import functools
import operator

from ..context import Context
from ..preparing.join_matches import warn_of_no_match
from ..spark.columns import shape
from ..spark.lazy import F
from ..spark.tables import read_table, write_table
from .algo_local_join import paired_keys


def run(ctx: Context) -> None:
    left, right, how = read_table(ctx, 0), read_table(ctx, 1), ctx.params["how"]
    keys = paired_keys(ctx, shape(left), shape(right))
    # Working names keep the sides apart, also where both are the same table.
    ours = {name: f"left{i}" for i, name in enumerate(left.columns)}
    theirs = {name: f"right{i}" for i, name in enumerate(right.columns)}
    is_match = functools.reduce(operator.and_, (F.col(ours[a]) == F.col(theirs[b]) for a, b in keys.items()))
    joined = left.toDF(*ours.values()).join(right.toDF(*theirs.values()), is_match, how)
    merged = keys if how in ("right", "full") else {}
    columns = [
        (F.coalesce(own, theirs[merged[name]]) if name in merged else F.col(own)).alias(name)
        for name, own in ours.items()
    ]
    if how not in ("semi", "anti"):
        added = (name for name in theirs if name not in keys.values())
        columns += [F.col(theirs[name]).alias(name + ctx.params["suffix"] if name in ours else name) for name in added]
    rows = write_table(ctx, 0, joined.select(*columns)).rows
    # Counting matches would take another pass, but an empty inner join has none.
    if how == "inner" and not rows and ctx.table(0).rows and ctx.table(1).rows:
        warn_of_no_match(ctx, "Check that both tables write the keys alike.")
    ctx.metric("rows", rows)
    ctx.metric("left_rows", ctx.table(0).rows)
    ctx.metric("right_rows", ctx.table(1).rows)
