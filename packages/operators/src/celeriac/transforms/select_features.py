"""The columns that a feature selection has kept and dropped."""

from __future__ import annotations

import pyarrow as pa

from ..tabular.columns import require
from .base import Need, Transform


class SelectFeatures(Transform):
    """State: {"columns": [{"name", "score", "dropped": the reason or null}], "method": str}, the best one first."""

    kind = "select_features"

    @property
    def columns(self) -> list[str]:
        return [spec["name"] for spec in self.state["columns"] if not spec["dropped"]]

    def apply(self, table: pa.Table, *, serving: bool = False) -> pa.Table:
        if not serving:
            require(table, self.columns)
        dropped = {spec["name"] for spec in self.state["columns"] if spec["dropped"]}
        return table.select([name for name in table.column_names if name not in dropped])

    def requires(self, needed: dict[str, Need]) -> dict[str, Need]:
        return needed
