"""Trials: each is one set of parameters, trained and measured on every fold."""

from __future__ import annotations

import itertools
from collections.abc import Callable
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa

from ..artifacts import reports
from ..artifacts.lineage import rows_of
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact, read_sidecar
from ..context import Context
from ..context.leakage import find_in_folds
from ..errors import InvalidInput, InvalidParams, OperatorError
from ..evaluation.baseline import Comparison, average_folds, judge
from ..execution.scratch import Reference, scratch_of
from ..learning.own_preparation import prepare_like
from ..preparing.labelled_rows import count_unlabelled, with_label
from ..runtime.processors import usable_jobs
from .folds import Masks, fold_masks
from .measures import METRICS, measure_with_baseline, read_truth
from .parallel import parallel_map
from .trainer import Trainer
from .upstream import Step, not_refitted, prepared, preparing_steps, shared_lineage


class Fold(NamedTuple):
    number: int
    training: Reference
    held: Reference

    def read_held(self, model: ModelArtifact, target: str | None) -> pa.Table:
        """The held-out rows that have a label, as a model of this fold takes them."""
        rows = with_label(TableArtifact(self.held["uri"]).read(), target)
        return prepare_like(model, TableArtifact(self.training["uri"]), rows)


class Outcome(NamedTuple):
    """One fit. A refusal of its parameters or rows is a value, since other trials may do well."""

    metrics: dict[str, float]
    task: str = ""
    rows: int = 0
    error: OperatorError | None = None
    positive: Any = None
    comparison: Comparison | None = None


class Trial(NamedTuple):
    candidate: dict[str, Any]
    outcomes: list[Outcome]

    @property
    def error(self) -> OperatorError | None:
        return next((outcome.error for outcome in self.outcomes if outcome.error), None)

    def summary(self) -> dict[str, float]:
        """The mean and, as `<name>_std`, the standard deviation of each metric that all folds have."""
        out = {}
        for name in METRICS:
            values = [outcome.metrics.get(name) for outcome in self.outcomes]
            if None not in values:
                out |= {name: float(np.mean(values)), f"{name}_std": float(np.std(values))}
        return out

    def judge(self, ctx: Context, prefix: str = "") -> dict[str, float]:
        """Compares the folds with their baselines, as an evaluation does, and returns the metrics of that."""
        folds = [outcome.comparison for outcome in self.outcomes if outcome.comparison]
        return judge(ctx, average_folds(folds), sum(each.rows for each in self.outcomes), prefix) if folds else {}

    def chart(self) -> dict[str, Any]:
        names = [name for name in METRICS if any(name in outcome.metrics for outcome in self.outcomes)]
        rows = [[number, each.rows, *map(each.metrics.get, names)] for number, each in enumerate(self.outcomes, 1)]
        return reports.table("folds", "Folds", ["fold", "rows", *names], rows)


def total_steps(ctx: Context, trials: int) -> int:
    """Progress counts the preparation of each fold, each fit, and what the operator does afterwards."""
    return ctx.params["folds"] * (1 + trials) + 1


def run_trials(
    ctx: Context,
    trainer: Trainer,
    candidates: list[dict[str, Any]],
    watch: Callable[[Outcome], None] | None = None,
) -> list[Trial]:
    """`watch` sees each fit as it ends, and stops all by raising."""
    return run_on_folds(ctx, [(trainer, candidate) for candidate in candidates], watch)[0]


def run_on_folds(
    ctx: Context, candidates: list[tuple[Trainer, dict[str, Any]]], watch: Callable[[Outcome], None] | None = None
) -> tuple[list[Trial], list[Fold]]:
    """As `run_trials`, with a trainer for each candidate. All share the folds of the first."""
    for trainer, candidate in candidates:
        trainer.check(candidate)
    total, done = total_steps(ctx, len(candidates)), itertools.count(1)
    ctx.progress(0, total, "preparing folds")
    folds = _prepare_folds(
        ctx, candidates[0][0], lambda _: ctx.progress(next(done), total, "preparing folds", at_once=True)
    )
    fits = [(*candidate, fold) for candidate in candidates for fold in folds]

    def heard(outcome: Outcome) -> None:
        step = next(done)
        ctx.progress(step, total, f"fit {step - len(folds)} of {len(fits)}")
        if watch is not None:
            watch(outcome)

    outcomes = iter(parallel_map(lambda fit: _try(ctx, *fit), fits, usable_jobs(ctx.params["n_jobs"]), heard))
    return [Trial(candidate, [next(outcomes) for _ in folds]) for _, candidate in candidates], folds


