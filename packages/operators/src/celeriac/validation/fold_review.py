"""Judges folds as an evaluation judges its held-out rows."""

from __future__ import annotations

from ..artifacts.copies import number_keys
from ..context import Context
from ..context.optional_checks import skip_on_error
from ..context.review import CHECKED, COPIES, OVERLAP, PRECEDED, TIME, TOO_LARGE
from ..context.seen_rows import LEAST_COPIED, compare_unseen
from ..context.time_order import judge_time_order
from .folds import compare_rows, cut_by_copies, is_random
from .trainer import Trainer
from .trials import Trial, find_base, repeat_trial


def review_folds(ctx: Context, trainer: Trainer, best: Trial, prefix: str = "") -> dict[str, float]:
    """Gives the warnings about the best trial, and returns the metrics that the report gains."""
    metrics, review = best.judge(ctx, prefix), ctx.review
    if ctx.skips_verdicts or "y_col" not in trainer.schema["properties"]:
        return metrics
    review.settle(CHECKED, OVERLAP)
    if not is_random(ctx) or ctx.has_warned("leakage"):
        review.settle(PRECEDED if is_random(ctx) else "folds by group or time", COPIES, TIME)
    else:
        _judge_copies(ctx, trainer, best)
        judge_time_order(ctx, find_base(ctx)[1], None)
    ctx.conclude_review()
    return metrics


@skip_on_error("the search for copies")
def _judge_copies(ctx: Context, trainer: Trainer, best: Trial) -> None:
    """Repeats the trial on folds that keep copies together, but only if there are enough copies to matter."""
    rows = compare_rows(ctx, base := find_base(ctx)[1])
    if ctx.params.get("keep_copies") or ctx.defaults.get("keeps_copies") or not rows.may_repeat():
        pass
    elif rows.is_too_large:
        ctx.review.settle(TOO_LARGE, COPIES)
    elif (keys := rows.find_copies(LEAST_COPIED / 2)) is not None:
        unseen = repeat_trial(ctx, trainer, best, cut_by_copies(ctx, base, keys, trainer.has_classes))
        if unseen.error:
            raise unseen.error
        copied = len(keys) - number_keys(keys).max() - 1
        if gain := compare_unseen(ctx, best.summary(), unseen.summary()):
            ctx.warn(
                "copied_rows",
                f"{copied} of the {len(keys)} rows are copies of others. Folds that keep copies together give {gain}. "
                "To get such folds, publish the DAG again, without keep_copies: false.",
            )
    ctx.review.settle(CHECKED, COPIES)
