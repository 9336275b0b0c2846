"""Scores a table on Spark, with a model of spark.ml or a local one."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from ..artifacts.models import ModelArtifact
from ..context import Context
from ..errors import InvalidInput
from ..learning import estimators
from ..spark.columns import column, shape, spark_type, unused_name
from ..spark.lazy import F
from ..spark.ml.checked_columns import number, number_ranges
from ..spark.ml.scoring import answers
from ..spark.tables import read_table, write_table
from ..training import FLOAT32_MAX, label_text
from .algo_local_model_predict import CLUSTER_COLUMN, scored_shape

if TYPE_CHECKING:
    from pyspark.sql import Column


def run(ctx: Context) -> None:
    model = ctx.model(1).portable()
    require_portable(model)
    frame = read_table(ctx)
    # On a table without rows the local operator checks the parameters, and gives the columns and their types.
    empty, facts = scored_shape(ctx, model, shape(frame))
    number_ranges(frame, model.features, limit=FLOAT32_MAX if model.takes_float32 else math.inf)
    answered = answers(
        model.estimator,
        [number(name) for name in model.features],
        len(model.classes),
        threshold=ctx.params["threshold"],
        positive=model.positive_index,
        batch_rows=ctx.params["batch_rows"],
    )
    working = unused_name([*frame.columns, *empty.column_names], "answers")
    made = answer_columns(ctx, model, F.col(working))
    out = [
        made[field.name].cast(spark_type(field.type)).alias(field.name) if field.name in made else column(field.name)
        for field in empty.schema
    ]
    ctx.metric("rows", write_table(ctx, 0, frame.withColumn(working, answered).select(*out), facts=facts).rows)


def require_portable(model: ModelArtifact) -> None:
    """Executors get plain numbers and have no Celeriac, so they cannot encode categories or load our estimators."""
    takes_raw_values = any(feature.get("nullable") for feature in model.sidecar["features"])
    if takes_raw_values or type(model.estimator).__module__ == estimators.__name__:
        raise InvalidInput(f"Spark cannot score a model of {model.sidecar['algorithm']}; use algo_local_model_predict")


def answer_columns(ctx: Context, model: ModelArtifact, answered: Column) -> dict[str, Column]:
    result, score, answer = ctx.params["result_col"], ctx.params["score_col"], answered["answer"]
    if not model.classes:
        return dict.fromkeys([result, CLUSTER_COLUMN] if model.is_clustering else [result], answer)
    chances = [answered[f"p{index}"] for index in range(len(model.classes))]
    made = {
        result: F.lit(model.classes)[answer.cast("int")],
        score: F.greatest(*chances) if model.positive_index is None else chances[model.positive_index],
    }
    if ctx.params["class_probabilities"]:
        made |= {f"{score}_{label_text(label)}": chance for label, chance in zip(model.classes, chances, strict=True)}
    return made
