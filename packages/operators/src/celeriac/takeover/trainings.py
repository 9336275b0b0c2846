"""What a model version was trained and tested on, and how its model answers other rows."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import cached_property
from typing import Any, NamedTuple

import numpy as np
import pandas as pd
import pyarrow as pa
from numpy.typing import NDArray

from ..artifacts.ancestry import load_ancestor, trace_ancestors
from ..artifacts.changes import hash_cells
from ..artifacts.copies import MOST_CELLS, find_unprepared
from ..artifacts.model_signature import signature
from ..artifacts.models import ModelArtifact
from ..artifacts.partial_reads import column_groups
from ..artifacts.tables import TableArtifact, read_sidecar
from ..artifacts.transforms import read_transform
from ..context import Context
from ..drift.score_histogram import ROWS, Sampler
from ..errors import ArtifactNotFound, InvalidInput
from ..serving.check.sample import keep_accepted
from ..serving.check.steps import take_rows
from ..serving.model_preparation import Plan, Preparation, read_raw_table
from ..storage import uris
from ..tabular.columns import label_text

Array = NDArray[Any]
_PLACE = "\0place"
_MIXER = np.uint64(0x100000001B3)
_SPLITS = ("algo_local_split_data", "algo_local_split_unseen", "algo_dc_split_data")


class Rows(NamedTuple):
    """Some rows of a table from before the model's transforms."""

    source: TableArtifact
    cells: pa.Table


class Part:
    """One side of a split: the rows `numbers` of a table. A sample stands in for a table that is too large to hash."""

    def __init__(self, table: TableArtifact, numbers: Array | None, sampler: Sampler) -> None:
        self.table, self._numbers, self._sampler = table, numbers, sampler

    def __len__(self) -> int:
        return min(ROWS, self.table.rows) if self._numbers is None else len(self._numbers)

    def hash_rows(self, names: list[str]) -> Array:
        is_sampled, keys = self._numbers is None, np.zeros(len(self), np.uint64)
        for group in [self._sampler(self.table, names, [], ROWS)] if is_sampled else column_groups(self.table, names):
            for column in group.columns:
                keys = keys * _MIXER ^ hash_cells(column)[slice(None) if is_sampled else self._numbers]
        return keys

    def take(self, names: list[str], places: Array) -> Rows:
        names = [name for name in names if name in self.table.schema.names]
        if self._numbers is None:
            return Rows(self.table, self._sampler(self.table, names, [], ROWS).take(places))
        return Rows(self.table, take_rows(self.table, names, self._numbers[places]))


class Answerer:
    """A model that scores raw rows as `predict` would."""

    def __init__(self, ctx: Context, model: ModelArtifact) -> None:
        self._ctx, self.model = ctx, model
        self._preparations: dict[str, Preparation | None] = {}

    def answer(self, rows: Rows) -> pd.DataFrame:
        """The value, or a probability for each label. Rows that the model cannot answer are left out."""
        preparation = self._prepare(rows)
        return pd.DataFrame() if preparation is None else _apply(preparation.features, rows.cells, self._score)

    def read_labels(self, rows: Rows) -> pd.DataFrame:
        """The true answers, in the form of `answer`. Rows without a label are left out."""
        preparation, target = self._prepare(rows), self.model.sidecar["target"]
        if preparation is None:
            return pd.DataFrame()
        plan = preparation.plan([target], is_label=True)
        return _apply(plan, rows.cells, lambda labels: self._spread(labels[target].to_pandas()))

    def _prepare(self, rows: Rows) -> Preparation | None:
        if rows.source.uri not in self._preparations:
            self._preparations[rows.source.uri] = None
            with suppress(InvalidInput):  # The table lacks one of the model's inputs.
                self._preparations[rows.source.uri] = Preparation(self._ctx, self.model, scored=rows.source)
        return self._preparations[rows.source.uri]

    def _score(self, features: pa.Table) -> pd.DataFrame:
        scores = self.model.score(self.model.matrix(features))
        if scores.probabilities is None:
            return self._spread(pd.Series(scores.labels))
        return pd.DataFrame(scores.probabilities, columns=[label_text(each) for each in self.model.classes])

    def _spread(self, labels: pd.Series[Any]) -> pd.DataFrame:
        labels = labels.dropna()
        if self.model.is_regression:
            values = labels.astype(float)
            return values[np.isfinite(values)].to_frame("value")
        return pd.get_dummies(labels.astype(object).map(label_text), dtype=float)


def _apply(plan: Plan, cells: pa.Table, read: Callable[[pa.Table], pd.DataFrame]) -> pd.DataFrame:
    """The result has the places of its rows in `cells` as its index."""
    results: list[pd.DataFrame] = []

    def attempt(rows: pa.Table) -> None:
        prepared, kept = plan.apply(rows)
        places = rows[_PLACE].to_numpy() if kept is None else rows[_PLACE].to_numpy()[kept]
        result = read(prepared)
        results.append(result.set_axis(places[result.index]))

    if set(plan.inputs) <= set(cells.column_names):
        keep_accepted(cells.append_column(_PLACE, pa.array(np.arange(cells.num_rows))), attempt)
    return pd.concat(results).fillna(0.0) if results else pd.DataFrame()


