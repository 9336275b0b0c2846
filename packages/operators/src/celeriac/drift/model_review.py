"""Collects for a model version the reasons to doubt it, and the columns that it relies on."""

from __future__ import annotations

from typing import Any

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..errors import ArtifactNotFound, InvalidInput
from ..preparing.labelled_rows import with_label
from ..serving.model_preparation import Preparation
from ..tabular.columns import with_columns
from ..validation.important_columns import SHUFFLED_ROWS, ImportantColumns, shuffle_columns, sum_importances
from .score_histogram import Sampler

# model-doubts.ts in core has the same list.
DOUBT_CODES = ("leaking_feature", "no_better_than_baseline", "similar_labels", "leakage")


def review_model(ctx: Context, model: ModelArtifact, sampler: Sampler) -> dict[str, Any]:
    report = ctx.report_input(1) if ctx.has_input(1) else {}
    doubts = _read_doubts(model.sidecar)
    if "beats_baseline" in report.get("metrics", {}):
        # The evaluation takes precedence over the folds, because it measures the final model at its threshold.
        doubts = [each for each in doubts if each["code"] != "no_better_than_baseline"]
    doubts += [each for each in _read_doubts(report) if each not in doubts]
    review = {
        "doubts": doubts,
        "on_doubt": "hold" if ctx.params["on_doubt"] == "hold" else None,
        "important_columns": _find_important_columns(ctx, model, report, sampler),
    }
    return {name: value for name, value in review.items() if value}


def _read_doubts(sidecar: dict[str, Any]) -> list[dict[str, Any]]:
    """Each names its operator, so that the scheduler can apply that operator's `silence`."""
    origin = {"operator_id": sidecar.get("created_by", {}).get("operator_id")}
    return [each | origin for each in sidecar.get("warnings", []) if each["code"] in DOUBT_CODES]


def _find_important_columns(
    ctx: Context, model: ModelArtifact, report: dict[str, Any], sampler: Sampler
) -> ImportantColumns:
    if "important_columns" in model.sidecar:
        return list(model.sidecar["important_columns"])
    target = model.sidecar.get("target")
    # A user's code may be slow, or return anything.
    if "imported" in model.sidecar or target is None or not (model.is_regression or model.classes):
        return []
    if listed := (model.sidecar.get("summary") or {}).get("importances"):
        return sum_importances(model, listed)
    if "evaluated" not in report or ctx.algo_name != "algo_local_model_deploy":  # On Spark, a sample costs a pass.
        return []
    try:
        scored = TableArtifact(report["evaluated"])
        if "prediction_column" not in scored.sidecar:
            return []
        plan = Preparation(ctx, model, scored=scored).features
        drawn = with_label(sampler(scored, list(dict.fromkeys([*plan.inputs, target])), [], SHUFFLED_ROWS), target)
        rows, kept = plan.apply(drawn)
        labels = (drawn if kept is None else drawn.take(kept)).column(target)
        return shuffle_columns(model, with_columns(rows, {target: labels}), None)
    except (ArtifactNotFound, InvalidInput):
        return []  # The table was deleted, or `keep_cols` left the features out.
