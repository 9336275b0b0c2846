"""Columns that are no features by default: the row index of pandas, the group of a split, and dates."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..context import Context
from ..tabular.columns import logical_type

# `celeriac train` and the console apply the same rule: see index-columns.ts in the contracts package.
INDEX_NAME = re.compile(r"__index_level_\d+__|Unnamed: 0(\.\d+)*")


def default_features(ctx: Context, names: Sequence[str]) -> list[str]:
    """`names` without the group column of a split, and without index columns and dates, which are reported."""
    # An empty first header cell is read as c0. In a file without a header, c0 has numbered neighbours.
    is_c0_unnamed = not any(re.fullmatch(r"c[1-9]\d*(\W.*|_.*)?", name) for name in ctx.table(0).schema.names)
    if found := [name for name in names if INDEX_NAME.fullmatch(name) or (name == "c0" and is_c0_unnamed)]:
        ctx.warn(
            "columns_left_out",
            f"Not used as a feature: {', '.join(found)} (a row index written by pandas). Name it in x_cols to use it.",
        )
    kept = [name for name in names if name not in (*found, ctx.table(0).sidecar.get("group_column"))]
    # Cross-validation leaves its own time column out, and needs no warning for it.
    temporal = {field.name for field in ctx.table(0).schema if logical_type(field.type) == "datetime"}
    dates = [name for name in kept if name in temporal and name != ctx.params.get("time_col")]
    if not dates or len(dates) == len(kept):  # With nothing else to learn from, the trainer says why dates will not do.
        return kept
    ctx.warn(
        "columns_left_out",
        f"Not used as a feature: {', '.join(dates)}. To learn from dates, put date_parts before this operator.",
    )
    return [name for name in kept if name not in dates]
