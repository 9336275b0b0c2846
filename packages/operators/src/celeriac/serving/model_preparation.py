"""Applies a model's fitted transforms to a table that has not been through them yet.

A table may be raw, fully prepared or anything in between. Its ancestors show which transforms it has seen, even
across SQL, so no transform is applied twice. A transform of the same kind that the table went through on its own,
such as a second cast or a separately fitted scaler, stands in for the model's transform on the columns it covers.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from functools import partial
from typing import Any, NamedTuple

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.ancestry import Ancestor, trace_ancestors
from ..artifacts.model_signature import signature
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact, read_sidecar
from ..artifacts.transforms import read_transform
from ..context import Context
from ..data.dataset_reading import serving_steps
from ..errors import ArtifactNotFound
from ..manifests.registry import find_traits
from ..runtime.compat import zip
from ..storage.commit import stored_task
from ..tabular.columns import require
from ..transforms import FillMissing, Rename, Transform
from ..transforms.as_trained import AsTrained
from ..transforms.base import Need
from ..transforms.by_column import ColumnTransform
from ..transforms.pca import Pca
from ..transforms.python_step import PythonStep
from .check.steps import find_unserved_steps, find_untouched
from .kept_tokens import find_kept_tokens
from .unknown_categories import UnknownCategories

# Sidecar key: the columns that `predict` wrote in prepared form, beside columns that are still raw.
PREPARED_COLUMNS = "prepared_columns"
Warn = Callable[[str], None]
ROW_NUMBER = "\0row"
_ANY: Need = {"dtype": "float64", "nullable": True}


class Step(NamedTuple):
    transform: Transform
    inputs: list[str]  # The columns that this step and later ones read.
    required: list[str]  # Rows are dropped where one of these is still missing afterwards.


class Plan(NamedTuple):
    """The steps that compute `outputs` from the columns `inputs` of a table."""

    inputs: list[str]
    steps: list[Step]
    outputs: list[str]

    def apply(self, table: pa.Table, unknown: UnknownCategories | None = None) -> tuple[pa.Table, np.ndarray | None]:
        """The outputs, and the indexes of the rows that were kept (None if all were)."""
        if not self.steps:
            return table.select(self.outputs), None
        rows = table.num_rows
        table = table.append_column(ROW_NUMBER, pa.array(np.arange(rows)))
        for position, step in enumerate(self.steps):
            if unknown is not None:
                unknown.count_step(position, step.transform, table)
            table = step.transform.apply(table.select([*step.inputs, ROW_NUMBER]), serving=True)
            for name in step.required:
                if table.column(name).null_count:
                    table = table.filter(pc.is_valid(table.column(name)))
        kept = None if table.num_rows == rows else table.column(ROW_NUMBER).to_numpy()
        return table.select(self.outputs), kept


class Preparation:
    """The part of a model's preparation that a table still needs. Warns of anything doubtful."""

    def __init__(
        self, ctx: Context, model: ModelArtifact, *, enabled: bool = True, scored: TableArtifact | None = None
    ) -> None:
        """`scored` replaces input 0 with an output of `predict`, which has already given the warnings."""
        table, warn = (scored, print) if scored else (ctx.table(0), partial(ctx.warn, "preparation_differs"))
        self._model, self._present = model, set(table.schema.names)
        self._pending: list[Transform] = []
        self._finished: set[str] = set()
        if enabled and table.uri != model.sidecar.get("fitted_on"):
            self._pending, self._finished = _find_pending(table, model, warn)
        self.features = self.plan(model.features, drops_rows=True)
        if not self.can_run(self.features) and self._present.issuperset(model.features):
            warn("the table has the model's features but not its raw columns, so it is scored as it is")
            self._pending, self.features = [], Plan(model.features, [], model.features)
        require(table.schema.empty_table(), self.features.inputs, "column" if self.features.steps else "feature")

    def can_run(self, plan: Plan) -> bool:
        return self._present.issuperset(plan.inputs)

    def plan(self, outputs: list[str], *, drops_rows: bool = False, is_label: bool = False) -> Plan:
        """The steps for these prepared columns. A missing label is only ever filled with a constant."""
        takes_missing = {feature["name"] for feature in self._model.sidecar["features"] if feature.get("nullable")}
        finished = [name for name in outputs if name in self._finished]
        needed, steps = {name: _ANY for name in outputs if name not in self._finished}, []
        for whole in reversed(self._pending):
            keys = _keys_for(whole, needed)
            if isinstance(whole, FillMissing) and is_label:
                keys &= {spec["name"] for spec in whole.state["columns"] if spec["strategy"] == "constant"}
            if not keys or (isinstance(whole, PythonStep) and is_label and needed.keys().isdisjoint(whole.outputs)):
                continue
            transform = _restrict(whole, keys)
            needed = transform.requires_unlabelled(needed, self._model.sidecar.get("target"))
            dropping = _dropping_columns(transform) if drops_rows else []
            required = [name for name in dropping if name not in takes_missing]
            steps.append(Step(transform, list(dict.fromkeys([*needed, *finished])), required))
        return Plan(list(dict.fromkeys([*needed, *finished])), steps[::-1], outputs)


