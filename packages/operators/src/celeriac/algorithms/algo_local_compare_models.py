"""Ranks several trainers and a baseline on the same folds, and trains the best one on all rows."""

from __future__ import annotations

from typing import Any

from ..artifacts import reports
from ..context import Context
from ..errors import InvalidInput
from ..execution.scratch import scratch_of
from ..validation.fold_review import review_folds
from ..validation.important_columns import ImportantColumns, shuffle_columns
from ..validation.measures import chosen_metric
from ..validation.ranking import BASELINE, rank
from ..validation.rivals import list_rivals
from ..validation.trainer import Trainer
from ..validation.trials import Fold, Trial, run_on_folds, total_steps
from .algo_local_param_search import final_model


def run(ctx: Context) -> None:
    trainers, task = list_rivals(ctx)
    # The first trainer decides whether the folds are stratified, so it must be one that can do the task.
    names = sorted(trainers, key=lambda name: trainers[name].has_classes != (task == "classification"))
    tried, folds = run_on_folds(ctx, [(trainers[name], {}) for name in names])
    trials = dict(zip(names, tried, strict=True))
    metric, entries = _rank_trials(ctx, trials, task)
    winner = next(entry["algorithm"] for entry in entries if entry["standing"] == "best")
    best, steps = trials[winner], total_steps(ctx, len(trials))
    metrics = {f"cv_{name}": best.summary()[name] for name in (metric, f"{metric}_std")}
    metrics |= review_folds(ctx, trainers[winner], best, "cv_")
    print(f"best {metric} = {metrics[f'cv_{metric}']:.6f} with {winner}")
    important = _find_important_columns(ctx, trainers[winner], folds[-1])
    model = final_model(ctx, trainers[winner], best, steps)
    facts = {key: value for key, value in model.sidecar.items() if key not in ("files", "bytes")}
    facts |= {"metrics": facts.get("metrics", {}) | metrics, "important_columns": important}
    uri = ctx.write_model(0, model.estimator, facts)
    ctx.compat(facts.get("compat") or [])
    ranking = {"metric": metric, "folds": len(folds), "entries": entries, "important_columns": important}
    if ctx.has_warned("copied_rows"):
        # The order rewards memorising. Clients that do not know `withheld` must not name a clear winner either.
        for entry in (each for each in entries if each["standing"] == "worse" and each["algorithm"] != BASELINE):
            entry["standing"] = "within_noise"
        ranking["withheld"] = True
    ctx.value("best_algorithm", winner)
    ctx.value("ranking", ranking)
    ctx.write_report(1, metrics, _draw_charts(ranking), model=uri, positive=facts.get("positive"))
    ctx.progress(steps, steps, "trained")


def _rank_trials(ctx: Context, trials: dict[str, Trial], task: str) -> tuple[str, list[dict[str, Any]]]:
    errors = {
        name: str(trial.error or f"it cannot do a {task}")
        for name, trial in trials.items()
        if trial.error or not trial.outcomes[0].task.endswith(task)
    }
    finished = {name: trial for name, trial in trials.items() if name not in errors}
    if not finished:
        name, error = next(iter(errors.items()))
        raise InvalidInput(f"every algorithm failed, first {name}: {error}")
    for name, error in errors.items():
        ctx.warn("algorithm_not_ranked", f"{name} is not ranked: {error}")
    outcomes = next(iter(finished.values())).outcomes
    measures = {name: [each.metrics for each in trial.outcomes] for name, trial in finished.items()}
    measures[BASELINE] = [each.comparison.baseline if each.comparison else {} for each in outcomes]
    defined = set.intersection(*(set(fold) for folds in measures.values() for fold in folds))
    metric = chosen_metric(ctx, outcomes[0].task, defined)
    return metric, rank({name: [fold[metric] for fold in folds] for name, folds in measures.items()}, errors, metric)


def _find_important_columns(ctx: Context, trainer: Trainer, fold: Fold) -> ImportantColumns:
    """Uses held-out rows, because on training rows a column that the model has memorised looks important."""
    with ctx.hold(scratch_of).briefly() as scratch:
        model = trainer.fit(scratch, fold.training, {})
        return shuffle_columns(model, fold.read_held(model, ctx.params["y_col"]), ctx.params["weight_col"])


def _draw_charts(ranking: dict[str, Any]) -> list[dict[str, Any]]:
    columns = ["algorithm", "score", "margin", "standing"]
    rows = [[entry[name] for name in columns] for entry in ranking["entries"]]
    charts = [reports.table("ranking", f"Ranking by {ranking['metric']}", columns, rows) | {"ranking": ranking}]
    if bars := [(each["column"], each["share"]) for each in ranking["important_columns"]]:
        charts.append(reports.bar("importances", "Columns that matter", "feature", "share", bars))
    return charts
