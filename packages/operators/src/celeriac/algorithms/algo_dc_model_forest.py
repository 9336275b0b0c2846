"""Random forests for classification and regression, by spark.ml."""

from __future__ import annotations

import time

import numpy as np

from ..artifacts.plain_model import PlainModel, Tree, packed_trees
from ..context import Context
from ..learning.importances import importance_chart, importances
from ..spark.lazy import LazyModule
from ..spark.ml.conversion import read_trees, verify_and_measure
from ..spark.ml.parameters import map_forest
from ..spark.ml.training_rows import label_facts, model_facts, training_rows

STAGES = 3

_classification = LazyModule("pyspark.ml.classification")
_regression = LazyModule("pyspark.ml.regression")


def run(ctx: Context) -> None:
    ctx.progress(0, STAGES, "reading")
    data = training_rows(ctx, ctx.params["task"], for_trees=True)
    mapped = map_forest(ctx.params, data.shape, ctx.invalid)
    ctx.compat(mapped.records)
    ctx.progress(1, STAGES, f"fitting {ctx.params['n_estimators']} trees to {data.shape.rows} rows", at_once=True)
    make, frame = _regression.RandomForestRegressor, data.frame
    if data.classes is not None:
        # Spark counts the classes by itself only up to 100.
        nominal = {"ml_attr": {"type": "nominal", "num_vals": len(data.classes)}}
        make, frame = _classification.RandomForestClassifier, frame.withMetadata("label", nominal)
    started = time.monotonic()
    fitted = make(**mapped.arguments, weightCol="fit_weight").fit(frame)
    seconds = round(time.monotonic() - started, 6)
    ctx.progress(2, STAGES, "converting", at_once=True)
    trees = read_trees(ctx, fitted, class_shares=data.classes is not None)
    numbers = {"kind": "averaged", "outputs": trees[0].values.shape[1], "trees": packed_trees(trees)}
    model, transformed = PlainModel(numbers, data.classes), fitted.transform(frame)
    measures = verify_and_measure(model, data, transformed)
    leaves = sum(int((tree.left < 0).sum()) for tree in trees)
    metrics = {"trees": len(trees), "leaves": leaves, "depth": max(map(depth, trees))}
    metrics |= measures | {"train_seconds": seconds}
    listed = importances(fitted.featureImportances.toArray(), data.names)
    facts = label_facts(data) | {"metrics": metrics, "summary": {"importances": listed}}
    uri = ctx.write_model(0, model, model_facts(ctx, data.features, mapped.records, **facts))
    ctx.write_report(1, metrics, [importance_chart(listed)], model=uri)
    ctx.progress(STAGES, STAGES, "trained")


def depth(tree: Tree) -> int:
    level, levels = np.array([0]), 0
    while len(level := level[tree.left[level] >= 0]):
        level, levels = np.concatenate([tree.left[level], tree.right[level]]), levels + 1
    return levels
