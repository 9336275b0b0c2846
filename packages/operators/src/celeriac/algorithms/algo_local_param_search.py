"""Cross-validates combinations of a trainer's parameters, and trains the best one on all rows."""

from __future__ import annotations

import json
import math
from typing import Any

from ..artifacts import reports
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..context import Context
from ..execution.scratch import scratch_of
from ..learning.own_preparation import store_preparation
from ..validation.fold_review import review_folds
from ..validation.measures import chosen_metric, merit
from ..validation.search_space import candidates
from ..validation.trainer import Trainer
from ..validation.trials import Outcome, Trial, run_trials, total_steps


def run(ctx: Context) -> None:
    trainer = Trainer(ctx)
    trials = run_trials(ctx, trainer, candidates(ctx, trainer.schema["properties"]), lambda fit: check_metric(ctx, fit))
    finished = [trial for trial in trials if trial.error is None]
    if not finished:
        raise type(trials[0].error)(f"all {len(trials)} trials failed, the first in {trials[0].error}")
    metric = chosen_metric(ctx, finished[0].outcomes[0].task, {name for trial in finished for name in trial.summary()})
    ranked = sorted(trials, key=lambda trial: merit_of(trial, metric), reverse=True)
    best, failed = ranked[0], len(trials) - len(finished)
    summary = best.summary()
    if failed:
        print(f"warning: {failed} of {len(trials)} trials failed; the report has their errors")
    print(f"best {metric} = {summary[metric]:.6f} with {json.dumps(best.candidate, ensure_ascii=False)}")
    steps = total_steps(ctx, len(trials))
    model = final_model(ctx, trainer, best, steps)
    metrics = {f"cv_{name}": summary[name] for name in (metric, f"{metric}_std")}
    metrics |= {"trials": len(trials), "failed_trials": failed} | review_folds(ctx, trainer, best, "cv_")
    facts = {key: value for key, value in model.sidecar.items() if key not in ("files", "bytes")}
    uri = ctx.write_model(0, model.estimator, facts | {"metrics": facts.get("metrics", {}) | metrics})
    ctx.compat(facts.get("compat") or [])
    charts = [trials_chart(ranked, metric), best.chart()]
    ctx.write_report(1, metrics, charts, model=uri, best_params=best.candidate, positive=facts.get("positive"))
    # As metrics of the operator, the chosen numbers get columns in the table of experiments.
    for name, value in best.candidate.items():
        if type(value) in (int, float):
            ctx.metric(f"best_{name}", value)
    ctx.progress(steps, steps, "trained")


def check_metric(ctx: Context, outcome: Outcome) -> None:
    """Tells of a metric that does not exist at the first fit. Only for clusters does that depend on the trial."""
    if outcome.error is None and outcome.task != "clustering":
        chosen_metric(ctx, outcome.task, outcome.metrics)


def merit_of(trial: Trial, metric: str) -> float:
    value = trial.summary().get(metric)
    return -math.inf if value is None else merit(metric, value)


def final_model(ctx: Context, trainer: Trainer, best: Trial, steps: int) -> ModelArtifact:
    def report(_current: float, _total: float, message: str) -> None:
        ctx.progress(steps - 1, steps, f"the best on all rows: {message}", at_once=True)

    model = trainer.fit(ctx.hold(scratch_of), {"uri": ctx.table(0).uri, "type": "Table"}, best.candidate, report)
    if len(model.sidecar.get("transforms") or []) > len(ctx.table(0).transforms):
        prepared = store_preparation(ctx, TableArtifact(model.sidecar["fitted_on"]))
        model.sidecar |= {"fitted_on": ctx.outputs.settle(prepared.uri), "transforms": prepared.transforms}
    return model


def trials_chart(ranked: list[Trial], metric: str) -> dict[str, Any]:
    names, measures = sorted(ranked[0].candidate), [metric, f"{metric}_std"]
    rows = [
        [
            rank,
            *(cell(trial.candidate[name]) for name in names),
            *map(trial.summary().get, measures),
            str(trial.error or ""),
        ]
        for rank, trial in enumerate(ranked, 1)
    ]
    return reports.table("trials", "Trials, best first", ["rank", *names, *measures, "error"], rows)


def cell(value: Any) -> Any:
    return value if type(value) in (int, float, str) else json.dumps(value, ensure_ascii=False)
