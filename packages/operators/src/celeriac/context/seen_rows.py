"""Compares the evaluated rows with the model's training rows by value, whatever code made the split or the model."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Mapping
from typing import Any

import numpy as np

from ..artifacts.ancestry import load_ancestor, trace_ancestors
from ..artifacts.changes import HashedTable
from ..artifacts.copies import Array, ComparedRows, Part, find_unprepared, list_comparable
from ..artifacts.lineage import rows_of, steps_of
from ..artifacts.model_signature import signature
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..storage import commit
from .attempt import AttemptContext
from .review import CHECKED, COPIES, OVERLAP, TIME, TOO_LARGE, ScoredRows
from .time_order import judge_time_order

# Fewer copies cannot move a score by much, and fewer unseen rows cannot show whether they did.
LEAST_COPIED, FEWEST_UNSEEN = 0.05, 30
# A small gain counts only if the errors of the rows confirm it.
LEAST_GAIN, LARGE_GAIN, LEAST_ERROR_SHARE = 0.005, 0.05, 0.08
SMALL_CELLS, COUNTED_ROWS = 2_000_000, 200_000
SCORE_NAMES = {"r2": "R²", "auc": "AUC", "accuracy": "accuracy", "recall": "recall"}


def find_model(scored: TableArtifact, column: str | None) -> ModelArtifact | None:
    """The model behind the predictions, also if other operators came between, or the user's code applied it."""
    for table in (each.table for each in trace_ancestors(scored, [column] if column else [])):
        if table.sidecar.get("model") and column in (None, table.sidecar.get("prediction_column")):
            return ModelArtifact(table.sidecar["model"])
        ports = (commit.stored_task(table.uri) or {}).get("inputs", {}).values()
        wired = [each["uri"] for port in ports for each in port if each.get("type") == "Model"]
        if len(wired) == 1 and column in table.schema.names:
            return ModelArtifact(wired[0])
    return None


def judge_seen_rows(ctx: AttemptContext, scored: TableArtifact, model: ModelArtifact) -> None:
    """Gives at most one warning, and records what was checked. Raises ArtifactNotFound."""
    review, facts, label = ctx.review, model.sidecar, ctx.params["y_col"]
    is_earlier = facts.get("created_by", {}).get("run_id") != ctx.run_id
    # The rows of an imported model are only a sample that came with it.
    is_imported = "imported" in facts and not any(step.get("is_own_code") for step in steps_of(facts))
    if is_imported or "_dc_" in ctx.algo_name + facts.get("algorithm", "") or not facts.get("fitted_on"):
        review.settle("imported model" if "imported" in facts else "on Spark", OVERLAP, COPIES, TIME)
        if not (is_earlier and facts.get("fitted_on")):
            return
    trained = TableArtifact(facts["fitted_on"])
    is_large = trained.rows * len(trained.schema) > SMALL_CELLS
    shared_steps = len({*trained.transforms} & {*scored.transforms}) if is_large else 0
    old, new = (find_unprepared(each, label, shared_steps) for each in (trained, TableArtifact(scored.uri)))
    chain = [read_transform(uri) for uri in facts.get("transforms") or [] if uri not in old[0].transforms]
    inputs = [spec["name"] for spec in signature(model, chain)["inputs"]]
    rows, draw = ComparedRows([old, new], inputs, label), rows_of(scored.sidecar).get("draw")
    is_one_draw = draw is not None and draw == rows_of(trained.sidecar).get("draw")
    if not set(list_comparable(old[0], new[0])) - {label}:
        review.settle("the rows share no features", OVERLAP, COPIES)
    elif not rows.may_repeat():
        pass
    elif rows.is_too_large:
        review.settle(TOO_LARGE, OVERLAP, COPIES)
    elif not is_one_draw and (count := _count_seen(old, new, {*inputs, *model.features}, label)):
        was, are = ("may have been", "may be") if "imported" in facts and is_earlier else ("was", "are")
        when = " in an earlier run" if is_earlier else ""
        fix = "Split by time, so that only newer rows are held out." if when else "Give each row to one part only."
        ctx.warn(
            "evaluated_on_training_rows",
            f"{count} of the {scored.rows} rows that are evaluated here equal rows that the model {was} trained on"
            f"{when}, so its metrics {are} too optimistic. {fix}",
        )
    elif review.scored and COPIES not in review.checks and (keys := rows.find_copies(LEAST_COPIED / 2)) is not None:
        known, asked = keys[: trained.rows], keys[trained.rows :]
        if len(asked) > scored.rows:  # Rows without a label are not evaluated.
            asked = asked[TableArtifact(scored.uri).read([label]).column(0).is_valid().to_numpy()]
        _judge_copies(ctx, review.scored, asked, ~np.isin(asked, known))
    review.settle(CHECKED, OVERLAP, COPIES)
    if "group_column" in trained.sidecar:
        review.settle("split by group", TIME)
    elif TIME not in review.checks:
        judge_time_order(ctx, old[0], new[0])


