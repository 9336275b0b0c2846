"""Evaluates a classifier of any number of classes from a scored table, on Spark."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from ..context import Context
from ..context.optional_checks import skip_on_error
from ..evaluation.baseline import compare_classes, judge
from ..evaluation.multiclass_metrics import EPSILON, charts, confusion, count_measures, mean_area
from ..spark.arrow import to_arrow
from ..spark.columns import column
from ..spark.lazy import F
from ..spark.ml.checked_columns import distinct_labels, index_in, number, require_scores
from ..spark.ml.evaluated_rows import WHOLE, group_charts, keyed_rows, read_evaluated, write_report
from ..spark.ml.ranking import rank_measures
from ..tabular.columns import label_text
from .algo_local_model_mc_eval import GROUP_MEASURES, class_names

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame


def run(ctx: Context) -> None:
    frame, sidecar, target = read_evaluated(ctx), ctx.table(0).sidecar, ctx.params["y_col"]
    answer = ctx.params["pre_col"] or sidecar.get("prediction_column") or "predict_result"
    labels = distinct_labels(frame, target, source=ctx.table(0))
    predictions = distinct_labels(frame, answer, "prediction column", source=ctx.table(0))
    names = class_names(target, sidecar, [label_text(label) for label in (*labels, *predictions)])
    chances = probabilities(frame, ctx.params["score_col"] or sidecar.get("score_column"), names)
    columns = {"truth": class_index(target, labels, names), "predicted": class_index(answer, predictions, names)}
    scored, groups = keyed_rows(ctx, frame, **columns, **({} if chances is None else {"chances": chances}))
    sums = ["count(*) AS n", "sum(weight) AS weight"]
    if chances is not None:
        sums.append(f"sum(-weight * ln(greatest(chances[truth], {EPSILON}))) AS loss")
    found = to_arrow(scored.groupBy("key", "truth", "predicted").agg(*map(F.expr, sums))).to_pandas()
    measured = {key: measures(part, len(names)) for key, part in found.groupby("key")}
    metrics, whole, areas = measured[WHOLE], found[found["key"] == WHOLE], None
    if chances is not None:
        areas = against_rest(scored.where(F.col("key") == WHOLE), len(names))
        metrics |= {"log_loss": float(whole["loss"].sum() / whole["weight"].sum()), "auc": mean_area(areas)}
    cells = cells_of(whole, len(names))
    with skip_on_error("the baseline"):
        metrics |= judge(ctx, compare_classes(metrics, cells, names), ctx.table(0).rows)
    shown = charts(cells, names, areas)
    write_report(ctx, metrics, [*shown, *group_charts(ctx, groups, measured, GROUP_MEASURES)])


def class_index(name: str, labels: list[Any], names: list[str]) -> Column:
    return F.get(F.lit([names.index(label_text(label)) for label in labels]), index_in(labels, column(name)))


def probabilities(frame: DataFrame, prefix: str | None, names: list[str]) -> Column | None:
    """An array of the columns <prefix>_<label>; 0 for a label that has none, None when no label has one."""
    wanted = [] if prefix is None else [f"{prefix}_{name}" for name in names]
    present = set(wanted) & set(frame.columns)
    if not present:
        return None
    require_scores(frame, sorted(present))
    return F.array(*(number(name) if name in present else F.lit(0.0) for name in wanted))


def cells_of(sums: Any, classes: int) -> np.ndarray:
    return confusion(*(sums[name].to_numpy() for name in ("truth", "predicted", "weight")), classes)


def measures(sums: Any, classes: int) -> dict[str, Any]:
    cells, rows = cells_of(sums, classes), int(sums["n"].sum())
    return count_measures(cells, rows) if cells.sum() > 0 else {"rows": rows}


def against_rest(scored: DataFrame, classes: int) -> list[float | None]:
    each = scored.selectExpr("truth", "weight", "posexplode(chances) AS (key, score)")
    ranks = rank_measures(each.withColumn("truth", F.col("truth") == F.col("key")))
    return [ranks[index]["auc"] if index in ranks else None for index in range(classes)]
