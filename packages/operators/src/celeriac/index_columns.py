"""The row index that pandas writes into files. In a sorted file it gives the label away."""

from __future__ import annotations

import re
from collections.abc import Sequence

from .context import Context

# The scheduler has the same pattern in column-kinds.ts.
INDEX_NAME = re.compile(r"__index_level_\d+__|Unnamed: 0(\.\d+)*")


def without_index(ctx: Context, names: Sequence[str]) -> list[str]:
    """The default features without any index column, which is reported."""
    if found := [name for name in names if INDEX_NAME.fullmatch(name)]:
        ctx.warn(
            "columns_left_out",
            f"Not used as a feature: {', '.join(found)} (a row index written by pandas). Name it in x_cols to use it.",
        )
    return [name for name in names if name not in found]