class Training:
    """A version with its rows. `evaluated` is the table behind its metrics, or the sample of an import."""

    def __init__(self, ctx: Context, model: ModelArtifact, evaluated: str | None, sampler: Sampler) -> None:
        self._ctx, self._evaluated, self._sampler = ctx, evaluated, sampler
        self.served = Answerer(ctx, model)
        self.target: str | None = model.sidecar.get("target")
        self.chain = [read_transform(uri) for uri in model.sidecar.get("transforms") or []]
        self.inputs: list[str] = [spec["name"] for spec in signature(model, self.chain)["inputs"]]

    @classmethod
    def load(cls, ctx: Context, uri: str, sampler: Sampler) -> Training:
        """`uri` is that of a deployment."""
        deployment = read_sidecar(uri)
        is_uploaded = ModelArtifact(uri, deployment).is_uploaded
        return cls(ctx, _open_model(uri if is_uploaded else deployment["model"]), deployment.get("evaluated"), sampler)

    @property
    def columns(self) -> list[str]:
        """The inputs, the label, and whatever the label is computed from."""
        needed: dict[str, Any] = {self.target: {"dtype": "float64", "nullable": True}} if self.target else {}
        for transform in reversed(self.chain if needed else []):
            needed = transform.requires(needed)
        return list(dict.fromkeys([*self.inputs, *needed]))

    @cached_property
    def judged(self) -> Answerer:
        """The model that was evaluated. After a split by time, another one serves, which was fitted on all rows."""
        uri = (scored := _find_scored_rows(self._evaluated)) and scored.sidecar.get("model")
        if not uri or uri == self.served.model.uri or self.served.model.is_uploaded:
            return self.served
        other = _open_model(uri)
        is_alike = all(other.sidecar.get(key) == self.served.model.sidecar.get(key) for key in ("algorithm", "target"))
        return Answerer(self._ctx, other) if is_alike else self.served

    @cached_property
    def trained(self) -> Part | None:
        """The rows that `judged` was fitted on. An imported model has its sample instead, if that."""
        model = self.judged.model
        uri = self._evaluated if model.is_uploaded else model.sidecar.get("fitted_on")
        return self._find_raw_rows(TableArtifact(uri)) if uri else None

    @cached_property
    def held_out(self) -> Part | None:
        """The evaluated rows, or else the other side of the split."""
        if self.trained is None or self.served.model.is_uploaded:
            return None
        table = _find_scored_rows(self._evaluated) or _find_other_side(self.judged.model)
        part = table and self._find_raw_rows(table)
        return part if part and set(self.inputs) <= set(part.table.schema.names) else None

    def _find_raw_rows(self, table: TableArtifact) -> Part | None:
        while table.transforms or "prediction_column" in table.sidecar:
            sources = load_ancestor(table).sources
            if not sources or sources[0].rows != table.rows:
                break
            table = sources[0]
        # Spark draws the samples of its deployments, and no other rows may be read there.
        if self._ctx.algo_name.startswith("algo_dc_") or table.rows * len(table.schema) > MOST_CELLS:
            return Part(table, None, self._sampler)
        if not table.transforms:
            return Part(table, np.arange(table.rows), self._sampler)
        # The transforms came before the split. The search goes on behind SQL, whose columns the model may need.
        (first, numbers), raw = find_unprepared(table, self.target or "", 0), read_raw_table(self.judged.model)
        return Part(raw if raw.rows == first.rows else first, np.arange(first.rows)[numbers], self._sampler)


def has_logged_label(model: ModelArtifact) -> bool:
    """Whether the model learnt the column `label` of a prediction log."""
    if model.sidecar.get("target") != "label" or not model.sidecar.get("fitted_on"):
        return False
    ancestors = trace_ancestors(TableArtifact(model.sidecar["fitted_on"]), ["label"])
    makers = {each.table.sidecar.get("created_by", {}).get("algo_name") for each in ancestors}
    return "algo_local_read_predictions" in makers


def _open_model(uri: str) -> ModelArtifact:
    model = ModelArtifact(uri)
    if "imported" not in model.sidecar:
        return model
    from ..imported.model import ImportedModel

    return ImportedModel(uri, model.sidecar)


def _find_scored_rows(evaluated: str | None) -> TableArtifact | None:
    with suppress(ArtifactNotFound):
        if evaluated and "prediction_column" in (table := TableArtifact(evaluated)).sidecar:
            return table
    return None


def _find_other_side(model: ModelArtifact) -> TableArtifact | None:
    table = TableArtifact(model.sidecar["fitted_on"])
    while sources := load_ancestor(table).sources:
        if table.sidecar["created_by"]["algo_name"] in _SPLITS:
            return TableArtifact(uris.join(uris.parent(table.uri), "0" if table.uri.endswith("/1") else "1"))
        table = sources[0]
    return None
