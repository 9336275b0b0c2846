"""Keeps a step that scales or fills all columns away from the labels of the trainers downstream."""

from __future__ import annotations

from ..context import Context


def exclude_labels(ctx: Context) -> None:
    """Adds them to the parameter `exclude`, so that the cache and the folds of a cross-validation follow it too."""
    if not ctx.has_input(0) or ctx.has_input(1):
        return
    # A label may be joined or computed only later.
    present = {column["name"] for column in ctx.table(0).sidecar["columns"]} - set(ctx.params.get("strategies") or ())
    spared = [name for name in (*ctx.defaults["labels"], *ctx.defaults["weights"]) if name in present]
    spared = [name for name in spared if name != ctx.params.get("y_col")]
    ctx.params["exclude"] = list(dict.fromkeys([*(ctx.params["exclude"] or []), *spared])) or None
