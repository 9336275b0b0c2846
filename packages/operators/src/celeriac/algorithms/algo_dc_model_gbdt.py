"""Gradient boosted decision trees for two classes and for regression, by spark.ml."""

from __future__ import annotations

import time
from typing import Any

from ..artifacts.plain_model import PlainModel, packed_trees
from ..context import Context
from ..errors import InvalidInput
from ..learning.importances import importances, loss_by_tree
from ..spark.lazy import LazyModule
from ..spark.ml.conversion import read_trees, verify_and_measure
from ..spark.ml.parameters import map_gbdt
from ..spark.ml.training_rows import TrainingRows, label_facts, model_facts, training_rows

STAGES = 3

_classification = LazyModule("pyspark.ml.classification")
_regression = LazyModule("pyspark.ml.regression")


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    data = training_rows(ctx, ctx.params["task"], for_trees=True)
    is_regression = data.shape.is_regression
    if not is_regression and len(data.classes) > 2:
        raise InvalidInput(
            f'label column "{ctx.params["y_col"]}" has {len(data.classes)} values, and spark.ml boosts two classes '
            "only; use algo_dc_model_forest or algo_local_model_gbdt",
            column=ctx.params["y_col"],
        )
    mapped = map_gbdt(ctx.params, data.shape, ctx.invalid)
    ctx.compat(mapped.records)
    ctx.progress(1, STAGES, f"fitting {ctx.params['n_estimators']} trees to {data.shape.rows} rows", at_once=True)
    make, started = _regression.GBTRegressor if is_regression else _classification.GBTClassifier, time.monotonic()
    fitted = make(**mapped.arguments, weightCol="fit_weight").fit(data.frame)
    seconds = round(time.monotonic() - started, 6)
    ctx.progress(2, STAGES, "converting", at_once=True)
    model, transformed = converted(ctx, fitted, data), fitted.transform(data.frame)
    measures = verify_and_measure(model, data, transformed)
    losses = fitted.evaluateEachIteration(data.frame, *(["squared"] if is_regression else []))
    metrics = {"trees": len(losses), "train_loss": losses[-1], "train_seconds": seconds, "converged": 1}
    metrics |= measures
    listed = importances(fitted.featureImportances.toArray(), data.names)
    facts = {"metrics": metrics, "summary": {"importances": listed, "train_loss": loss_by_tree(losses)}}
    ctx.write_model(0, model, model_facts(ctx, data.features, mapped.records, **label_facts(data), **facts))
    ctx.progress(STAGES, STAGES, "trained")


def converted(ctx: Context, fitted: Any, data: TrainingRows) -> PlainModel:
    weighted = zip(read_trees(ctx, fitted, class_shares=False), fitted.treeWeights)
    trees = packed_trees(tree._replace(values=weight * tree.values) for tree, weight in weighted)
    link = "identity" if data.shape.is_regression else "half_logistic"
    return PlainModel({"kind": "boosted", "link": link, "outputs": 1, "base": [0.0], "trees": trees}, data.classes)
