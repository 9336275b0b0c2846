"""Reviews the positive label that the scheduler has taken from a model's serving version and sent as `pre_value`."""

from __future__ import annotations

from typing import Any

from ..context import Context
from ..tabular.columns import AUTO_CLASSES, RARE_SHARE, count_labels, label_text


def review_kept_label(ctx: Context) -> None:
    """Drops the label if the rows lack it, so that the training succeeds and the registry holds its version.

    It is also dropped if the operator would choose it anyway. The cache key is then that of the first training.
    """
    target = ctx.params["y_col"]
    if not ctx.has_input(0) or target not in ctx.table(0).schema.names:
        return
    counts = count_labels(ctx.table(0).read([target]).column(0))
    kept = ctx.params["pre_value"]
    are_classes = len(counts) <= AUTO_CLASSES and not any(isinstance(each, float) and each % 1 for each in counts)
    if not are_classes or kept not in map(label_text, counts) or kept == _find_own_choice(ctx.params, counts):
        ctx.params["pre_value"] = None


def _find_own_choice(params: dict[str, Any], counts: dict[Any, int]) -> str | None:
    # The trainer inside a search or a comparison may have a rule of its own.
    if len(counts) != 2 or "rare_positive" in str(params.get("params")):
        return None
    lesser, greater = sorted(counts)
    is_rare = params["rare_positive"] and counts[lesser] / sum(counts.values()) < RARE_SHARE
    return label_text(lesser if is_rare else greater)
