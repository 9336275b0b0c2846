"""Lets a trainer encode text and fill gaps itself. The steps become part of its model, so serving repeats them.

`celeriac train` knows the columns beforehand, and puts the same steps into its DAG; see `plan-preparation.ts`.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.ancestry import load_ancestor
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import apply_chain, read_transform
from ..context import Context
from ..execution.scratch import scratch_of
from ..preparing.labelled_rows import LabelledRows
from ..tabular.columns import decoded, is_numeric, is_text
from .column_origins import count_missing

Step = tuple[str, dict[str, Any]]

SCALED = {f"algo_local_model_{name}" for name in ("2c_l", "mc_l", "linear", "knn", "svm")}
NUMBERS_ONLY = SCALED | {f"algo_local_model_{name}" for name in ("gbdt", "forest", "naive_bayes")}
BOOSTERS = {f"algo_local_model_{name}" for name in ("hist_gbdt", "lightgbm", "xgboost")}
HEAD_ROWS, FEWEST_VALUES, MOST_CATEGORIES = 10_000, 20, 50
REASONS = {"id": "most values differ, as ids do", "free_text": "free text"}
_NUMBER = r"^\s*[-+]?\d[\d.,]*\s*$"


def choose_features(ctx: Context, names: list[str]) -> dict[str, str]:
    """The features to learn from, each with its kind. Reports the columns that a model cannot use."""
    if not ctx.defaults.get("prepares") or ctx.algo_name not in NUMBERS_ONLY | BOOSTERS:
        return dict.fromkeys(names, "unprepared")
    source = ctx.table(0)
    gaps, rows = count_missing(source), source.sidecar["rows"]
    kinds = {name: "number" if is_numeric(source.schema.field(name).type) else "unprepared" for name in names}
    if texts := [name for name in names if is_text(source.schema.field(name).type)]:
        head = next(source.batches(texts, HEAD_ROWS))
        kinds |= {name: _judge_text(decoded(head.column(name)).drop_null()) for name in texts}
    named = {*(ctx.params.get("categorical_cols") or ()), *(ctx.defaults.get("named", ctx.params["x_cols"]) or ())}
    has_others = any(kind not in REASONS and 2 * gaps[name] < rows for name, kind in kinds.items())
    unfit = {"id", *(["free_text"] if has_others else [])}
    left_out = [name for name, kind in kinds.items() if kind in unfit and name not in named]
    if not left_out or len(left_out) == len(names):
        return kinds
    listed = ", ".join(f"{name} ({REASONS[kinds[name]]})" for name in left_out)
    ctx.warn("columns_left_out", f"Not used as a feature: {listed}. Name a column in x_cols to use it.")
    return {name: kind for name, kind in kinds.items() if name not in left_out}


def _judge_text(cells: pa.ChunkedArray) -> str:
    if len(cells) < FEWEST_VALUES:
        return "category"
    # A few cells such as "?" have made text of numbers. The trainer names the cell.
    if 0.9 <= pc.mean(pc.match_substring_regex(cells, _NUMBER)).as_py() < 1:
        return "unprepared"
    if 2 * pc.count_distinct(cells).as_py() <= len(cells):
        return "category"
    phrases = [cell for cell in cells[:FEWEST_VALUES].to_pylist() if re.search(r"\S\s+\S+\s+\S", cell[:200])]
    return "free_text" if 2 * len(phrases) > FEWEST_VALUES else "id"


def list_gappy(table: TableArtifact) -> list[str]:
    """The columns with gaps, including those whose gaps a split has put among the held-out rows."""
    tables = [table]
    if table.sidecar.get("created_by", {}).get("algo_name", "").startswith("algo_local_split_"):
        tables += load_ancestor(table).sources[:1]
    return sorted({name for each in tables for name, count in count_missing(each).items() if count})


def prepare_features(ctx: Context, kinds: dict[str, str]) -> list[str]:
    """Replaces input 0 with a table that the trainer takes, unless it is one. Returns the features in that table."""
    source = ctx.table(0)
    if not (steps := _plan_steps(ctx, kinds)):
        return list(kinds)
    print(f"preparing the features: {', '.join(name for name, _ in steps)}")
    with ctx.hold(scratch_of).briefly() as scratch:
        made = {"uri": source.uri, "type": "Table"}
        for name, params in steps:
            made = scratch.run(f"algo_local_{name}", params, made)["0"]
        prepared = store_preparation(ctx, TableArtifact(made["uri"]))
    ctx.replace_table(0, source.narrow(prepared) if isinstance(source, LabelledRows) else prepared)
    others = set(source.schema.names) - kinds.keys()
    return [name for name in prepared.schema.names if name not in others]


def _plan_steps(ctx: Context, kinds: dict[str, str]) -> list[Step]:
    def select(*wanted: str) -> list[str]:
        return [name for name, kind in kinds.items() if kind in wanted]

    categorical = ctx.params.get("categorical_cols") or ()
    texts = [name for name in select("free_text") if name not in categorical]
    numbers, categories = select("number"), select("category", "id")
    steps: list[Step] = []
    if ctx.algo_name in NUMBERS_ONLY and (categories or texts or (numbers and _has_gaps(ctx, numbers))):
        # Complete numbers get their fill values too, or one gap in a later file would refuse all its rows.
        steps += [("fill_missing", {"columns": numbers})] if numbers else []
        steps += [("standardize", {"columns": numbers})] if numbers and ctx.algo_name in SCALED else []
        encoding = {"columns": categories, "max_values": MOST_CATEGORIES, "keep_frequent": True}
        steps += [("one_hot", encoding)] if categories else []
    return [*steps, ("tfidf", {"columns": texts})] if texts else steps


def _has_gaps(ctx: Context, names: Sequence[str]) -> bool:
    """The fit of a fold is told the gaps of all rows, because those that it holds out may have the only one."""
    return not {*ctx.defaults.get("gappy", ()), *list_gappy(ctx.table(0))}.isdisjoint(names)


def store_preparation(ctx: Context, prepared: TableArtifact) -> TableArtifact:
    """Copies a temporary table, and the transforms that made it of input 0, to the outputs of this attempt."""
    source = ctx.table(0)
    uris = [
        ctx.write_transform(f"preparation-{index}", read_transform(uri), {"fitted_on": source.uri})
        for index, uri in enumerate(prepared.transforms[len(source.transforms) :])
    ]
    return ctx.write_own_table("prepared", prepared.read(), uris)


def prepare_like(model: ModelArtifact, given: TableArtifact, rows: pa.Table) -> pa.Table:
    """Applies the steps that the trainer of `model` has added to those of the table that it was `given`."""
    own = (model.sidecar.get("transforms") or [])[len(given.transforms) :]
    return apply_chain(map(read_transform, own), rows)