def _count_seen(old: Part, new: Part, inputs: set[str], label: str) -> int:
    """0 unless clearly more rows match than the repeats among the training rows explain."""
    shared, before, now = set(list_comparable(old[0], new[0])), HashedTable(old[0]), HashedTable(new[0])
    # All columns tell rows apart best, but one of them may change with every export, as a load time does.
    for names in (shared, shared & {*inputs, label}) if shared & inputs else (shared,):
        known, repeats = np.unique(before.hash_rows(sorted(names))[old[1]], return_counts=True)
        is_seen = np.isin(now.hash_rows(sorted(names))[new[1]], known)
        # A new row has a twin among the training rows about as often as those have one among themselves.
        expected = len(is_seen) * (1 + repeats[repeats > 1].sum()) / repeats.sum()
        if is_seen.sum() > max(1.5 * expected + 4 * math.sqrt(expected), len(is_seen) / 100):
            return int(is_seen.sum())
    # Rows that are often equal by chance still give an overlap away, if the parts have more of them than their source.
    source, other = (next(iter(load_ancestor(table).sources), None) for table, _ in (old, new))
    if not (source and other and source.uri == other.uri and source.rows <= COUNTED_ROWS):
        return 0
    kept = list_comparable(source, old[0], new[0])
    whole, first, second = (Counter(each.hash_rows(kept)) for each in (HashedTable(source), before, now))
    excess = sum((first + second - whole).values())
    return excess if excess > now.rows / 20 and not (first - whole or second - whole) else 0


def _judge_copies(ctx: AttemptContext, scored: ScoredRows, keys: Array, is_unseen: Array) -> None:
    from scipy.stats import mannwhitneyu

    count = int(is_unseen.sum())
    if count > (1 - LEAST_COPIED) * len(keys):
        return
    whole, unseen = scored.measure(np.ones(len(keys), bool)), scored.measure(is_unseen) if count else {}
    ctx.metric("unseen_rows", count)
    gain = compare_unseen(ctx, whole, unseen)
    lead = next((whole[name] - unseen[name] for name in SCORE_NAMES if unseen.get(name) is not None), 0)
    # The copies of one row are one piece of evidence.
    first, losses = np.unique(keys, return_index=True)[1], scored.compute_losses()
    new, old = losses[first[is_unseen[first]]], losses[first[~is_unseen[first]]]
    if len(new) < min(FEWEST_UNSEEN, len(old)):
        effect = "The rest are too few to tell how new rows score" + (f" ({gain})" if gain and count >= 20 else "")
    elif gain and (lead >= LARGE_GAIN or mannwhitneyu(new, old, alternative="greater").pvalue < 0.05):
        effect = f"The other {count} rows get {gain}"
    else:
        return
    ctx.warn(
        "copied_rows",
        f"{len(keys) - count} of the {len(keys)} held-out rows are copies of training rows. {effect}. "
        "Deduplicate first, or hold rows out at random with the split operator, which keeps copies together.",
    )


def compare_unseen(ctx: AttemptContext, whole: Mapping[str, Any], unseen: Mapping[str, Any]) -> str | None:
    """Records the scores of unseen rows, and names the first one that the copies have clearly raised."""
    names = [name for name in SCORE_NAMES if whole.get(name) is not None and unseen.get(name) is not None]
    for name in names:
        ctx.metric(f"unseen_{name}", unseen[name])
    for name in names:
        if whole[name] - unseen[name] >= max(LEAST_GAIN, LEAST_ERROR_SHARE * (1 - whole[name])):
            return f"{SCORE_NAMES[name]} {unseen[name]:.3f}, not {whole[name]:.3f}"
    return None
