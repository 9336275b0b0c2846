"""Commits the output of a row-wise Spark operator as a view, so that its reader does both steps in one pass.

Spark evaluates such a view for the next operator, and Arrow does for previews and downloads. So only steps for which
both compute the same values become views.
"""

from __future__ import annotations

import hashlib
import itertools
import json
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ..artifacts import lineage
from ..artifacts.tables import SIDECAR_FILE, TableArtifact
from ..artifacts.view_writer import MOST_BASE_ROWS_PER_ROW, MOST_STEPS, describe_sidecar, try_link_files
from ..artifacts.views import STEPS_FILE, VIEW_FOLDER, Apply, Filter, Step, evaluate
from ..context import Context
from ..storage import storage, strict_json, uris
from ..table_output import MOST_STATE_BYTES
from ..tabular import port_statistics, statistics
from ..tabular.batches import rebatch
from .columns import quoted, shape
from .footers import Footers
from .port_statistics import draw_sample, read_batches
from .tables import read_table, write_table

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

# A filter whose first rows come later than this is written, so that the driver does not search the base for a preview.
PREVIEW_BATCHES = 32

Json = dict[str, Any]


def write_step(ctx: Context, frame: DataFrame, step: Step | None, transforms_added: Sequence[str] = ()) -> int:
    """Writes output 0 and returns its number of rows. `frame` is input 0 after `step`, if a step can express it."""
    source = ctx.table(0)
    if step is None or not _has_exact_twin(source, step):
        return write_table(ctx, 0, frame, transforms_added=transforms_added).rows
    # The leakage check recognises equal rows by this, whether each table is a view or a file.
    facts = {"lineage": {"recipe": lineage.extend_recipe(source.sidecar, step.describe())}}
    names = [f"base-{index}.parquet" for index in range(len(source.stored_files))]
    described = _describe(source, step, frame) if 0 in ctx.view_ports and _suits_view(ctx, step, frame) else None
    if described is None or not try_link_files(ctx.outputs.place("0"), dict(zip(names, source.stored_files))):
        return write_table(ctx, 0, frame, transforms_added=transforms_added, facts=facts).rows
    rows, columns, head = described
    own = {"files": names, "rows": source.rows, "data_hash": source.sidecar["data_hash"]}
    base = source.sidecar["view"]["base"] if source.is_view else own
    steps = [each.describe() for each in [*source.steps, step]]

    def write(place: str, merged: Json) -> Json:
        storage.write_bytes(uris.join(place, VIEW_FOLDER, STEPS_FILE), strict_json.dumps(steps))
        data_hash = "spark:" + hashlib.sha256(strict_json.dumps([base["data_hash"], steps])).hexdigest()
        sidecar = describe_sidecar(rows, columns, head, base, data_hash) | merged
        if source.sidecar.get("reduced") and not isinstance(step, Filter):
            sidecar["reduced"] = True
        storage.write_bytes(uris.join(place, SIDECAR_FILE), statistics.fit(sidecar))
        return sidecar

    ctx.write_table_by(0, write, head.column_names, transforms_added=transforms_added, facts=facts)
    ctx.progress(1, 1, f"{rows} rows, {head.num_columns} columns, as a view")
    return rows


def _has_exact_twin(source: TableArtifact, step: Step) -> bool:
    if not isinstance(step, (Apply, Filter)):
        return True
    stored = strict_json.dumps(step.describe())  # JSON has no decimals and no infinity.
    if len(stored) > MOST_STATE_BYTES or json.loads(stored) != step.describe():
        return False
    columns = {column["name"]: column for column in source.sidecar["columns"]}
    if isinstance(step, Filter):
        are_plain = [_is_plain_condition(columns[each["column"]]["dtype"], each) for each in step.conditions]
        return bool(are_plain) and all(are_plain)
    transform = step.transform
    # Java and Arrow disagree on which characters are white space.
    is_exact = transform.is_repeatable and "empty" not in transform.state.get("match", [])
    return is_exact and all(_is_plain(columns[name]) for name in transform.columns)


