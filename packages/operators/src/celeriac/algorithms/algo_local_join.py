"""Joins two tables on equal keys, in the order of the left one."""

from __future__ import annotations

import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..errors import InvalidInput
from ..preparing.join_matches import account_for_rows, matched_rows
from ..preparing.preparation import family, in_one_type, key_column, write_rows
from ..runtime.compat import zip
from ..tabular.columns import require, with_column


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "joining")
    left, right, how = ctx.table(0).read(), ctx.table(1).read(), ctx.params["how"]
    keys = paired_keys(ctx, left, right)
    values = {a: in_one_type(a, [key_column(left, a), key_column(right, b)]) for a, b in keys.items()}
    rows = matched_rows(list(values.values()), how)
    account_for_rows(ctx, list(values.values()), rows)
    rows = rows.slice(0, ctx.row_limit)
    out, adds_columns = left.take(rows["left"]), how not in ("semi", "anti")
    if how in ("right", "full"):
        for name, (ours, theirs) in values.items():
            out = with_column(out, name, pc.coalesce(ours.take(rows["left"]), theirs.take(rows["right"])))
    if adds_columns:
        for name in right.drop_columns(list(keys.values())).column_names:
            renamed = name + ctx.params["suffix"] if name in left.column_names else name
            out = out.append_column(renamed, right.column(name).take(rows["right"]))
    write_rows(ctx, out, keeps_transforms=not adds_columns)
    ctx.metric("left_rows", left.num_rows)
    ctx.metric("right_rows", right.num_rows)


def paired_keys(ctx: Context, left: pa.Table, right: pa.Table) -> dict[str, str]:
    """The right table's key for each of the left one's."""
    ours, theirs = ctx.params["keys"], ctx.params["right_keys"] or ctx.params["keys"]
    if len(ours) != len(theirs):
        raise ctx.invalid("right_keys", f"names {len(theirs)} columns, keys names {len(ours)}")
    require(left, ours, "left key")
    require(right, theirs, "right key")
    keys = dict(zip(ours, theirs, strict=True))
    for a, b in keys.items():
        first, second = family(left.field(a).type), family(right.field(b).type)
        if first != second:
            cast = ctx.algo_name.replace("_join", "_cast")
            raise InvalidInput(
                f'the left key "{a}" is {first}, the right key "{b}" is {second}; convert them to the same '
                f"type ({cast})",
                column=a,
            )
    return keys
