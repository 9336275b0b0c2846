"""Gradient boosting by XGBoost."""

from __future__ import annotations

from typing import Any

from ..context import Context
from ..learning.boosting import boosted_model, report_round, set_aside, train_boosted
from ..learning.supervised import Fitted, arguments
from ..learning.training import TrainingSet
from ..runtime.extras import import_extra
from ..runtime.processors import usable_jobs


def run(ctx: Context) -> None:
    import_extra("xgboost")
    train_boosted(ctx, fit, "xgboost")


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    import xgboost

    class Progress(xgboost.callback.TrainingCallback):
        def after_iteration(self, model: Any, epoch: int, evals_log: Any) -> bool:
            report_round(ctx, epoch + 1)
            return False

    make = xgboost.XGBRegressor if data.task == "regression" else xgboost.XGBClassifier
    model = make(
        **arguments(ctx, "n_estimators", "learning_rate", "min_child_weight", "gamma", "random_state"),
        **arguments(ctx, "subsample", "colsample_bytree", "reg_alpha", "reg_lambda"),
        max_depth=ctx.params["max_depth"] or 0,
        n_jobs=usable_jobs(ctx.params["n_jobs"]),
        early_stopping_rounds=ctx.params["n_iter_no_change"],
        enable_categorical=True,
        feature_types=["c" if "categories" in feature else "q" for feature in data.features],
        importance_type="total_gain",
        callbacks=[Progress()],
    )
    fitted, aside = set_aside(ctx, data)
    validation = {} if aside is None else {"eval_set": [(aside.x, aside.y)], "sample_weight_eval_set": [aside.weights]}
    try:
        model.fit(fitted.x, fitted.y, sample_weight=fitted.weights, verbose=False, **validation)
    except xgboost.core.XGBoostError as error:
        reason = str(error).partition("Stack trace")[0]
        raise (MemoryError if "bad_" in reason and "alloc" in reason else ValueError)(reason) from error
    model.set_params(callbacks=None, n_jobs=1)  # The callback holds the context, which must not be stored.
    rounds = ctx.params["n_estimators"] if aside is None else model.best_iteration + 1
    return boosted_model(model, data, rounds, xgboost.__version__)
