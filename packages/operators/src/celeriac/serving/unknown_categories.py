"""Counts the cells that hold a category which the model did not see in training."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.models import ModelArtifact, feature_categories
from ..artifacts.tables import TableArtifact, read_sidecar
from ..artifacts.transforms import encoded_categories, read_transform
from ..context import Context
from ..errors import ArtifactNotFound
from ..transforms import FillMissing, OneHot, Transform
from ..transforms.label_encode import indexes_in

SHOWN = 3
MAX_RARE = 100_000


def warn_of_lost_categories(ctx: Context, table: TableArtifact, model: ModelArtifact, steps: list[Transform]) -> None:
    """Warns if a column has missing values that may have been a category of the model, such as NA, in the file."""
    reading = table.sidecar.get("reading")
    if reading is None:
        return
    tokens, lost = set(reading["null_tokens"]) - {""}, {}
    filled = {(s["name"], s["value"]) for step in steps if isinstance(step, FillMissing) for s in step.state["columns"]}
    for known in (feature_categories(model), *map(encoded_categories, steps)):
        for name in (known.keys() & reading["kept"] & set(table.schema.names)).difference(reading["verbatim"]):
            found = tokens.intersection(known[name]).difference(reading["kept"][name])
            found = {token for token in found if (name, token) not in filled}
            if found and (count := table.read([name]).column(0).null_count):
                lost[name] = (sorted(found), count)
    for name, (found, count) in sorted(lost.items())[:SHOWN]:
        ctx.warn(
            "category_read_as_missing",
            f'the model knows {_quote(found)} as a category of "{name}", but the read step takes it for a missing '
            f"value ({count} of {table.rows} rows are missing). Set null_tokens on the read step without it",
        )


class UnknownCategories:
    """Give it each batch of rows on its way through the chain, and call `report` at the end."""

    def __init__(self, model: ModelArtifact) -> None:
        self._model = model
        self._inputs: set[str] = set()
        self._rare: dict[str, list[Any]] = {}
        self._features = feature_categories(model)
        self._counts: dict[str, Counter[int]] = {}  # By column, and then by the position of the step that encodes it.
        self._examples: dict[str, dict[Any, None]] = {}

    def count_step(self, position: int, transform: Transform, table: pa.Table) -> None:
        self._count(position, encoded_categories(transform), table)

    def count_features(self, table: pa.Table) -> None:
        self._count(-1, self._features, table)

    def count_input(self, name: str, cells: pa.ChunkedArray, known: list[Any]) -> None:
        """Compares an input with all that training had, as for a request. Its encoders are then not asked."""
        self._inputs.add(name)
        self._note(-1, name, _drop_known(cells, known))

    def _count(self, position: int, categories: dict[str, list[Any]], table: pa.Table) -> None:
        present = set(table.column_names) - self._inputs if categories else set()
        for name in categories.keys() & present:
            if len(unknown := _drop_known(table.column(name).drop_null(), categories[name])):
                if name not in self._rare:
                    self._rare[name] = _read_rare_categories(self._model, name, categories[name])
                self._note(position, name, _drop_known(unknown, self._rare[name]))

    def _note(self, position: int, name: str, unknown: pa.ChunkedArray) -> None:
        if len(unknown):
            self._counts.setdefault(name, Counter())[position] += len(unknown)
            examples = self._examples.setdefault(name, {})
            if len(examples) < SHOWN:
                examples.update(dict.fromkeys(unknown.unique()[:SHOWN].to_pylist()))

    def report(self, ctx: Context, rows: int, *, is_held_out: bool = False) -> list[str]:
        """Returns the messages of the warnings that it gave. Any split leaves some rare categories out of training."""
        totals = sorted((-max(counts.values()), name) for name, counts in self._counts.items())
        if not totals:
            return []
        ctx.metric("unknown_categories", -sum(count for count, _ in totals))
        if is_held_out and -totals[0][0] < rows / 2:
            return []
        columns = [f'"{name}" in {-count} of {rows} rows ({_quote(self._examples[name])})' for count, name in totals]
        more = f" and {len(columns) - SHOWN} more columns" if len(columns) > SHOWN else ""
        message = (
            f"categories that the model does not know were scored as unknown: {'; '.join(columns[:SHOWN])}{more}. "
            "Check their spelling, case and padding, or train on newer data"
        )
        ctx.warn("unknown_categories", message)
        return [message]


def _drop_known(cells: pa.ChunkedArray, known: list[Any]) -> pa.ChunkedArray:
    return cells.filter(pc.is_null(indexes_in(cells, known))) if known else cells


def _read_rare_categories(model: ModelArtifact, name: str, kept: list[Any]) -> list[Any]:
    """One-hot encoding and boosted trees keep only the frequent categories. The others are in their training table."""
    try:
        fitted = [] if "imported" in model.sidecar or name not in feature_categories(model) else [model.sidecar]
        for uri in model.sidecar.get("transforms") or []:
            if (sidecar := read_sidecar(uri))["kind"] == OneHot.kind and name in encoded_categories(
                read_transform(uri)
            ):
                fitted.append(sidecar)
        table = TableArtifact(fitted[0]["fitted_on"]) if fitted and "fitted_on" in fitted[0] else None
        # A table of Spark has no content hash, and may be too large to read here.
        if table is None or table.content is None or name not in table.schema.names:
            return []
        rare: set[Any] = set()
        for batch in table.batches([name]):
            rare.update(_drop_known(batch.column(name).drop_null(), kept).unique().to_pylist())
            if len(rare) > MAX_RARE:
                break
        return list(rare)
    except ArtifactNotFound:
        return []


def _quote(values: Iterable[Any]) -> str:
    return ", ".join(repr(value[:40] if isinstance(value, str) else value) for value in list(values)[:SHOWN])