def read_raw_table(model: ModelArtifact) -> TableArtifact:
    """The table that the first transform was fitted on, or else the training table. Raises ArtifactNotFound."""
    uris = model.sidecar.get("transforms")
    return TableArtifact(read_sidecar(uris[0])["fitted_on"] if uris else model.sidecar["fitted_on"])


def reading_steps(
    raw: TableArtifact, inputs: list[dict[str, Any]], kept_tokens: dict[str, list[str]] | None
) -> tuple[AsTrained, list[FillMissing]]:
    """The steps that read the cells of the model's inputs as those of its raw table were read.

    Without `kept_tokens`, no step turns a token into a missing value.
    """
    reading = raw.sidecar.get("reading")
    rules = AsTrained.fit(raw.schema, [spec["name"] for spec in inputs], (reading or {}).get("trimmed", []))
    return rules, [] if kept_tokens is None or not reading else serving_steps(reading, inputs, kept_tokens)


def _find_reading_steps(table: TableArtifact, model: ModelArtifact, chain: list[Transform]) -> list[Transform]:
    """The reading steps that can change a cell of this table."""
    try:
        raw = read_raw_table(model)
        reading, inputs = raw.sidecar.get("reading"), signature(model, chain)["inputs"]
        is_read_alike = table.sidecar.get("reading") == reading
        kept = None if is_read_alike or not reading else find_kept_tokens(raw, inputs)
        rules, tokens = reading_steps(raw, inputs, kept)
    except (ArtifactNotFound, KeyError):
        return []
    types = dict(zip(table.schema.names, table.schema.types, strict=True))
    differing = {
        spec["name"]
        for spec in rules.state["columns"]
        if (
            not is_read_alike
            if spec["as"] == "trimmed"
            else types.get(spec["name"]) != raw.schema.field(spec["name"]).type
        )
    }
    # These steps only turn tokens into missing values. With no value to fill in, they drop no row.
    blanking = [FillMissing(step.state | {"keeps_rows": True}) for step in tokens]
    return [_restrict(rules, differing), *blanking]


def _find_pending(table: TableArtifact, model: ModelArtifact, warn: Warn) -> tuple[list[Transform], set[str]]:
    """The transforms still to apply, cut down to the columns that need them, and the columns that are finished."""
    uris = model.sidecar.get("transforms") or []
    if uris and table.transforms == uris:
        return [], set()
    chain = [read_transform(uri) for uri in uris]
    columns = {*model.features, *(name for transform in chain for name in transform.columns)}
    ours, theirs = trace_ancestors(table, columns), _training_ancestors(model, columns)
    seen, trained = _count_transforms(ours), _count_transforms(theirs) | Counter(uris)
    stand_ins = [read_transform(uri) for uri in (seen - trained).elements()]
    if lost := trained - Counter(uris) - seen:
        kinds = {transform.kind for transform in stand_ins}
        if names := [_operator_of(uri) for uri in lost if read_sidecar(uri)["kind"] not in kinds]:
            warn(
                f"the training rows went through {', '.join(names)} and these rows did not. The model cannot "
                "repeat a transform that comes before SQL, a join or a custom step; move it after that step"
            )
    shared = {ancestor.table.uri for ancestor in theirs}
    if skipped := _list_foreign_steps(theirs, {ancestor.table.uri for ancestor in ours}):
        _warn_of_rewrites(model, chain, skipped, _list_foreign_steps(ours, shared), warn)
    finished = {n for a in ours if a.table.uri not in shared for n in a.table.sidecar.get(PREPARED_COLUMNS, [])}
    pending, changed = _subtract(uris, chain, seen, stand_ins, warn)
    reading = [_restrict(step, _keys(step) - changed) for step in _find_reading_steps(table, model, chain)]
    return [*reading, *pending], finished.intersection(table.schema.names)


