"""Gradient boosting by LightGBM."""

from __future__ import annotations

import inspect
from typing import Any

from ..context import Context
from ..learning.boosting import boosted_model, categorical, report_round, set_aside, train_boosted
from ..learning.supervised import Fitted, arguments
from ..learning.training import TrainingSet
from ..runtime.extras import import_extra
from ..runtime.processors import usable_jobs


def run(ctx: Context) -> None:
    import_extra("lightgbm")
    train_boosted(ctx, fit, "lightgbm")


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    import lightgbm

    make = lightgbm.LGBMRegressor if data.task == "regression" else lightgbm.LGBMClassifier
    model = make(
        **arguments(ctx, "n_estimators", "learning_rate", "num_leaves", "min_child_samples", "random_state"),
        **arguments(ctx, "subsample", "colsample_bytree", "reg_alpha", "reg_lambda"),
        max_depth=ctx.params["max_depth"] or -1,
        subsample_freq=int(ctx.params["subsample"] < 1),  # Without a frequency LightGBM ignores subsample.
        n_jobs=usable_jobs(ctx.params["n_jobs"]),
        importance_type="gain",
        # LightGBM would choose its way of building histograms by timing both, and their sums differ.
        force_col_wise=True,
        deterministic=True,
        verbose=-1,
    )
    fitted, aside = set_aside(ctx, data)
    callbacks = [lambda state: report_round(ctx, state.iteration + 1)]
    if aside is not None:
        callbacks.append(lightgbm.early_stopping(ctx.params["n_iter_no_change"], verbose=False))
    try:
        model.fit(
            fitted.x,
            fitted.y,
            sample_weight=fitted.weights,
            categorical_feature=categorical(data),
            callbacks=callbacks,
            **validation(model, aside),
        )
    except lightgbm.basic.LightGBMError as error:
        raise (MemoryError if "bad_alloc" in str(error) else ValueError)(str(error)) from error
    model.set_params(n_jobs=1)
    rounds = model.booster_.current_iteration()
    return boosted_model(model, data, rounds, lightgbm.__version__)


def validation(model: Any, aside: TrainingSet | None) -> dict[str, Any]:
    """The arguments that name the rows set aside. LightGBM 4.7 deprecates eval_set."""
    if aside is None:
        return {}
    is_recent = "eval_X" in inspect.signature(model.fit).parameters
    rows = {"eval_X": aside.x, "eval_y": aside.y} if is_recent else {"eval_set": [(aside.x, aside.y)]}
    return rows | {"eval_sample_weight": [aside.weights]}