def repeat_trial(ctx: Context, trainer: Trainer, trial: Trial, masks: Masks) -> Trial:
    """The same trial on other folds."""
    folds, jobs = _cut_folds(ctx, masks, lambda _: None), usable_jobs(ctx.params["n_jobs"])
    outcomes = parallel_map(lambda fold: _try(ctx, trainer, trial.candidate, fold), folds, jobs, lambda _: None)
    return Trial(trial.candidate, outcomes)


def find_base(ctx: Context) -> tuple[list[Step], TableArtifact]:
    """The steps that each fold repeats, and the table that the folds are cut from."""
    steps = (
        preparing_steps(ctx.table(0), ctx.params["time_col"] or ctx.params["group_col"])
        if ctx.params["refit_steps"]
        else []
    )
    return steps, steps[0].source if steps else ctx.table(0)


def _prepare_folds(ctx: Context, trainer: Trainer, on_fold: Callable[[Fold], None]) -> list[Fold]:
    steps, base = find_base(ctx)
    if steps:
        print(f"run again for each fold: {', '.join(step.algo_name for step in steps)}")
    if shared := not_refitted(base, steps):
        print(f"warning: not fitted again for each fold, so the metrics may be too good: {', '.join(shared)}")
        ctx.metric("steps_not_refitted", len(shared))
    for code, message in find_in_folds(rows_of(base.sidecar), shared_lineage(base, steps), ctx.params["y_col"]):
        ctx.warn(code, message)
    _warn_of_encoded_group(ctx)
    count_unlabelled(ctx, ctx.table(0))
    trainer.judge_table()
    return _cut_folds(ctx, fold_masks(ctx, base, has_classes=trainer.has_classes), on_fold)


def _cut_folds(ctx: Context, masks: Masks, on_fold: Callable[[Fold], None]) -> list[Fold]:
    (steps, base), scratch = find_base(ctx), ctx.hold(scratch_of)
    facts = {
        key: base.sidecar[key] for key in ("transforms", "reading", "group_column", "pandas") if key in base.sidecar
    }

    def prepare(number: int) -> Fold:
        parts = [scratch.table(base.read(base.schema.names).filter(mask), facts) for mask in masks[number - 1]]
        try:
            return Fold(number, *prepared(scratch, steps, *parts))
        except (InvalidInput, InvalidParams) as error:
            raise type(error)(f"preparing fold {number} (see refit_steps): {error}") from error

    return parallel_map(prepare, range(1, len(masks) + 1), usable_jobs(ctx.params["n_jobs"]), on_fold)


def _warn_of_encoded_group(ctx: Context) -> None:
    """The group column itself is kept from the trainer, but columns that a transform has made of it are not."""
    table, group = ctx.table(0), ctx.params["group_col"]
    if group is None or group in table.schema.names:
        return
    for sidecar in map(read_sidecar, table.transforms):
        if group in sidecar["columns"]:
            operator = sidecar["created_by"]["operator_id"]
            ctx.warn("leakage", f'Operator "{operator}" made features of the group column "{group}". Exclude it there.')


def _try(ctx: Context, trainer: Trainer, candidate: dict[str, Any], fold: Fold) -> Outcome:
    try:
        with ctx.hold(scratch_of).briefly() as scratch:
            model = trainer.fit(scratch, fold.training, candidate)
            held = fold.read_held(model, ctx.params["y_col"])
            truth = read_truth(model, held, ctx.params["y_col"], ctx.params["weight_col"])
            metrics, comparison = measure_with_baseline(model, model.matrix(held), truth)
            return Outcome(
                metrics, model.sidecar["task"], held.num_rows, None, model.sidecar.get("positive"), comparison
            )
    except (InvalidInput, InvalidParams) as error:
        return Outcome({}, error=type(error)(f"fold {fold.number}: {error}"))