def _list_foreign_steps(ancestors: list[Ancestor], shared: set[str]) -> list[Ancestor]:
    """The operators, such as SQL, that may have changed values without a transform and only on this branch."""
    return [
        each
        for each in ancestors
        if each.sources
        and each.table.uri not in shared
        and len(each.table.transforms) <= len(each.sources[0].transforms)
        and "only_selects" not in find_traits(each.table.sidecar["created_by"]["algo_name"])
    ]


def _warn_of_rewrites(
    model: ModelArtifact, chain: list[Transform], skipped: list[Ancestor], own: list[Ancestor], warn: Warn
) -> None:
    """A step in `own` stands in for a skipped one if it has that algorithm and changes that column."""
    operators = {each.table.sidecar["created_by"]["operator_id"]: each for each in skipped}
    for step in find_unserved_steps(model, chain):
        columns = step.columns if step.effect == "rewrites" and step.operator_id in operators else []
        differing: dict[str, str] = {}
        for twin in own:
            if columns and twin.table.sidecar["created_by"]["algo_name"] == step.algo_name:
                untouched = find_untouched(twin, columns)
                changed = [name for name in columns if name not in untouched]
                others = _list_differing(operators[step.operator_id], twin, changed)
                differing = {name: by for name, by in differing.items() if name not in changed}
                differing |= dict.fromkeys(others, twin.table.sidecar["created_by"]["operator_id"])
                columns = [*untouched, *others]
        if differing:
            warn(
                f'"{next(iter(differing.values()))}" computes {_list(differing)} differently from "{step.operator_id}" '
                "in the training rows. Use one query for both, or algo_local_derive"
            )
        columns = [name for name in columns if name not in differing]
        if columns:
            warn(
                f'"{step.operator_id}" changed {_list(columns)} in the training rows, and the model cannot repeat '
                "that here. Move it before the split, or use algo_local_derive"
            )


def _list_differing(trained: Ancestor, twin: Ancestor, names: list[str]) -> list[str]:
    """The columns that two SQL steps compute differently. Other steps cannot be compared."""
    tasks = [stored_task(each.table.uri) or {} for each in (trained, twin)]
    if not names or any(task.get("algo_name") != "algo_local_sql" for task in tasks):
        return []
    from ..sql.column_sources import list_differing_columns

    return list_differing_columns(tasks[0]["params"]["query"], tasks[1]["params"]["query"], names)


def _subtract(
    uris: list[str], chain: list[Transform], seen: Counter[str], stand_ins: list[Transform], warn: Warn
) -> tuple[list[Transform], set[str]]:
    """The parts of the chain that are left to apply, and the columns that the other parts have changed."""
    spare = Counter((transform.kind, key) for transform in stand_ins for key in _keys(transform))
    states = [(transform.kind, _identify(transform)) for transform in stand_ins]
    covered: list[set[str]] = []
    for uri, transform in zip(uris, chain, strict=True):
        if seen[uri] > 0:
            seen[uri] -= 1
            covered.append(_keys(transform))
            continue
        covered.append({key for key in _keys(transform) if spare[transform.kind, key] > 0})
        spare.subtract((transform.kind, key) for key in covered[-1])
        if covered[-1] and (transform.kind, _identify(transform)) not in states:
            warn(
                f"{_list(covered[-1])} did not go through the model's {_operator_of(uri)} but through "
                f"another {transform.kind}; remove that step to let the model prepare the rows"
            )
    # A step cannot be made up for on a column that a later step has already changed.
    pending: list[Transform] = []
    changed: set[str] = set()
    for uri, transform, done in reversed(list(zip(uris, chain, covered, strict=True))):
        left = _keys(transform) - done
        involved = _involved(transform)
        blocked = {key for key in left if not changed.isdisjoint(involved[key])}
        if blocked:
            warn(
                f"{_list(blocked)} did not go through {_operator_of(uri)} but through a later step of the "
                "model's preparation; wire the raw rows to let the model apply every step in order"
            )
        if left - blocked:
            pending.append(_restrict(transform, left - blocked))
        if done and not (isinstance(transform, FillMissing) and uri not in seen):
            changed.update(*(involved[key] for key in done))
    return pending[::-1], changed


