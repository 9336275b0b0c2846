"""Finds the operators between the raw data and the training table that a served model does not repeat."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Literal, NamedTuple

import numpy as np
import pyarrow as pa

from ...artifacts.ancestry import Ancestor, load_ancestor
from ...artifacts.changes import Change, HashedTable, find_change, has_foreign_values
from ...artifacts.models import ModelArtifact
from ...artifacts.partial_reads import column_groups
from ...artifacts.tables import TableArtifact
from ...artifacts.transforms import apply_chain, read_transform
from ...errors import ArtifactNotFound, InvalidInput
from ...manifests.ports import PYTHON_STEP
from ...manifests.registry import find_traits
from ...preparing.preparation import family
from ...tabular.columns import with_columns
from ...transforms import FillMissing, Transform
from ...transforms.base import Need
from ...transforms.python_step import PythonStep
from .scores import largest_difference

# A table that Spark wrote may not fit into the memory of a worker.
MOST_SPARK_CELLS = 50_000_000
SCORED_ROWS = 50
SCORED_CELLS = 10_000
_ANY: Need = {"dtype": "float64", "nullable": True}

Effect = Literal["rewrites", "makes", "fills", "unchecked", "differs"]


class UnservedStep(NamedTuple):
    """An operator that affects inputs of the model and that serving does not reproduce.

    rewrites   The columns keep their names but get other values, so raw rows are accepted and scored wrongly.
    makes      The raw rows lack the columns, or have another type there. Requests must bring the prepared values.
    fills      Missing values are filled in a way that a request for one row cannot repeat.
    unchecked  The tables are too large to compare.
    differs    It is in the chain, but returns other values in a new interpreter than in training.
    """

    operator_id: str
    algo_name: str
    effect: Effect
    columns: list[str]
    max_difference: float | None = None  # Between the scores of raw and prepared rows, where those can be paired.
    is_transform: bool = False  # Serving could repeat it, but a later operator ends the chain.
    fault: str | None = None  # Why a Python step that asks to be served cannot be.
    cut_by: str | None = None  # The later operator that ends the chain.
    has_several_inputs: bool = False


class _Place(NamedTuple):
    table: TableArtifact
    needed: list[str]
    is_served: bool  # Whether the transforms of this table are the start of the model's chain.
    cut_by: str | None = None  # The last operator before the model that ends the chain.


def find_unserved_steps(model: ModelArtifact, chain: list[Transform]) -> list[UnservedStep]:
    """Follows the model's features back to the tables that were read. The steps come in the order they ran."""
    try:
        places = [_Place(TableArtifact(model.sidecar["fitted_on"]), model.features, True)]
    except ArtifactNotFound:
        return []
    found: list[UnservedStep] = []
    seen = set()
    for place in places:
        key = (place.table.uri, tuple(place.needed), place.is_served)
        if place.needed and key not in seen:
            seen.add(key)
            if sources := load_ancestor(place.table).sources:
                steps, upstream = _check_operator(model, chain, place, sources)
                found += [step for step in steps if step not in found]
                places += upstream
    return found[::-1]