def _is_plain(column: Json) -> bool:
    """Whether Spark and Arrow convert its values alike. The bounds of integers that a float would round are text."""
    if column["dtype"].startswith("int"):
        return all(isinstance(column.get(end), int) for end in ("min", "max"))
    return column["dtype"] in ("float64", "boolean", "string")


def _is_plain_condition(dtype: str, condition: Json) -> bool:
    op, value = condition["op"], condition.get("value")
    if op in ("missing", "present"):
        return True
    values: Any = value if op in ("in", "not_in") else [value]
    kinds = {"float64": (int, float), "boolean": (bool,), "string": (str,)}.get(dtype, ())
    kinds = (int,) if dtype.startswith("int") else kinds
    return bool(values) and all(type(each) in kinds and (type(each) is not int or abs(each) < 2**53) for each in values)


def _suits_view(ctx: Context, step: Step, frame: DataFrame) -> bool:
    source = ctx.table(0)
    if not uris.is_local(source.uri) or source.rows == 0 or "data_hash" not in source.sidecar:
        return False
    if source.is_view and not (source.is_spark_view and len(source.steps) < MOST_STEPS):
        return False
    # Spark reads some of Arrow's types as others, such as unsigned integers and nanoseconds.
    pairs = [(source.schema, shape(read_table(ctx)).schema), (step.derive_schema(source.schema), shape(frame).schema)]
    return all((ours.names, ours.types) == (theirs.names, theirs.types) for ours, theirs in pairs)


def _describe(source: TableArtifact, step: Step, frame: DataFrame) -> tuple[int, list[Json], pa.Table] | None:
    """The view's number of rows, its `columns` and its first rows; None if a file would serve better."""
    schema, footers, steps = step.derive_schema(source.schema), Footers(source.stored_files), [*source.steps, step]

    def apply_steps(batches: Iterable[pa.Table], wanted: pa.Schema) -> Iterable[pa.Table]:
        return evaluate(steps, lambda names: (batch.select(names) for batch in batches), wanted)

    before = {column["name"]: column for column in source.sidecar["columns"]}
    rows, described = source.rows, step.derive_statistics(before, schema.names)
    if changed := pa.schema([field for field in schema if field.name not in described]):
        base = draw_sample(footers)
        is_whole = base.num_rows == footers.rows
        if not is_whole:
            rows, nulls = _count(source, step, frame, changed.names)
        sample = pa.concat_tables([changed.empty_table(), *apply_steps([base], changed)])
        if is_whole:
            rows, nulls = sample.num_rows, {}
        if rows * MOST_BASE_ROWS_PER_ROW < footers.rows or sample.num_rows == 0:
            return None
        described |= {column["name"]: column for column in port_statistics.estimate(sample, rows, nulls)}
    first = itertools.islice(read_batches(footers), PREVIEW_BATCHES)
    head = next(rebatch(apply_steps(first, schema), statistics.PREVIEW_ROWS), schema.empty_table())
    is_found = head.num_rows == min(rows, statistics.PREVIEW_ROWS)
    return (rows, [described[name] for name in schema.names], head) if is_found else None


def _count(source: TableArtifact, step: Step, frame: DataFrame, names: list[str]) -> tuple[int, dict[str, int]]:
    """The rows, and the nulls of the columns `names`. Every value that can fail is computed, so it fails this step."""
    nulls, forced = dict.fromkeys(names, 0), []
    if isinstance(step, Apply):
        kind, state = step.transform.kind, step.transform.state
        if kind == "fill_missing" or (state.get("unknown") in ("code", "zeros") and not state.get("inverse")):
            return source.rows, nulls
        # The optimizer may count a column without computing it.
        counted, forced = names, [f"max(xxhash64({', '.join(map(quoted, names))}))"]
    else:
        counted = [column["name"] for column in source.sidecar["columns"] if column["nulls"]]
    rows, *present = frame.selectExpr("count(1)", *(f"count({quoted(name)})" for name in counted), *forced).collect()[0]
    return rows, nulls | {name: rows - count for name, count in zip(counted, present)}
