"""Columns projected on their principal components."""

from __future__ import annotations

import functools

import numpy as np
import pyarrow as pa

from ..tabular.columns import refuse, with_columns
from .base import Need, Transform, merged
from .by_column import numbers_of

BATCH_CELLS = 1_000_000


class Pca(Transform):
    """Each component is the sum of (value - mean) * weight. A row with a missing value has missing components.

    State: {"columns": [{"name", "dtype", "mean"}], "components": [{"name", "weights", "loadings", "variance_ratio"}],
    "keep_original": bool}. The weights are the loadings with standardising and whitening folded in.
    """

    kind = "pca"

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"]]

    @property
    def outputs(self) -> list[str]:
        return [component["name"] for component in self.state["components"]]

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        specs = self._present(table, serving)
        if len(specs) < len(self.columns):
            return table
        kept = table if self.state["keep_original"] else table.drop_columns(self.columns)
        if not serving:
            refuse(kept, self.outputs, self.kind)
        made = np.empty((len(self.outputs), table.num_rows))
        rows = max(1, BATCH_CELLS // len(specs))
        for start in range(0, table.num_rows, rows):
            part = table.slice(start, rows)
            centred = np.column_stack([numbers_of(s["name"], part.column(s["name"])) - s["mean"] for s in specs])
            # BLAS adds in another order for one row than for many, and the last bit can decide a later bin.
            made[:, start : start + rows] = np.einsum("rc,kc->kr", centred, self._weights)
        return with_columns(kept, {name: pa.array(made[i], from_pandas=True) for i, name in enumerate(self.outputs)})

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        made, needs = set(self.outputs), []
        for name, need in needed.items():
            if name in made:
                needs += [(spec["name"], need | {"dtype": spec["dtype"]}) for spec in self.state["columns"]]
            else:
                needs.append((name, need))
        return merged(needs)

    @functools.cached_property
    def _weights(self) -> np.ndarray:
        return np.array([component["weights"] for component in self.state["components"]])