def _check_operator(
    model: ModelArtifact, chain: list[Transform], place: _Place, sources: list[TableArtifact]
) -> tuple[list[UnservedStep], list[_Place]]:
    table, first = place.table, sources[0]
    maker = table.sidecar["created_by"]
    keeps_chain = table.transforms[: len(first.transforms)] == first.transforms
    added = [read_transform(uri) for uri in table.transforms[len(first.transforms) :]] if keeps_chain else []
    is_stacked = maker["algo_name"] == "algo_local_append"
    if added and place.is_served:
        effects = [("fills", names, None) for step in added if (names := _forward_filled(step, place.needed))]
    elif "only_selects" in find_traits(maker["algo_name"]) and not added:
        effects = []
    else:
        rest = chain[len(table.transforms) :] if place.is_served else chain
        effects = list(_compare(model, rest, place, sources, is_stacked=is_stacked))
    needed = dict.fromkeys(place.needed, _ANY)
    for transform in reversed(added):
        needed = transform.requires_unlabelled(needed, model.sidecar.get("target"))
    upstream, left = [], list(needed)
    for source in sources:
        present = set(source.schema.names)
        is_served = place.is_served and keeps_chain and (source is first or (is_stacked and bool(table.transforms)))
        is_cut = not is_served or (maker["algo_name"] == PYTHON_STEP and not added)
        cut_by = place.cut_by or (maker["operator_id"] if is_cut else None)
        upstream.append(_Place(source, [name for name in left if name in present], is_served, cut_by))
        left = left if is_stacked else [name for name in left if name not in present]
    is_cut_off = bool(added) and not place.is_served
    fault = table.sidecar.get("python_step", {}).get("fault")
    if added and place.is_served and (label := _find_label_input(model, added[-1], place.needed)):
        effects, fault = [("makes", label, None)], "it reads the label column, which a request does not have"
    causes = is_cut_off, fault, place.cut_by, len(sources) > 1
    steps = [UnservedStep(maker["operator_id"], maker["algo_name"], *effect, *causes) for effect in effects]
    return steps, upstream


def _find_label_input(model: ModelArtifact, transform: Transform, needed: list[str]) -> list[str]:
    """The needed columns of a Python step, if it cannot make them without the label."""
    label = model.sidecar.get("target")
    if not isinstance(transform, PythonStep) or label in needed:
        return []
    is_read = label in transform.requires_unlabelled(dict.fromkeys(needed, _ANY), label)
    return ([name for name in needed if name in transform.outputs] or needed) if is_read else []


def _forward_filled(transform: Transform, needed: list[str]) -> list[str]:
    specs, wanted = transform.state["columns"] if isinstance(transform, FillMissing) else [], set(needed)
    return [spec["name"] for spec in specs if spec["strategy"] == "ffill" and spec["name"] in wanted]


def _compare(
    model: ModelArtifact, rest: list[Transform], place: _Place, sources: list[TableArtifact], *, is_stacked: bool
) -> Iterator[tuple[Effect, list[str], float | None]]:
    """What an operator did to the needed columns. `rest` is the part of the chain that serving applies after it."""
    table, needed = place.table, set(place.needed)
    kinds = [_column_kinds(each) for each in (table, *sources)]
    owners = {name: [i for i, own in enumerate(kinds[1:]) if own.get(name) == kind] for name, kind in kinds[0].items()}
    # Of several inputs, the one with the most needed columns holds the rows that a request stands for.
    main = max(range(len(sources)), key=lambda index: sum(index in owners.get(name, []) for name in needed))
    if made := [name for name in place.needed if main not in owners.get(name, [])]:
        # Requests are accepted if the table that was read has such a column, even though a step in between lacks it.
        origin = _find_origin(sources[main])
        if change := _find_rewrite(table, origin, made, is_joined=len(sources) > 1):
            yield _measure(model, rest, place, origin, change)
            made = [name for name in made if name not in change.columns]
        if made:
            yield "makes", made, None
    kept = [name for name in place.needed if owners.get(name)]
    if not kept or table.rows == 0:
        return
    if any(is_too_large(each) for each in (table, *sources)):
        yield "unchecked", kept, None
        return
    output, inputs = HashedTable(table), [HashedTable(source) for source in sources]
    shared = [name for name in kept if len(owners[name]) > 1]
    if foreign := [name for name in shared if has_foreign_values(output, [inputs[i] for i in owners[name]], name)]:
        yield "rewrites", foreign, None
    for index, source in enumerate([] if is_stacked else inputs):
        own = [name for name, indexes in owners.items() if indexes == [index]]
        if names := [name for name in own if name in needed]:
            others = [name for name in own if name not in needed]
            if change := find_change(output, source, names, others, is_joined=len(inputs) > 1):
                yield _measure(model, rest, place, source.table, change)


