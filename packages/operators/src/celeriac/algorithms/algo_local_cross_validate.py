"""Measures a trainer on folds that are held out in turn."""

from __future__ import annotations

from ..context import Context
from ..validation.fold_review import review_folds
from ..validation.trainer import Trainer
from ..validation.trials import Outcome, run_trials, total_steps


def run(ctx: Context) -> None:
    trainer = Trainer(ctx)
    [trial] = run_trials(ctx, trainer, [{}], require_success)
    summary = trial.summary()
    for name in dict.fromkeys(name for outcome in trial.outcomes for name in outcome.metrics):
        if name in summary:
            print(f"{name} = {summary[name]:.6f} ± {summary[f'{name}_std']:.6f}")
        else:
            print(f"{name} is not defined on every fold; fewer folds may help")
    facts = {"algorithm": trainer.name, "evaluated": ctx.table(0).uri, "positive": trial.outcomes[0].positive}
    ctx.write_report(0, summary | review_folds(ctx, trainer, trial), [trial.chart()], **facts)
    steps = total_steps(ctx, 1)
    ctx.progress(steps, steps, "measured")


def require_success(outcome: Outcome) -> None:
    if outcome.error is not None:
        raise outcome.error
