"""Collects for a model version the reasons to doubt it, and the columns that it relies on."""

from __future__ import annotations

from typing import Any

from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact, read_sidecar
from ..context import Context
from ..errors import ArtifactNotFound, SoftTimeLimitExceeded
from ..evaluation.baseline import USEFUL_AUC
from ..manifests import registry
from ..preparing.labelled_rows import with_label
from ..serving.model_preparation import Preparation
from ..shared_tables import DOUBT_CODES
from ..tabular.columns import with_columns
from ..transforms.python_step import PythonStep
from ..validation.important_columns import (
    MOST_FEATURES,
    MOST_SHUFFLED,
    SHUFFLED_ROWS,
    ImportantColumns,
    shuffle_columns,
    sum_importances,
)
from .input_histograms import MAX_INPUTS
from .score_histogram import ROWS, Sampler

SHUFFLING_SECONDS = 1.0
USEFUL_R2 = 0.02
# These fault the split and not the model. Its score is then no standard for a version with a better split.
SPLIT_FAULTS = ("split_ignores_time", "evaluated_on_training_rows")


def review_model(ctx: Context, model: ModelArtifact, sampler: Sampler) -> dict[str, Any]:
    report = ctx.report_input(1) if ctx.has_input(1) else {}
    doubts = _read_doubts(model.sidecar)
    if "beats_baseline" in report.get("metrics", {}):
        # The evaluation takes precedence over the folds, because it measures the final model at its threshold.
        doubts = [each for each in doubts if each["code"] != "no_better_than_baseline"]
    doubts += [each for each in _read_doubts(report) if each not in doubts]
    if model.is_regression and _has_one_label(model):  # No evaluation can compare such a model with the baseline.
        doubts.append({"code": "no_better_than_baseline", "message": "All training rows have the same label."})
    elif _is_useful(model, report):
        doubts = [each | {"is_minor": True} if each["code"] == "no_better_than_baseline" else each for each in doubts]
    try:
        important = _find_important_columns(ctx, model, report, sampler)
    except SoftTimeLimitExceeded:
        raise
    except Exception as error:  # The version serves just as well without them.
        print(f"the important columns could not be measured: {error}")
        important = []
    review = {
        "doubts": doubts,
        "important_columns": important,
        "is_optimistic": any(each["code"] in SPLIT_FAULTS for each in report.get("warnings", [])),
    }
    return {name: value for name, value in review.items() if value}


def _has_one_label(model: ModelArtifact) -> bool:
    table = read_sidecar(model.sidecar["fitted_on"])
    label: dict[str, Any] = next((each for each in table["columns"] if each["name"] == model.sidecar.get("target")), {})
    return table["rows"] > 1 and "min" in label and label["min"] == label.get("max")


def _is_useful(model: ModelArtifact, report: dict[str, Any]) -> bool:
    """Whether the model beats every constant that could be served in its place, although its evaluation warns.

    A model of a rare event ranks well, and never answers the event. Later rows have a mean that nobody knew beforehand.
    """
    metrics = (model.sidecar.get("metrics") or {}) | report.get("metrics", {})
    if not model.is_regression:
        return bool((metrics.get("auc") or metrics.get("cv_auc") or 0) >= USEFUL_AUC)
    try:
        scored = read_sidecar(report["evaluated"])
        tables, target = (scored, read_sidecar(read_sidecar(scored["model"])["fitted_on"])), model.sidecar["target"]
        held, trained = (next(each["mean"] for each in table["columns"] if each["name"] == target) for table in tables)
        return bool(metrics["rmse"] ** 2 <= (1 - USEFUL_R2) * (metrics["baseline_rmse"] ** 2 + (held - trained) ** 2))
    except (ArtifactNotFound, KeyError, StopIteration, TypeError):
        return False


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
    if "imported" in model.sidecar or target is None or not (model.is_regression or model.classes):
        return []
    if listed := (model.sidecar.get("summary") or {}).get("importances"):
        return sum_importances(model, listed)
    if "evaluated" not in report or ctx.algo_name != "algo_local_model_deploy":  # On Spark, a sample costs a pass.
        return []
    scored = TableArtifact(report["evaluated"])
    if "prediction_column" not in scored.sidecar or len(model.features) > MOST_FEATURES:
        return []
    plan = Preparation(ctx, model, scored=scored).features
    # A user's code may be slow, or have side effects.
    if not registry.is_builtin(model.sidecar["algorithm"]) or any(
        isinstance(step.transform, PythonStep) for step in plan.steps
    ):
        return []
    names = list(dict.fromkeys([*plan.inputs, target]))
    if len(names) > min(MAX_INPUTS, MOST_SHUFFLED):  # The sampler would read a wider table twice.
        return []
    drawn = with_label(sampler(scored, names, [], SHUFFLED_ROWS), target)
    rows, kept = plan.apply(drawn)
    labels = (drawn if kept is None else drawn.take(kept)).column(target)
    return shuffle_columns(
        model, with_columns(rows, {target: labels}), None, most_scored=ROWS, seconds=SHUFFLING_SECONDS
    )
