"""Gradient boosted decision trees for classification and regression."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any, Union

import sklearn
from sklearn.ensemble import GradientBoostingClassifier, GradientBoostingRegressor

from ..context import Context
from ..errors import InvalidInput
from ..evaluation.regression_metrics import training_measures
from ..learning.importances import importances, loss_by_tree
from ..learning.training import TrainingSet, label_facts, model_facts, require_float32, require_split, training_set
from ..learning.watched_fit import watched_fit
from ..sklearn_compat import map_gbdt, parse_version

OWN = ("x_cols", "y_col", "pre_value", "rare_positive", "weight_col", "task")
CLASS_LOSSES = (None, "log_loss", "deviance", "exponential")

Model = Union[GradientBoostingClassifier, GradientBoostingRegressor]


def run(ctx: Context) -> None:
    wanted = ctx.params["n_estimators"]
    ctx.progress(0, wanted, "reading")
    data = training_set(ctx, ctx.params["task"])
    require_float32(data)
    check_loss(ctx, data)
    labels = label_facts(ctx, data)
    if ctx.params["loss"] == "exponential" and len(labels["classes"]) > 2:
        raise ctx.invalid("loss", f"exponential needs two classes, the data has {len(labels['classes'])}")
    if ctx.params["n_iter_no_change"] is not None:
        require_split(data, ctx.params["validation_fraction"], ctx.params["y_col"], "n_iter_no_change")
    given = {name: value for name, value in ctx.params.items() if name not in OWN}
    mapping = map_gbdt(given, parse_version(sklearn.__version__), data.task)
    ctx.compat(mapping.records)
    make = GradientBoostingRegressor if data.task == "regression" else GradientBoostingClassifier
    model = make(**mapping.kwargs)
    ctx.progress(0, wanted, f"fitting {len(data.x)} rows, {len(data.names)} features", at_once=True)

    def on_tree(index: int, *_: Any) -> bool:
        ctx.progress(index + 1, wanted, f"tree {index + 1} of {wanted}")
        return False

    with watched_fit() as fit, parts_weigh_something(ctx, data):
        model.fit(data.x, data.y, sample_weight=data.weights, monitor=on_tree)
    metrics = {"trees": int(model.n_estimators_), "train_loss": float(model.train_score_[-1]), **fit.metrics()}
    metrics |= training_measures(model, data)
    found = summary(model, data.names)
    ctx.write_model(0, model, model_facts(ctx, data, **labels, compat=mapping.records, metrics=metrics, summary=found))
    early = "" if model.n_estimators_ == wanted else f", stopped early after {model.n_estimators_} trees"
    ctx.progress(wanted, wanted, f"trained{early}")


@contextlib.contextmanager
def parts_weigh_something(ctx: Context, data: TrainingSet) -> Iterator[None]:
    """Says what it means when scikit-learn, having parted the rows for early stopping, finds too little in one part."""
    try:
        yield
    except (ValueError, ZeroDivisionError) as error:
        if ctx.params["n_iter_no_change"] is None or data.weights is None or (data.weights > 0).all():
            raise
        raise InvalidInput(
            "n_iter_no_change splits the rows in two, and one part has no weight at all or weight for only one "
            "label: remove the rows with weight 0, or leave out n_iter_no_change",
            column=ctx.params["weight_col"],
        ) from error


def check_loss(ctx: Context, data: TrainingSet) -> None:
    """Raises InvalidParams when the loss is not one of the task; the schema knows only of tasks that are given."""
    loss = ctx.params["loss"]
    if loss is not None and (loss in CLASS_LOSSES) != (data.task == "classification"):
        raise ctx.invalid("loss", f"{loss} is not a loss for a {data.task}")


def summary(model: Model, names: list[str]) -> dict[str, Any]:
    """Impurity importances, greatest first, and the training loss after each tree (thinned to 200)."""
    return {
        "importances": importances(model.feature_importances_, names),
        "train_loss": loss_by_tree(model.train_score_),
    }
