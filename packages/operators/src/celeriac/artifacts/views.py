"""Views: tables that are stored as a base file and the row-wise steps that lead from it to the table (ADR 0037).

    sidecar.json           has `view`, and neither `files` nor `bytes`
    _view/base.parquet     a hard link, so the view outlives the table that it was made of
    _view/steps.json       the steps, in order
    _view/mask-N.parquet   for step N, one boolean for each row that reaches it
    table.parquet          only once the view is materialized

A reader that does not know views looks for `table.parquet`, so it fails instead of reading the base.
"""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import pyarrow as pa

from ..errors import ArtifactNotFound, OperatorError
from ..transforms import Transform, load
from . import storage, uris
from .batches import filter_batches
from .columns import normalised
from .tables import VIEW_FOLDER, read_parquet

VERSION = 1
STEPS_FILE = "steps.json"

ReadBase = Callable[[list[str]], Iterable[pa.Table]]


class Step(ABC):
    """Makes any columns of its output from batches of its input."""

    @abstractmethod
    def needs(self, names: list[str]) -> list[str]:
        """The input columns from which the output columns `names` are made."""

    @abstractmethod
    def apply(self, batches: Iterable[pa.Table], names: list[str]) -> Iterator[pa.Table]:
        """The output columns `names`, from batches that have the columns it needs."""

    @abstractmethod
    def derive_schema(self, schema: pa.Schema) -> pa.Schema: ...

    @abstractmethod
    def find_unchanged(self, names: list[str]) -> dict[str, str]:
        """The output columns among `names` that equal an input column, each with the name of that column."""


class Mask(Step):
    """Keeps the rows where `keep` is true."""

    def __init__(self, keep: pa.ChunkedArray) -> None:
        self.keep = keep

    def needs(self, names: list[str]) -> list[str]:
        return names

    def apply(self, batches: Iterable[pa.Table], names: list[str]) -> Iterator[pa.Table]:
        return filter_batches(batches, self.keep)

    def derive_schema(self, schema: pa.Schema) -> pa.Schema:
        return schema

    def find_unchanged(self, names: list[str]) -> dict[str, str]:
        return {}


class Select(Step):
    """Keeps, orders and renames columns. `sources` maps each output column to its input column."""

    def __init__(self, sources: dict[str, str]) -> None:
        self.sources = sources

    def needs(self, names: list[str]) -> list[str]:
        return [self.sources[name] for name in names]

    def apply(self, batches: Iterable[pa.Table], names: list[str]) -> Iterator[pa.Table]:
        needed = self.needs(names)
        return (batch.select(needed).rename_columns(names) for batch in batches)

    def derive_schema(self, schema: pa.Schema) -> pa.Schema:
        return pa.schema([schema.field(source).with_name(name) for name, source in self.sources.items()])

    def find_unchanged(self, names: list[str]) -> dict[str, str]:
        return {name: self.sources[name] for name in names}


class Apply(Step):
    """Applies a transform that `is_repeatable`, to those columns only that a reader asks for."""

    def __init__(self, transform: Transform) -> None:
        self.transform = transform

    def needs(self, names: list[str]) -> list[str]:
        part, made = self._narrow(names)
        return list(dict.fromkeys([*part.columns, *(name for name in names if name not in made)]))

    def apply(self, batches: Iterable[pa.Table], names: list[str]) -> Iterator[pa.Table]:
        part, made = self._narrow(names)
        inputs = list(dict.fromkeys(part.columns))
        for batch in batches:
            changed = normalised(part.apply(batch.select(inputs))) if made else batch
            yield pa.table([(changed if name in made else batch).column(name) for name in names], names=names)

    def derive_schema(self, schema: pa.Schema) -> pa.Schema:
        return normalised(self.transform.apply(schema.empty_table())).schema

    def find_unchanged(self, names: list[str]) -> dict[str, str]:
        _, made = self._narrow(names)
        return {name: name for name in names if name not in made}

    def _narrow(self, names: list[str]) -> tuple[Transform, set[str]]:
        """The part of the transform that makes any of `names`, and the columns that it makes."""
        transform, wanted = self.transform, set(names)
        specs = [spec for spec in transform.state["columns"] if not wanted.isdisjoint(transform.outputs(spec))]
        return transform.narrow(specs), {name for spec in specs for name in transform.outputs(spec)}


def evaluate(steps: Sequence[Step], read_base: ReadBase, schema: pa.Schema) -> Iterator[pa.Table]:
    """Batches of the columns of `schema` after all steps. Only the base columns that they need are read."""
    wanted = [schema.names]
    for step in reversed(steps):
        wanted.insert(0, step.needs(wanted[0]))
    batches = read_base(wanted[0])
    for step, names in zip(steps, wanted[1:], strict=True):
        batches = step.apply(batches, names)
    return (pa.Table.from_arrays(batch.columns, schema=schema) for batch in batches)


def read_definition(uri: str, view: dict[str, Any]) -> list[dict[str, Any]]:
    """The steps of the view at `uri`, as JSON. `view` is that field of its sidecar."""
    if view["version"] != VERSION:
        raise OperatorError(f"{uri} is a view of version {view['version']}; upgrade this worker to read it")
    try:
        steps: list[dict[str, Any]] = json.loads(storage.read_bytes(uris.join(uri, VIEW_FOLDER, STEPS_FILE)))
    except FileNotFoundError as problem:
        raise ArtifactNotFound(f"the view {uri} has no {STEPS_FILE}", uri=uri) from problem
    return steps


def load_step(uri: str, stored: dict[str, Any]) -> Step:
    if stored["step"] == "mask":
        return Mask(read_parquet(uris.join(uri, VIEW_FOLDER, stored["file"])).column(0))
    if stored["step"] == "select":
        return Select(dict(stored["columns"]))
    return Apply(load(stored["kind"], stored["state"]))