def find_untouched(step: Ancestor, names: list[str]) -> list[str]:
    """The columns among `names` that an operator neither made nor changed, as far as a comparison can tell."""
    kinds, untouched = _column_kinds(step.table), set(names).difference(step.table.schema.names)
    for source in step.sources:
        if not (is_too_large(step.table) or is_too_large(source)):
            own = _column_kinds(source)
            passed = {name for name in names if name in own and own[name] == kinds.get(name)}
            change = _find_rewrite(step.table, source, names, is_joined=len(step.sources) > 1)
            untouched |= passed.difference(change.columns if change else [])
    return [name for name in names if name in untouched]


def _find_rewrite(table: TableArtifact, source: TableArtifact, names: list[str], *, is_joined: bool) -> Change | None:
    """Compares those of `names` that both tables have with the same kind of values."""
    shared = dict(_column_kinds(table).items() & _column_kinds(source).items())
    compared, wanted = [name for name in names if name in shared], set(names)
    if not compared or table.rows == 0 or is_too_large(table) or is_too_large(source):
        return None
    others = [name for name in table.schema.names if name in shared and name not in wanted]
    return find_change(HashedTable(table), HashedTable(source), compared, others, is_joined=is_joined)


def _find_origin(table: TableArtifact) -> TableArtifact:
    """The table that was read, following the first input of each operator."""
    while sources := load_ancestor(table).sources:
        table = sources[0]
    return table


def _column_kinds(table: TableArtifact) -> dict[str, str]:
    return {field.name: family(field.type) for field in table.schema if not pa.types.is_nested(field.type)}


def is_too_large(table: TableArtifact) -> bool:
    is_of_spark = table.content is None or table.sidecar.get("created_by", {}).get("algo_name", "").startswith(
        "algo_dc_"
    )
    return is_of_spark and table.rows * len(table.schema) > MOST_SPARK_CELLS


def _measure(
    model: ModelArtifact, rest: list[Transform], place: _Place, source: TableArtifact, change: Change
) -> tuple[Effect, list[str], float | None]:
    """Scores changed rows as the DAG has them, and with the values from before the operator, as a request has them."""
    if len(change.after) == 0:
        return "rewrites", change.columns, None
    is_filled = np.ones(len(change.before), bool)
    for group in column_groups(source, change.columns):
        is_filled &= np.all([column.is_null().to_numpy()[change.before] for column in group.columns], axis=0)
    # Prefer rows that had values: the model may refuse the others, which is not a wrong answer.
    candidates = np.arange(len(is_filled)) if is_filled.all() else np.flatnonzero(~is_filled)
    count = min(len(candidates), SCORED_ROWS)
    chosen = candidates[np.linspace(0, len(candidates) - 1, count).astype(int)]
    prepared = take_rows(place.table, place.needed, change.after[chosen])
    before = take_rows(source, change.columns, change.before[chosen])
    raw = with_columns(prepared, {name: before.column(name) for name in change.columns})

    def difference(rows: slice) -> float:
        served, trained = (model.score(model.matrix(apply_chain(rest, t[rows], serving=True))) for t in (raw, prepared))
        return largest_difference(served, trained, model)

    try:
        return "rewrites", change.columns, difference(slice(None))
    except InvalidInput:
        differences = []
    for row in range(min(count, max(1, SCORED_CELLS // len(place.needed)))):
        try:
            differences.append(difference(slice(row, row + 1)))
        except InvalidInput:
            continue
    if differences:
        return "rewrites", change.columns, max(differences)
    return ("fills" if is_filled.all() else "rewrites"), change.columns, None


def take_rows(table: TableArtifact, names: list[str], rows: np.ndarray) -> pa.Table:
    return pa.table([column for group in column_groups(table, names) for column in group.take(rows).columns], names)
