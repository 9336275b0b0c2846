"""Applies the declared rules of a signature to the columns of a table, as `check-rows.ts` does to a request."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Collection, Mapping
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.lineage import is_held_out
from ..artifacts.model_signature import arrow_type, describe_list, input_type, spec_type
from ..artifacts.models import ModelArtifact
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import read_transform
from ..errors import ArtifactNotFound, InvalidInput
from ..tabular.columns import decoded, logical_type, numbers, with_columns
from ..tabular.lists import read_lists
from ..tabular.utc_marks import is_bare_time, was_converted
from ..transforms.python_step import PythonStep
from .declared_inputs import observe_zones, refuse_local_zone
from .input_warnings import InputWarnings
from .model_preparation import read_raw_table

SHOWN = 10
Observer = Callable[[ModelArtifact, dict[str, str]], tuple[list[Any], list[Any]]]


class TableInputs:
    """The columns among `names` that are still raw, for the operator `predict`. Call `warnings.report` at the end."""

    def __init__(
        self, table: TableArtifact, model: ModelArtifact, names: Collection[str], observe_numbers: Observer
    ) -> None:
        self._table, self._declared = table, model.sidecar.get("declared_inputs") or {}
        types = {field.name: input_type(logical_type(field.type)) for field in table.schema if field.name in names}
        # Rows of the training's own split have its units, and a gap in them is no surprise.
        facts, ranges = ([], []) if is_held_out(table.sidecar, model.sidecar) else observe_numbers(model, types)
        accepted = model.sidecar.get("signature") or {"inputs": [*_describe_times(model, types), *facts]}
        applied = map(read_transform, table.transforms if accepted["inputs"] else ())
        done = {name for each in applied for name in (each.outputs if isinstance(each, PythonStep) else each.columns)}
        self._specs = [spec for spec in accepted["inputs"] if spec["name"] in types and spec["name"] not in done]
        self._watched = [spec for spec in self._specs if types[spec["name"]] == spec_type(spec)]
        bare_times = [field.name for field in table.schema if is_bare_time(field.type)]
        watched = drop_doubted_zones(self._watched, table.sidecar, bare_times)
        self.warnings = InputWarnings(model, accepted | {"inputs": watched}, ranges)

    def conform(self, batch: pa.Table, first_row: int) -> pa.Table:
        """Applies the declared zones. Raises InvalidInput for a cell that breaks a rule."""
        cells = {spec["name"]: decoded(batch[spec["name"]]) for spec in self._specs}
        cells |= restore_offsets(batch, self._specs, self._table.sidecar)
        if self._watched:
            watched = pa.table({spec["name"]: cells[spec["name"]] for spec in self._watched})
            self.warnings.count(watched, watched)
        moved = {}
        for spec in self._specs:
            if (name := spec["name"]) in self._declared:
                self._check(cells[name], spec, first_row)
                if "zone" in spec:
                    moved[name] = apply_zone(cells[name], spec, is_utc=False)
        return with_columns(batch, moved)

    def _check(self, column: pa.ChunkedArray, spec: dict[str, Any], first_row: int) -> None:
        name, kind = spec["name"], spec_type(spec)
        values = read_lists(column, arrow_type(kind)) if spec.get("list") else column
        if values is None or (values.null_count < len(values) and input_type(logical_type(values.type)) != kind):
            raise InvalidInput(f'column "{name}" is not a {kind}; cast it first', column=name)
        # Unless nulls are ruled out, the model's preparation may drop such rows.
        if broken := find_broken_rule(values, spec | {"nullable": self._declared[name].get("nullable", True)}):
            row, expected, got = broken
            problem = f"rows[{first_row + row}].{name}: expected {expected}, got {got}"
            raise InvalidInput(f"{problem}; rows count from 0", column=name)


def drop_doubted_zones(
    specs: list[dict[str, Any]], marks: Mapping[str, Any], bare_times: Collection[str]
) -> list[dict[str, Any]]:
    """Times that may be in UTC or local get no warning. Raises InvalidInput if a declared zone must know which."""
    kept = [dict(spec) for spec in specs]
    for spec in kept:
        if spec["name"] in bare_times and was_converted(marks, spec["name"]) is None:
            refuse_local_zone(spec["name"], spec)
            spec["observed"] = {key: value for key, value in spec.get("observed", {}).items() if key != "zone"}
    return kept


def restore_offsets(rows: pa.Table, specs: list[dict[str, Any]], marks: Mapping[str, Any]) -> dict[str, Any]:
    """Gives the zone UTC to the inputs whose offsets were converted."""
    names = [spec["name"] for spec in specs if spec["type"] == "datetime" and was_converted(marks, spec["name"])]
    return {n: rows[n].cast(pa.timestamp(rows[n].type.unit, "UTC")) for n in names if is_bare_time(rows[n].type)}


def _describe_times(model: ModelArtifact, types: dict[str, str]) -> list[dict[str, Any]]:
    """A model without rules has no signature yet, but its training table shows the zones."""
    specs = [{"name": name, "type": kind} for name, kind in types.items() if kind == "datetime"]
    with contextlib.suppress(ArtifactNotFound, KeyError):
        if specs:
            observe_zones(specs, read_raw_table(model), {})
    return specs


def find_broken_rule(values: pa.ChunkedArray, spec: dict[str, Any]) -> tuple[int, str, str] | None:
    """A row that breaks a rule, with the expected and the found value. `values` have the input's type."""
    if values.null_count and not spec["nullable"]:
        return pc.index(values.is_null(), True).as_py(), spec_type(spec), "nothing"
    items, length = values, spec.get("list")
    if length:
        items, lengths = pc.list_flatten(values), pc.list_value_length(values)
        if length is not True and (row := pc.index(pc.not_equal(lengths, length), True).as_py()) >= 0:
            return row, describe_list(spec), f"a list of {lengths[row]}"
    if items.type == pa.float32():  # A declaration says 0.7 where the column holds 0.699999988.
        items = items.cast(pa.string()).cast(pa.float64())
    faults = []
    if categories := spec.get("categories"):
        distinct, known = pc.unique(items), {None, *categories}
        is_wrong = pc.is_in(items, distinct.filter(pa.array([v not in known for v in distinct.to_pylist()], "bool")))
        listed = f"{', '.join(map(_quote, categories[:SHOWN]))}{', …' if categories[SHOWN:] else ''}"
        faults.append((is_wrong, f"one of {listed}"))
    elif spec.get("integer") and pa.types.is_floating(items.type):
        faults.append((pc.not_equal(items, pc.floor(items)), "integer"))
    for rule, is_beyond, words in (("min", pc.less, "at least"), ("max", pc.greater, "at most")):
        if rule in spec:
            faults.append((is_beyond(pa.array(numbers(items)), float(spec[rule])), f"{words} {spec[rule]}"))
    for is_wrong, expected in faults:
        if (at := pc.index(is_wrong, True).as_py()) >= 0:
            return pc.list_parent_indices(values)[at].as_py() if length else at, expected, _quote(items[at].as_py())
    return None


def apply_zone(times: pa.ChunkedArray, spec: dict[str, Any], *, is_utc: bool) -> pa.ChunkedArray:
    """Gives bare times: in UTC for a model that knows instants, and otherwise on the clock of the declared zone.

    `is_utc` says that bare `times` had offsets before they were read.
    """
    bare, zone = pa.timestamp("us"), spec["zone"]
    is_instant = is_utc or bool(getattr(times.type, "tz", None))
    times = times.cast(bare, safe=False)
    if is_instant == bool(spec.get("observed", {}).get("zone")):
        return times
    if is_instant:
        return pc.local_timestamp(times.cast(pa.timestamp("us", zone)))
    # A time that a clock change repeats or skips gets the offset from before the change. Arrow would cut it back.
    earliest = pc.assume_timezone(times, zone, ambiguous="earliest", nonexistent="earliest")
    return pc.add(earliest.cast(bare), pc.subtract(times, pc.local_timestamp(earliest)))


def _quote(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, default=str)[:100]
