"""Classification and regression by the nearest training rows."""

from __future__ import annotations

from sklearn.neighbors import KNeighborsClassifier, KNeighborsRegressor

from ..context import Context
from ..learning.supervised import Fitted, arguments, train
from ..learning.training import TrainingSet, require_squares, training_set


def run(ctx: Context) -> None:
    data = training_set(ctx, ctx.params["task"])
    require_squares(data)
    if ctx.params["n_neighbors"] > len(data.x):
        raise ctx.invalid("n_neighbors", f"must be at most the {len(data.x)} rows of the table")
    # Every training row is its own nearest neighbour, so a measure on these rows would mislead.
    train(ctx, data, fit, measures_itself=False)


def fit(ctx: Context, data: TrainingSet) -> Fitted:
    make = KNeighborsRegressor if data.task == "regression" else KNeighborsClassifier
    model = make(**arguments(ctx, "n_neighbors", "weights", "metric"), algorithm=ctx.params["search"])
    return Fitted(model.fit(data.x, data.y), {"stored_rows": len(data.x)})
