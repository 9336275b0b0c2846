"""Scores a table on Spark, with a model of spark.ml, a local one or an imported one."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Any

from ..artifacts.models import PLAIN_FILE, ModelArtifact
from ..context import Context
from ..errors import InvalidInput
from ..learning.training import FLOAT32_MAX
from ..learning.verdicts import warn_of_missing_features
from ..runtime.compat import zip
from ..serving.model_preparation import Plan, Preparation
from ..serving.table_scoring import CLUSTER_COLUMN, score, with_answers
from ..spark import transforms
from ..spark.columns import column, select, shape, spark_type, unused_name
from ..spark.lazy import F
from ..spark.local_scoring import require_own_version, score_rows
from ..spark.ml.checked_columns import number_ranges
from ..spark.ml.scoring import answers
from ..spark.shipping import executor_errors
from ..spark.tables import read_table, write_table
from ..tabular.columns import label_text
from .algo_local_model_predict import plan_output, prepared_fact, report_dropped

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame


def run(ctx: Context) -> None:
    refuse_declared_rules(ctx.model(1).sidecar)
    model = ctx.model(1).portable()
    require_own_version(ctx, model)
    preparation = Preparation(ctx, model, enabled=ctx.params["prepare"])
    kept, extras = plan_output(ctx, model, preparation)
    plan_scores = score_plain_rows if is_plain(model, [preparation.features, *extras]) else score_rows
    scored, facts = plan_scores(ctx, model, read_table(ctx), preparation.features, extras, kept)
    with executor_errors():
        rows = write_table(ctx, 0, scored, facts=facts | prepared_fact(extras)).rows
    warn_of_missing_features(ctx, preparation.features.inputs, model.sidecar)
    ctx.metric("rows", rows)
    if rows < ctx.table(0).rows:
        report_dropped(ctx, ctx.table(0).rows - rows)


def refuse_declared_rules(sidecar: dict[str, Any]) -> None:
    """A table needs every input as a column anyway, so `required` holds. Executors check no single cell."""
    unchecked = [
        f"inputs.{name}.{rule}"
        for name, rules in (sidecar.get("declared_inputs") or {}).items()
        for rule, value in rules.items()
        if rule in ("categories", "min", "max", "zone")
        or (rule, value) in (("nullable", False), ("type", "integer"))
        or (rule == "list" and not isinstance(value, bool))
    ]
    if sidecar.get("signature", {}).get("strict"):
        unchecked.append("strict")
    if unchecked:
        raise InvalidInput(
            f"the model declares {', '.join(unchecked[:10])}, which spark_predict cannot apply; use predict, or a "
            "version without these rules"
        )


def score_plain_rows(
    ctx: Context, model: ModelArtifact, frame: DataFrame, plan: Plan, extras: list[Plan], kept: list[str]
) -> tuple[DataFrame, dict[str, Any]]:
    frame, features, passed = prepare(frame, plan, extras)
    # On a table without rows the local operator checks the parameters, and gives the columns and their types.
    beside = shape(frame.select(*(passed[name].alias(name) for name in kept)))
    empty, facts = with_answers(ctx, model, beside, *score(ctx, model, []))
    named = frame.select(*(values.alias(name) for name, values in features.items()))
    limit = FLOAT32_MAX if model.takes_float32 else math.inf
    number_ranges(named, model.features, limit=limit, source=None if plan.steps else ctx.table(0))
    answered = answers(
        model.estimator,
        [features[name].cast("double") for name in model.features],
        len(model.classes),
        threshold=model.threshold(ctx.params["threshold"]),
        positive=model.positive_index,
        batch_rows=ctx.params["batch_rows"],
    )
    working = unused_name([*frame.columns, *empty.column_names], "answers")
    made = answer_columns(ctx, model, F.col(working))
    out = [
        made[field.name].cast(spark_type(field.type)).alias(field.name)
        if field.name in made
        else passed[field.name].alias(field.name)
        for field in empty.schema
    ]
    return frame.withColumn(working, answered).select(*out), facts


def prepare(
    frame: DataFrame, features: Plan, extras: list[Plan]
) -> tuple[DataFrame, dict[str, Column], dict[str, Column]]:
    """A frame with the results of all plans, and in it the model's features and the columns that can be passed on.

    The input row and each finished plan are kept in struct columns, out of reach of the transforms.
    """
    if not features.steps and not extras:
        return frame, {name: column(name) for name in features.outputs}, {name: column(name) for name in frame.columns}
    plans, names = [*extras, features], frame.columns
    taken = [*names, *(name for plan in plans for step in plan.steps for name in step.inputs), *features.outputs]
    structs = [unused_name(taken, "_input")]
    frame = frame.select(F.struct(*map(column, names)).alias(structs[0]))
    for index, plan in enumerate(plans):
        frame = frame.select(*structs, *(F.col(structs[0])[name].alias(name) for name in plan.inputs))
        for step in plan.steps:
            frame = transforms.apply(step.transform, select(frame, [*structs, *step.inputs]))
        struct = unused_name(taken, f"_prepared{index}")
        frame = frame.select(*structs, F.struct(*map(column, plan.outputs)).alias(struct))
        structs.append(struct)
    groups = [names, *(plan.outputs for plan in plans)]
    *passed, made = ({n: F.col(struct)[n] for n in group} for struct, group in zip(structs, groups, strict=True))
    return frame, made, {name: values for group in passed for name, values in group.items()}


def is_plain(model: ModelArtifact, plans: list[Plan]) -> bool:
    """Whether Spark's expressions can prepare the rows for a model of plain numbers, which needs no library."""
    return (
        "imported" not in model.sidecar
        and model.file == PLAIN_FILE
        and not any(feature.get("nullable") for feature in model.sidecar["features"])
        and all(transforms.is_supported(step.transform) for plan in plans for step in plan.steps)
    )


def answer_columns(ctx: Context, model: ModelArtifact, answered: Column) -> dict[str, Column]:
    result, score_col, answer = ctx.params["result_col"], ctx.params["score_col"], answered["answer"]
    if not model.classes:
        return dict.fromkeys([result, CLUSTER_COLUMN] if model.is_clustering else [result], answer)
    chances = [answered[f"p{index}"] for index in range(len(model.classes))]
    made = {
        result: F.lit(model.classes)[answer.cast("int")],
        score_col: F.greatest(*chances) if model.positive_index is None else chances[model.positive_index],
    }
    if ctx.params["class_probabilities"]:
        made |= {
            f"{score_col}_{label_text(label)}": chance for label, chance in zip(model.classes, chances, strict=True)
        }
    return made
