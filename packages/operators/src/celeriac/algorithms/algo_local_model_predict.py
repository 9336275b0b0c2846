"""Scores a table with a model, after applying whichever of its transforms the rows have not been through."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import numpy as np
import pyarrow as pa

from ..artifacts.lineage import is_held_out
from ..artifacts.models import ModelArtifact, Scores
from ..artifacts.partial_reads import READ_ROWS
from ..artifacts.transforms import read_transform
from ..context import Context
from ..drift.number_inputs import observe_numbers
from ..errors import InvalidInput, did_you_mean
from ..learning.verdicts import warn_of_missing_features
from ..runtime.processors import read_ahead
from ..serving.deployments import list_changed_libraries, read_outside_files, warn_of_changes
from ..serving.lost_text import restore_text
from ..serving.model_preparation import PREPARED_COLUMNS, Plan, Preparation
from ..serving.table_inputs import TableInputs
from ..serving.table_scoring import score, with_answers
from ..serving.unknown_categories import warn_of_lost_categories
from ..steps.outside_files import OutsideFiles
from ..tabular.batches import rebatch
from ..tabular.columns import refuse, require, with_columns


def run(ctx: Context) -> None:
    out, facts = scored_table(ctx)
    pa.default_memory_pool().release_unused()
    ctx.write_table(0, out, facts=facts)
    ctx.metric("rows", out.num_rows)


def scored_table(ctx: Context) -> tuple[pa.Table, dict[str, Any]]:
    """The rows are prepared and scored in batches. The output is held whole."""
    source, model = ctx.table(0), ctx.model(1)
    preparation = Preparation(ctx, model, enabled=ctx.params["prepare"])
    features = preparation.features
    kept, extras = plan_output(ctx, model, preparation)
    made = {name for plan in extras for name in plan.outputs}
    passed = list(dict.fromkeys([*(n for n in kept if n not in made), *(n for p in extras for n in p.inputs)]))
    # Features that are passed on must be held anyway, so they are read only once.
    table = source.read(passed) if set(passed).issuperset(features.inputs) else None
    restored = restore_text(ctx, source, model, features)
    masks: list[np.ndarray] = []
    inputs = TableInputs(source, model, set(features.inputs), observe_numbers)
    unknown = inputs.warnings.unknown
    explainer, explained = None, []
    if ctx.params["explain"]:
        from ..serving.explaining.explainer import Explainer

        explainer = Explainer(model, [read_transform(uri) for uri in model.sidecar.get("transforms") or []])
        refuse(pa.table({name: [] for name in kept}), list(explainer.tabulate([])), "explain")

    def explain(x: Any, scores: Scores, done: int) -> None:
        explained.append(
            explainer.explain(x, scores, lambda rows: ctx.progress(done + rows, source.rows, "explaining"))
        )

    def prepared_batches() -> Iterator[pa.Table]:
        names, size = features.inputs, ctx.params["batch_rows"]
        done = 0
        for read in source.batches(names, size) if table is None else rebatch([table.select(names)], size):
            batch = with_columns(read, {name: texts.slice(done, read.num_rows) for name, texts in restored.items()})
            batch = inputs.conform(batch, done)
            done += batch.num_rows
            prepared, rows = features.apply(batch, unknown)
            unknown.count_features(prepared)
            masks.append(np.full(batch.num_rows, rows is None))
            if rows is not None:
                masks[-1][rows] = True
            if prepared.num_rows:
                yield prepared

    # A spare core prepares the next batch, unless a step may run the user's code or a read may wait for a store.
    is_plain = table is not None and all(step.transform.is_streamable for step in features.steps)
    batches = read_ahead(prepared_batches()) if is_plain and source.rows > READ_ROWS else prepared_batches()
    try:
        labels, probabilities = score(ctx, model, batches, explain if explainer else None)
    except InvalidInput:
        # The error counts rows within its batch. The whole table raises it with the numbers that users can look up.
        model.matrix(features.apply(with_columns(source.read(features.inputs), restored))[0])
        raise
    pa.default_memory_pool().release_unused()
    warn_of_missing_features(ctx, features.inputs, model.sidecar)
    inputs.warnings.report(ctx, source.rows, is_held_out=is_held_out(source.sidecar, model.sidecar))
    chain = [step.transform for step in features.steps]
    warn_of_lost_categories(ctx, source, model, chain)
    outside = OutsideFiles(read_outside_files(model.uri, model.sidecar))
    warn_of_changes(ctx, list_changed_libraries(model, chain) + outside.list_changes(), model.sidecar)
    if table is None:
        table = source.read(passed)
    # As floats, 1.1 and 1.10 would look alike beside different scores.
    floats = [field.name for field in table.schema if field.name in restored and pa.types.is_floating(field.type)]
    table = with_columns(table, {name: restored[name] for name in floats})
    if len(labels) < source.rows:
        table = table.filter(np.concatenate(masks))
        report_dropped(ctx, source.rows - len(labels))
    prepared = [plan.apply(table)[0] for plan in extras]
    table = with_columns(table, {name: part.column(name) for part in prepared for name in part.column_names})
    out, facts = with_answers(ctx, model, table.select(kept), labels, probabilities)
    if explainer:
        out = with_columns(out, explainer.tabulate(explained))
    return out, facts | prepared_fact(extras)


def plan_output(ctx: Context, model: ModelArtifact, preparation: Preparation) -> tuple[list[str], list[Plan]]:
    """The columns to pass on, and plans for those that are passed on in prepared form.

    Columns stay as they came in, except the label, which must be comparable with the predictions, and the features of
    a cluster model, in which its distances are measured. `keep_cols` may also name a column that a transform makes.
    """
    check_features(ctx, model, preparation.features)
    if steps := preparation.features.steps:
        print(f"applying the model's preparation: {', '.join(step.transform.kind for step in steps)}")
    shape, wanted = ctx.table(0).schema.empty_table(), ctx.params["keep_cols"]
    present, target = set(shape.column_names), model.sidecar.get("target")
    names = [name for name in wanted or [] if name not in present and name != target]
    if model.is_clustering:
        names += [name for name in model.features if wanted is None or name in wanted]
    plans = [preparation.plan(list(dict.fromkeys(names)))]
    if target is not None and (wanted is None or target in wanted):
        plans.append(preparation.plan([target], is_label=True))
    plans = [plan for plan in plans if plan.steps and preparation.can_run(plan)]
    made = [name for plan in plans for name in plan.outputs]
    kept = list(dict.fromkeys([*shape.column_names, *made])) if wanted is None else wanted
    require(shape, [name for name in kept if name not in made])
    return kept, plans


def prepared_fact(plans: list[Plan]) -> dict[str, Any]:
    return {PREPARED_COLUMNS: [name for plan in plans for name in plan.outputs]} if plans else {}


def report_dropped(ctx: Context, rows: int) -> None:
    ctx.warn(
        "rows_dropped", f"{rows} rows were not scored, because the model's preparation drops rows with missing values"
    )
    ctx.metric("rows_dropped", rows)


def check_features(ctx: Context, model: ModelArtifact, features: Plan) -> None:
    """`x_cols` may list the model's features or the raw columns that they are made from."""
    given = ctx.params["x_cols"]
    if given is None or set(given).issuperset(features.inputs):
        return
    if missing := [name for name in model.features if name not in given]:
        listed = ", ".join(f'"{name}"{did_you_mean(name, given)}' for name in missing)
        raise ctx.invalid("x_cols", f"lacks features of the model: {listed}")
