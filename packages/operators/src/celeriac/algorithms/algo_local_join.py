"""Joins two tables on equal keys, in the order of the left one."""

from __future__ import annotations

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..context import Context
from ..errors import InvalidInput
from ..preparing.preparation import family, in_one_type, key_column, write_rows
from ..runtime.compat import zip
from ..tabular.columns import require, with_column

JOINS = {
    "inner": "inner",
    "left": "left outer",
    "right": "right outer",
    "full": "full outer",
    "semi": "left semi",
    "anti": "left anti",
}


def run(ctx: Context) -> None:
    ctx.progress(0, 2, "joining")
    left, right, how = ctx.table(0).read(), ctx.table(1).read(), ctx.params["how"]
    keys = paired_keys(ctx, left, right)
    values = {a: in_one_type(a, [key_column(left, a), key_column(right, b)]) for a, b in keys.items()}
    rows = matched_rows(list(values.values()), how)
    out, adds_columns = left.take(rows["left"]), how not in ("semi", "anti")
    if how in ("right", "full"):
        for name, (ours, theirs) in values.items():
            out = with_column(out, name, pc.coalesce(ours.take(rows["left"]), theirs.take(rows["right"])))
    if adds_columns:
        for name in right.drop_columns(list(keys.values())).column_names:
            renamed = name + ctx.params["suffix"] if name in left.column_names else name
            out = out.append_column(renamed, right.column(name).take(rows["right"]))
    if repeated := pc.count(rows["left"]).as_py() - pc.count_distinct(rows["left"]).as_py():
        print(f"{repeated} rows repeat a left row, because its key is on several rows of the right table")
    write_rows(ctx, out, keeps_transforms=not adds_columns)
    ctx.metric("left_rows", left.num_rows)
    ctx.metric("right_rows", right.num_rows)


def matched_rows(keys: list[list[pa.ChunkedArray]], how: str) -> pa.Table:
    """The numbers of the rows that belong together. Only keys are joined, so the other columns are copied once."""
    names = [f"key{index}" for index in range(len(keys))]

    def side(index: int, name: str) -> pa.Table:
        # Arrow's hash tells -0.0 from 0.0.
        own = [pc.add(pair[index], 0.0) if pa.types.is_floating(pair[index].type) else pair[index] for pair in keys]
        return pa.table([*own, np.arange(len(own[0]))], names=[*names, name])

    rows = side(0, "left").join(side(1, "right"), names, join_type=JOINS[how], use_threads=False).drop_columns(names)
    return rows.sort_by([(name, "ascending") for name in rows.column_names])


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
