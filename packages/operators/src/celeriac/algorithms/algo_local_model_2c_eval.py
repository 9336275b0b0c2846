"""Evaluates a binary classifier from a scored table."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..context.review import ScoredRows
from ..errors import InvalidInput, InvalidParams
from ..evaluation.baseline import compare_binary, judge
from ..evaluation.binary_metrics import evaluate, measure
from ..evaluation.group_metrics import group_table
from ..learning.training import distinct_labels, match_label, row_weights
from ..preparing.labelled_rows import evaluated_columns
from ..tabular.columns import label_text, labels, matrix, require

GROUP_MEASURES = ("auc", "ks", "accuracy", "precision", "recall", "f1")


class Scored(NamedTuple):
    """A scored table, as arrays of shape (rows,)."""

    truth: np.ndarray  # bool: is the positive label
    score: np.ndarray | None  # probability of the positive label
    predicted: np.ndarray  # bool
    weights: np.ndarray | None

    def rows(self, chosen: np.ndarray) -> Scored:
        return Scored(*(None if part is None else part[chosen] for part in self))


def run(ctx: Context) -> None:
    source = ctx.table(0)
    table = evaluated_columns(ctx)
    if table.num_rows == 0:
        raise InvalidInput("the table has no rows to evaluate")
    scored, positive, threshold = read_scored(ctx, table, source.sidecar)
    metrics, shown = evaluate(scored.truth, scored.score, scored.predicted, scored.weights, ctx.params["bins"])
    name_sides(shown[0], distinct_labels(labels(table, ctx.params["y_col"])), positive)
    if ctx.params["group_by"] is not None:
        columns = ("positive_share", *GROUP_MEASURES)
        shown.append(group_table(table, ctx.params["group_by"], columns, partial(measure_group, scored)))
    if threshold is not None:
        metrics["threshold"] = threshold
    with skip_on_error("the baseline"):
        metrics |= judge(ctx, compare_binary(metrics, *shown[0]["labels"]), table.num_rows)
    for name in ("auc", "ks", "accuracy", "f1", "log_loss"):
        if metrics.get(name) is not None:
            print(f"{name} = {metrics[name]:.6f}")
    facts = {
        "positive": positive,
        "rows": table.num_rows,
        "evaluated": source.uri,
        "model": source.sidecar.get("model"),
        **threshold_fact(source.sidecar),
    }
    answers = scored.predicted if scored.score is None else scored.score
    ctx.review.scored = ScoredRows(lambda: np.abs(scored.truth - 1.0 * answers), partial(measure_group, scored))
    ctx.write_report(0, metrics, shown, **facts)


def name_sides(confusion: dict[str, Any], found: Iterable[Any], positive: Any) -> None:
    """Adds the labels that the matrix's negative and positive side stand for. None stands for all other labels."""
    others = {label_text(label) for label in found} - {label_text(positive)}
    confusion["labels"] = [others.pop() if len(others) == 1 else None, label_text(positive)]


def read_scored(ctx: Context, table: pa.Table, sidecar: dict[str, Any]) -> tuple[Scored, Any, float | None]:
    """The arrays to measure, the positive label, and the threshold that was used."""
    params = ctx.params
    truth_labels = labels(table, params["y_col"])
    positive = positive_label(ctx, truth_labels, sidecar)
    truth = truth_labels == positive
    scores = score_values(ctx, table, sidecar, positive)
    weights = row_weights(table, params["weight_col"])
    threshold = used_threshold(ctx, table, has_scores=scores is not None)
    if threshold is None:
        predicted = as_positive(labels(table, params["pre_col"], "prediction column"), positive)
    else:
        predicted = scores >= threshold
    return Scored(truth, scores, predicted, weights), positive, threshold


def used_threshold(ctx: Context, table: pa.Table, *, has_scores: bool) -> float | None:
    """The score from which a row counts as predicted positive; None when the predicted labels decide."""
    params = ctx.params
    if params["threshold"] is not None:
        if not has_scores:
            raise ctx.invalid("threshold", "needs a score column, and the table has none (score_col)")
        return params["threshold"]
    if params["pre_col"] in table.column_names:
        return None
    if not has_scores:
        require(table, [params["pre_col"]] if params["pre_col"] else [], "prediction column")
        raise ctx.invalid("pre_col", "is null and the table has no score column (score_col): nothing to evaluate")
    sidecar = ctx.table(0).sidecar
    is_own_score = params["score_col"] in (None, sidecar.get("score_column")) and (
        params["pre_value"] is None or label_text(params["pre_value"]) == label_text(sidecar.get("positive"))
    )
    return sidecar.get("threshold", 0.5) if is_own_score else 0.5


def threshold_fact(sidecar: dict[str, Any]) -> dict[str, float]:
    """The threshold that decided the table's predicted labels, if one did."""
    return {"threshold": sidecar["threshold"]} if "threshold" in sidecar else {}


def positive_label(ctx: Context, truth: np.ndarray, sidecar: dict[str, Any]) -> Any:
    classes = distinct_labels(truth)
    wanted = ctx.params["pre_value"]
    if wanted is None:
        wanted = sidecar.get("positive")
    if wanted is not None:
        try:
            return match_label(classes, wanted, "pre_value", ctx)
        except InvalidParams:
            if len(classes) > 1:
                raise
            return wanted  # a table without a positive row can still be measured
    if len(classes) > 2:
        raise ctx.invalid(
            "pre_value", f'column "{ctx.params["y_col"]}" has {len(classes)} labels; specify which is positive'
        )
    return classes[-1]


def as_positive(predicted: np.ndarray, positive: Any) -> np.ndarray:
    """Which predictions are the positive label. Compared as text, as the two columns may differ in type."""
    wanted = label_text(positive)
    found = [value for value in distinct_labels(predicted) if label_text(value) == wanted]
    return predicted == found[0] if found else np.zeros(len(predicted), dtype=bool)


def score_column(table: pa.Table, sidecar: dict[str, Any], positive: Any) -> str | None:
    """The column the table was scored into, for this positive label; None when there is none."""
    name = sidecar.get("score_column")
    if name is None or "positive" not in sidecar:
        return name
    if sidecar["positive"] is not None and label_text(sidecar["positive"]) == label_text(positive):
        return name
    # The model's own score is of another label: the column of this one.
    of_label = f"{name}_{label_text(positive)}"
    if of_label in table.column_names:
        return of_label
    print(f'the table has no scores of label {label_text(positive)} (a column "{of_label}"): evaluated without')
    return None


def score_values(ctx: Context, table: pa.Table, sidecar: dict[str, Any], positive: Any) -> np.ndarray | None:
    """Scores, (rows,), in [0, 1]; None when there is no score column."""
    name = ctx.params["score_col"] or score_column(table, sidecar, positive)
    if name is None:
        return None
    scores = matrix(table, [name], "score column")[:, 0]
    if scores.min() < 0 or scores.max() > 1:
        raise InvalidInput(f'score column "{name}" must be in [0, 1]; it spans {scores.min():g} to {scores.max():g}')
    return scores


def measure_group(scored: Scored, chosen: np.ndarray) -> dict[str, Any]:
    part = scored.rows(chosen)
    return measure(part.truth, part.score, part.predicted, part.weights) | {"positive_share": float(part.truth.mean())}
