"""Columns that identify rows and so give the label away: the row index of pandas, and the group of a split."""

from __future__ import annotations

import re
from collections.abc import Sequence

from .context import Context

# `celeriac train` and the console apply the same rule: see index-columns.ts in the contracts package.
INDEX_NAME = re.compile(r"__index_level_\d+__|Unnamed: 0(\.\d+)*")


def default_features(ctx: Context, names: Sequence[str]) -> list[str]:
    """`names` without the group column of a split, and without any index column, which is reported."""
    # An empty first header cell is read as c0. In a file without a header, c0 has numbered neighbours.
    is_c0_unnamed = not any(re.fullmatch(r"c[1-9]\d*(\W.*|_.*)?", name) for name in ctx.table(0).schema.names)
    if found := [name for name in names if INDEX_NAME.fullmatch(name) or (name == "c0" and is_c0_unnamed)]:
        ctx.warn(
            "columns_left_out",
            f"Not used as a feature: {', '.join(found)} (a row index written by pandas). Name it in x_cols to use it.",
        )
    return [name for name in names if name not in (*found, ctx.table(0).sidecar.get("group_column"))]
