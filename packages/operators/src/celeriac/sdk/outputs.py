"""The output of an operator: a table, a report, a model, a transform or a deployment."""

from __future__ import annotations

import os
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING

from . import frames
from .display import Card, Displayed
from .errors import CeleriacError, Json
from .figures import draw_curve
from .transport import Transport

if TYPE_CHECKING:
    import pandas as pd
    import pyarrow as pa


class Output(Displayed):
    def __init__(self, transport: Transport, path: str) -> None:
        self._transport = transport
        self._path = path
        self._view = transport.get(path)
        self.type: str = self._view["type"]
        self.rows: int | None = self._view["rows"]
        self.sidecar: Json = self._view["sidecar"]
        self.metrics: dict[str, float | None] = self.sidecar.get("metrics") or {}
        self.charts: list[Json] = self.sidecar.get("charts") or []

    def to_pandas(self) -> pd.DataFrame:
        """The whole table. Integers and booleans with missing values get pandas' nullable types."""
        return frames.to_pandas(self.to_arrow())

    def to_arrow(self) -> pa.Table:
        import pyarrow.parquet as pq

        with tempfile.TemporaryFile() as file:
            self._transport.download(self._download_path(), file)
            return pq.ParquetFile(file).read()

    def download(self, path: str | os.PathLike[str]) -> Path:
        """Saves a table as a Parquet file, without holding it in memory. The file appears once it is complete."""
        target = Path(path)
        partial = target.with_name(f".{target.name}.{os.getpid()}.part")
        try:
            with partial.open("wb") as file:
                self._transport.download(self._download_path(), file)
            return partial.replace(target)
        finally:
            partial.unlink(missing_ok=True)

    def _download_path(self) -> str:
        if self.type != "Table":
            name = self._view["operator_id"]
            raise CeleriacError(f"this output of {name} is a {self.type}, not a table; read its metrics or sidecar")
        return f"{self._path}/download"

    def _describe(self) -> Card:
        size = "" if self.rows is None else f": {self.rows} rows"
        card = Card(f"{self.type} of {self._view['operator_id']}{size}")
        if preview := self._view["preview"]:
            card.add_table(preview["columns"], preview["rows"][:10])
        card.add_table(["metric", "value"], list(self.metrics.items()))
        for chart in self.charts:
            if chart["kind"] == "curve":
                card.add_figure(draw_curve(chart))
        for chart in self.charts:
            if chart["kind"] == "bar":
                card.add_line(chart["title"]).add_table([chart["x"], chart["y"]], chart["bars"])
            elif chart["kind"] == "table":
                card.add_line(chart["title"]).add_table(chart["columns"], chart["rows"])
            elif chart["kind"] == "matrix":
                rows = [[label, *values] for label, values in zip(chart["rows"], chart["values"], strict=False)]
                card.add_line(chart["title"]).add_table(["", *chart["columns"]], rows)
        return card