def _identify(transform: Transform) -> Any:
    """Two runs of one Python step do the same, whichever other columns their tables had."""
    if not isinstance(transform, PythonStep):
        return transform.state
    source = {key: value for key, value in transform.state["source"].items() if key != "frames" and value is not None}
    return source, transform.state["fitted"]


def _training_ancestors(model: ModelArtifact, columns: Collection[str]) -> list[Ancestor]:
    try:
        return trace_ancestors(TableArtifact(model.sidecar["fitted_on"]), columns)
    except (ArtifactNotFound, KeyError):
        return []


def _count_transforms(ancestors: list[Ancestor]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for ancestor in ancestors:
        counts |= Counter(ancestor.table.transforms) | Counter(ancestor.wired_transforms)
    return counts


def _keys(transform: Transform) -> set[str]:
    """The parts of a transform that can be applied separately, each named by a column."""
    if isinstance(transform, Rename):
        return set(transform.columns)
    if isinstance(transform, (Pca, PythonStep)):
        return {[*transform.outputs, *transform.columns, transform.kind][0]}
    # Feature selection only drops columns, and the model ignores those anyway.
    return set() if transform.kind == "select_features" else {spec["name"] for spec in transform.state["columns"]}


def _keys_for(transform: Transform, needed: dict[str, Need]) -> set[str]:
    """The parts of a transform that contribute to the needed columns."""
    if isinstance(transform, Rename):
        return {old for old, new in transform.state["rename"].items() if new in needed}
    if isinstance(transform, Pca):
        return _keys(transform) if needed.keys() & transform.outputs else set()
    if isinstance(transform, PythonStep):  # It may change any column, as `fillna` does, even if training showed none.
        return _keys(transform) if needed else set()
    if isinstance(transform, ColumnTransform):
        return {
            spec["name"] for spec in transform.state["columns"] if not needed.keys().isdisjoint(transform.outputs(spec))
        }
    if transform.kind == "derive":  # An expression may read the result of an earlier one.
        wanted = set(needed)
        for spec in reversed(transform.state["columns"]):
            wanted.update(spec["inputs"] if spec["name"] in wanted else [])
        return _keys(transform) & wanted
    return _keys(transform) & transform.requires(needed).keys()


def _restrict(transform: Transform, keys: set[str]) -> Transform:
    """The transform for some of its parts. Forward fill becomes its fitted constant, as it does in serving."""
    if isinstance(transform, Rename):
        return Rename({"rename": {old: new for old, new in transform.state["rename"].items() if old in keys}})
    if isinstance(transform, (Pca, PythonStep)):
        return transform
    specs = [spec for spec in transform.state["columns"] if spec["name"] in keys]
    specs = [spec | {"strategy": "constant"} if spec.get("strategy") == "ffill" else spec for spec in specs]
    return type(transform)(transform.state | {"columns": specs})


def _involved(transform: Transform) -> dict[str, list[str]]:
    """The columns that each part of a transform reads or replaces."""
    if isinstance(transform, Rename):
        return {old: [old, new] for old, new in transform.state["rename"].items()}
    if isinstance(transform, (Pca, PythonStep)):
        return {key: [*transform.columns, *transform.outputs] for key in _keys(transform)}
    return {spec["name"]: [spec["name"], *spec.get("inputs", [])] for spec in transform.state["columns"]}


def _dropping_columns(transform: Transform) -> list[str]:
    specs = (
        transform.state["columns"]
        if isinstance(transform, FillMissing) and not transform.state.get("keeps_rows")
        else []
    )
    return [spec["name"] for spec in specs if spec["strategy"] == "drop"]


def _operator_of(transform_uri: str) -> str:
    return f'"{read_sidecar(transform_uri)["created_by"]["operator_id"]}"'


def _list(names: Iterable[str]) -> str:
    first, *others = sorted(names)
    return f'column "{first}"' + (f" and {len(others)} more" if others else "")
