"""Counts the cells that hold a category which the model did not see in training."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Any

import pyarrow as pa
import pyarrow.compute as pc

from ..artifacts.models import ModelArtifact, feature_categories
from ..artifacts.tables import TableArtifact
from ..artifacts.transforms import encoded_categories
from ..context import Context
from ..transforms import FillMissing, Transform
from ..transforms.label_encode import indexes_in

SHOWN = 3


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
        self._features = feature_categories(model)
        self._counts: dict[str, Counter[int]] = {}  # By column, and then by the position of the step that encodes it.
        self._examples: dict[str, dict[Any, None]] = {}

    def count_step(self, position: int, transform: Transform, table: pa.Table) -> None:
        self._count(position, encoded_categories(transform), table)

    def count_features(self, table: pa.Table) -> None:
        self._count(-1, self._features, table)

    def _count(self, position: int, categories: dict[str, list[Any]], table: pa.Table) -> None:
        present = set(table.column_names) if categories else set()
        for name in categories.keys() & present:
            cells = table.column(name).drop_null()
            if len(unknown := cells.filter(pc.is_null(indexes_in(cells, categories[name])))):
                self._counts.setdefault(name, Counter())[position] += len(unknown)
                examples = self._examples.setdefault(name, {})
                if len(examples) < SHOWN:
                    examples.update(dict.fromkeys(unknown.unique()[:SHOWN].to_pylist()))

    def report(self, ctx: Context, rows: int) -> None:
        totals = sorted((-max(counts.values()), name) for name, counts in self._counts.items())
        if not totals:
            return
        ctx.metric("unknown_categories", -sum(count for count, _ in totals))
        columns = [f'"{name}" in {-count} of {rows} rows ({_quote(self._examples[name])})' for count, name in totals]
        more = f" and {len(columns) - SHOWN} more columns" if len(columns) > SHOWN else ""
        ctx.warn(
            "unknown_categories",
            f"categories that the model does not know were scored as unknown: {'; '.join(columns[:SHOWN])}{more}. "
            "Check their spelling, case and padding, or train on newer data",
        )


def _quote(values: Iterable[Any]) -> str:
    return ", ".join(repr(value[:40] if isinstance(value, str) else value) for value in list(values)[:SHOWN])
