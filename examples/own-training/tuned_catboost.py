"""Tunes CatBoost with Optuna. Only the workers install them. Start `celeriac standalone`, then run this file."""

import numpy as np
import pandas as pd
from sklearn.metrics import log_loss
from sklearn.model_selection import train_test_split

from celeriac import Client, Model, Report, dag, operator, ops

REQUIREMENTS = ["catboost==1.2.10", "optuna==5.1.0"]


@operator
def make_customers(count: int = 2000, seed: int = 1) -> pd.DataFrame:
    """Makes synthetic customers. Some have no known spending."""
    draw = np.random.default_rng(seed)
    plan, region = (
        draw.choice(["monthly", "yearly", "trial"], count),
        draw.integers(1, 6, count),
    )
    months, spending = draw.integers(1, 60, count), draw.gamma(4, 10, count)
    risk = (
        2 * (plan == "trial")
        + (region == 3)
        - months / 15
        + spending / 40
        + draw.normal(0, 0.7, count)
    )
    spending[draw.random(count) < 0.05] = np.nan
    return pd.DataFrame(
        {
            "plan": plan,
            "region": region,
            "months": months,
            "spending": spending,
            "churned": risk > 0,
        }
    )


@operator(requirements=REQUIREMENTS)
def train(customers: pd.DataFrame, trials: int = 8) -> tuple[Model, Report]:
    import optuna
    from catboost import CatBoostClassifier

    x, y = customers.drop(columns="churned"), customers["churned"]
    x_fit, x_check, y_fit, y_check = train_test_split(x, y, random_state=0)
    fixed = {
        "iterations": 60,
        "cat_features": ["plan", "region"],
        "verbose": False,
        "allow_writing_files": False,
    }

    def objective(trial: optuna.Trial) -> float:
        depth, rate = (
            trial.suggest_int("depth", 2, 6),
            trial.suggest_float("learning_rate", 0.03, 0.5, log=True),
        )
        model = CatBoostClassifier(**fixed, depth=depth, learning_rate=rate).fit(
            x_fit, y_fit
        )
        return float(log_loss(y_check, model.predict_proba(x_check)))

    study = optuna.create_study(sampler=optuna.samplers.TPESampler(seed=0))
    study.optimize(objective, n_trials=trials)
    best = CatBoostClassifier(**fixed, **study.best_params).fit(x, y)
    return best, {"log_loss": study.best_value, **study.best_params}


@dag
def tuned_churn() -> None:
    training, held_out = ops.split(make_customers(), test=0.25)
    model, _ = train(training)
    report = ops.evaluate(ops.predict(held_out, model), target="churned")
    ops.deploy(
        model, report, name="tuned-churn", alias="champion", when=report.auc > 0.8
    )


if __name__ == "__main__":
    run = Client().run(tuned_churn).wait()
    print(
        run.model.predict(
            {"plan": "trial", "region": 3, "months": 2, "spending": None}
        ).to_string()
    )
